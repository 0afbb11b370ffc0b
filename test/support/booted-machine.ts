// Boots a systemd machine next to a lab host. It runs the local programs under an overlay, in memory or on a disk
// of its own, and uses the host's network and engine socket. Its processes end when the host's network is removed.
import { execFile, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import type { LabHost } from '../../lab/engines/host.ts';
import { findRealEngineBlocker } from '../../lab/machines.ts';
import { createDiskImage, cutDiskPower, fillDisk, listLoopDevices } from './loop-disk.ts';
import { until } from './until.ts';

const run = promisify(execFile);
const systemd = '/lib/systemd/systemd';
/**
 * The root directory of the system to boot: the local one, or that of another distribution (see
 * docs/development/testing.md).
 */
const systemRoot = process.env.SKEP_BOOT_ROOT ?? '/';

/** Returns null if a machine can be booted. CI must have systemd. */
export const getSystemdSkipReason = (): string | null => {
  const reason = findRealEngineBlocker();
  if (reason !== null) return reason;
  return existsSync(join(systemRoot, systemd)) || process.env.CI === 'true'
    ? null
    : 'systemd is not installed here.';
};

/*
 * Arguments: $1 working directory, $2 the machine's cgroup, $3 the directory of the engine socket, $4
 * hostname, $5 the system root, $6 a disk image or nothing. The rest are local directories to bind, which the
 * overlay may not show because they can be separate mounts.
 * /var/lib is not on the overlay, where systemd 257 would not use the
 * ID-mapped, noexec mounts that it uses on a real host. /proc/sys and /sys are read-only, so that the units
 * cannot change kernel settings. The disk is mounted only in the machine's namespace, so the kernel releases its
 * loop device with the machine's last process, even if the test is killed.
 */
const bootScript = `
set -eu
folder=$1 group=$2 sockets=$3 hostname=$4 system=$5 disk=$6
shift 6
read -r pid rest < /proc/self/stat
if [ -n "$disk" ]; then
  mount -t ext4 -o loop "$disk" "$folder"
  lib=$folder/lib
else
  mount -t tmpfs tmpfs "$folder"
  lib=$folder/../lib
fi
cd "$folder"
mkdir -p upper work root groups "$lib"
mount -t cgroup2 cgroup2 groups
mkdir -p "groups/$group"
echo 0 > "groups/$group/cgroup.procs"
umount groups
mount -t overlay overlay -o "lowerdir=$system,upperdir=$folder/upper,workdir=$folder/work" root
cd root
mount -t tmpfs -o mode=755 tmpfs dev
mkdir dev/pts dev/shm
for name in null zero full random urandom tty; do touch "dev/$name"; mount --bind "/dev/$name" "dev/$name"; done
mount -t devpts -o newinstance,ptmxmode=0666,mode=620 devpts dev/pts
ln -s pts/ptmx dev/ptmx
mount -t tmpfs -o mode=1777 tmpfs dev/shm
mount -t proc proc proc
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=1777 tmpfs tmp
mount --bind "$lib" var/lib
mkdir -p run/engine old
mount --bind "$sockets" run/engine
ln -s engine/docker.sock run/docker.sock
for each; do mkdir -p "./$each"; mount --bind "$each" "./$each"; done
if [ ! -e ../prepared ]; then
  rm -rf etc/systemd/system/* etc/sysctl.d/* var/log/journal
  : > etc/machine-id
  : > ../prepared
fi
pivot_root . old
echo "$pid"
exec unshare --cgroup sh -c '
set -eu
mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -o remount,bind,ro /sys
cd /
umount -l /old
echo "$1" > /proc/sys/kernel/hostname
mount --bind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys
exec env -i container=skep ${systemd} --log-target=null --unit=multi-user.target
' boot "$hostname" > /dev/null 2>&1
`;

export type BootedMachine = {
  /**
   * Runs a script in a root shell of the machine, stopping at the first line that fails.
   * @param network `outside` uses the local network, from which the npm registry is reachable.
   * @returns the output.
   */
  type(code: string, options?: { network?: 'outside'; env?: Record<string, string> }): Promise<string>;
  /** The working directory of `type`, which is shared with the local machine. */
  readonly folder: string;
  /** Removes the machine's local files. Call it after the host's network is gone. */
  remove(): void;
};

export type MachineWithDisk = BootedMachine & {
  /** Fills the disk with /var/lib/filler, until only root can write. */
  fillDisk(): void;
  /** Loses all that was not synced, kills the machine and boots it again. The host's engine keeps running. */
  cutPowerAndBoot(): Promise<void>;
};

type BootOptions = {
  group: string;
  /** Local directories that must be visible inside the machine. */
  mounts: readonly string[];
  /** The root directory of the system. */
  root?: string;
};

const createMachineFolder = (): string => {
  // This is on disk, because the temporary directory of the tests is in memory.
  const folder = mkdtempSync('/var/tmp/skep-booted-');
  for (const name of ['place', 'machine', 'lib']) mkdirSync(join(folder, name));
  return folder;
};

/** `pid` is that of the machine's init. */
const boot = async (
  host: LabHost,
  folder: string,
  { group, mounts, root = systemRoot }: BootOptions,
  diskImage = '',
): Promise<BootedMachine & { pid: number }> => {
  const workDir = join(folder, 'place');
  // As in a lab sandbox (lab/engines/sandbox.ts), the outer process stays outside the host's network.
  const machine = spawn(
    'unshare',
    [
      ...[
        '--mount',
        '--uts',
        '--ipc',
        '--pid',
        '--fork',
        '--kill-child=KILL',
        'nsenter',
        `--net=${host.netns}`,
      ],
      ...['sh', '-c', bootScript, 'boot', join(folder, 'machine'), group, dirname(host.socketPath), 'booted'],
      ...[root, diskImage, workDir, ...mounts],
    ],
    { detached: true, stdio: ['ignore', 'pipe', 'pipe'] },
  );
  let stderr = '';
  machine.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  const pid = await new Promise<string>((resolve) => {
    createInterface(machine.stdout).once('line', resolve);
    machine.once('close', () => resolve(''));
  });
  if (pid === '') throw new Error(`the machine did not boot: ${stderr}`);
  const type: BootedMachine['type'] = async (code, { network, env } = {}) => {
    const namespaceFlags = ['--mount', '--uts', '--ipc', '--pid', '--cgroup', ...(network ? [] : ['--net'])];
    const shell = ['bash', '-e', '-c', `exec 2>&1\ncd '${workDir}'\n${code}`];
    try {
      // The home directory of the user who runs the tests is visible, and its CLI contexts must not be used.
      const options = { env: { ...process.env, XDG_CONFIG_HOME: join(workDir, 'config'), ...env } };
      return (await run('nsenter', ['--target', pid, ...namespaceFlags, '--', ...shell], options)).stdout;
    } catch (error) {
      throw new Error(`${code}\n${(error as { stdout?: string }).stdout}`, { cause: error });
    }
  };
  await until(
    async () => /running|degraded/.test(await type('systemctl is-system-running || true')),
    'the machine has booted',
    60_000,
  );
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  return { type, folder: workDir, remove, pid: Number(pid) };
};

/** Boots a systemd machine whose changes to the system are in memory. */
export const bootMachine = (host: LabHost, options: BootOptions): Promise<BootedMachine> =>
  boot(host, createMachineFolder(), options);

/** Boots a systemd machine that writes to an ext4 disk of its own. */
export const bootMachineWithDisk = async (
  host: LabHost,
  { diskBytes, ...options }: BootOptions & { diskBytes: number },
): Promise<MachineWithDisk> => {
  const folder = createMachineFolder();
  const image = join(folder, 'disk.img');
  createDiskImage(image, diskBytes);
  let boots = 0;
  // No process can enter the cgroup of an earlier boot, in which systemd has enabled controllers.
  const bootFromDisk = () => boot(host, folder, { ...options, group: `${options.group}-${++boots}` }, image);
  let current = await bootFromDisk();
  const getFolderOnDisk = (): string => `/proc/${current.pid}/root/var/lib`;
  return {
    type: (...args) => current.type(...args),
    folder: current.folder,
    remove: current.remove,
    fillDisk: () => fillDisk(image, getFolderOnDisk()),
    cutPowerAndBoot: async () => {
      cutDiskPower(image, getFolderOnDisk());
      process.kill(current.pid, 'SIGKILL');
      // Until then, a new mount would share the file system that was shut down.
      await until(() => listLoopDevices(image).length === 0, 'the disk is released', 60_000);
      current = await bootFromDisk();
    },
  };
};
