// The sandbox of a host: separate mount, pid and hostname namespaces around an engine root, kept alive by one
// process (pid 1 inside).
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { getNetnsPath } from './net-namespaces.ts';

export interface SandboxOptions {
  /** The engine root, shared by all hosts of that version. */
  root: string;
  /** The host's own folder, with data/, etc-docker/, log/, hosts and resolv.conf. */
  folder: string;
  /**
   * A folder that is mounted at /run/skep. Its path must be short, because socket paths are limited to 108
   * characters.
   */
  socketFolder: string;
  netnsName: string;
  hostname: string;
  /** See `AddHostOptions`. */
  privateFolders: readonly string[];
}

const runcWrapper = join(import.meta.dirname, 'runc-wrapper.sh');

/*
 * Arguments: $1 root, $2 host folder, $3 socket folder, $4 hostname, $5 the wrapper of runc, then the private folders. The script
 * prints its outer pid, then becomes pid 1.
 * It uses pivot_root instead of chroot, because the engine remounts / when it unpacks images, and exec would
 * end up outside the root.
 * Each host has its own /etc/docker, where 20.10 stores the key from which the engine's id is derived.
 * All hosts share a kernel, so each boot gets an id of its own here.
 * tini reaps zombies as pid 1. When it is killed, the kernel removes every process and mount of the sandbox.
 */
const bootScript = `
set -eu
root=$1 folder=$2 sockets=$3 hostname=$4 runc=$5
shift 5
read -r pid rest < /proc/self/stat
mount --bind "$root" "$root"
cd "$root"
mount --rbind /sys sys
mount --rbind /dev dev
mount -t proc proc proc
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs tmpfs tmp
for path; do
  mkdir -p ".$path"
  [ -d "$folder/disk$path" ] || { mkdir -p "$folder/disk$path"; cp -a ".$path/." "$folder/disk$path"; }
  mount --bind "$folder/disk$path" ".$path"
done
cat /proc/sys/kernel/random/uuid > run/boot_id
mount --bind run/boot_id proc/sys/kernel/random/boot_id
mkdir run/skep run/bin
cp "$runc" run/bin/runc
mount --bind "$sockets" run/skep
mount --bind "$folder/data" var/lib/docker
mount --bind "$folder/etc-docker" etc/docker
mount --bind "$folder/log" var/log
mount --bind "$folder/hosts" etc/hosts
mount --bind "$folder/resolv.conf" etc/resolv.conf
pivot_root . mnt
cd /
umount -l /mnt
echo "$hostname" > /proc/sys/kernel/hostname
ln -s skep/docker.sock /run/docker.sock
echo "$pid"
exec /usr/bin/tini -s -- sleep infinity > /dev/null 2>&1
`;

/**
 * Starts a sandbox in an existing network namespace and returns the outer pid of its first process. The
 * sandbox outlives this process and ends when that pid is killed.
 * @throws Error with the last line that the boot script wrote to standard error.
 */
export async function bootSandbox(options: SandboxOptions): Promise<number> {
  const { root, folder, socketFolder, netnsName, hostname, privateFolders } = options;
  // unshare stays outside the host's network namespace, so that killing everything in that namespace does not
  // orphan the first process. An orphan would remain a zombie if the machine's own pid 1 does not reap.
  // nsenter is used because `ip netns exec` remounts /sys, which hides the control groups.
  const child = spawn(
    'unshare',
    [
      ...[
        '--mount',
        '--uts',
        '--pid',
        '--fork',
        '--kill-child=KILL',
        'nsenter',
        `--net=${getNetnsPath(netnsName)}`,
      ],
      ...[
        'sh',
        '-c',
        bootScript,
        'sandbox',
        root,
        folder,
        socketFolder,
        hostname,
        runcWrapper,
        ...privateFolders,
      ],
    ],
    { detached: true, stdio: ['ignore', 'pipe', 'pipe'] },
  );
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  const firstLine = await new Promise<string>((resolve, reject) => {
    const lines = createInterface(child.stdout);
    lines.once('line', resolve);
    child.once('error', reject).once('close', () => resolve(''));
  });
  child.stdout.destroy();
  child.stderr.destroy();
  child.unref();
  if (firstLine) return Number(firstLine);
  throw new Error(
    `The sandbox of ${hostname} did not start: ${stderr.trim().split('\n').at(-1) || 'no reason given'}`,
  );
}

/** Returns the arguments of nsenter that precede a program to run in the sandbox whose first process is `pid`. */
export function getNsenterArgs(pid: number): string[] {
  const path = '/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/bin';
  const environment = ['env', '-i', `PATH=${path}`, 'HOME=/root', 'LANG=C.UTF-8'];
  return ['--target', String(pid), '--mount', '--uts', '--net', '--pid', '--', ...environment];
}
