// Runs Debian's kernel in qemu, because the routing mesh needs IPVS, which the kernel of this machine may lack. The
// machine is emulated in software, has no disk, and reaches only the lab's network.
import { join } from 'node:path';
import type { Lab } from '../engines/lab.ts';
import { runCommand } from '../engines/run-command.ts';
import { spawnWithLog } from '../processes.ts';
import { waitFor } from '../reference/wait-for.ts';

/** guest-init.sh assigns the addresses. */
export const guestSubnet = '10.88.0';
const tapDevice = 'tap0';
const successMarker = 'COMMAND SUCCEEDED';

/** Most of these options save time under emulation. */
const kernelOptions =
  'console=ttyS0 quiet panic=1 mitigations=off apparmor=0 audit=0 init_on_alloc=0 norandmaps cryptomgr.notests no_timer_check tsc=reliable';

export type VirtualMachine = {
  /** Runs a line of bash in the guest and returns its output. @throws Error if it fails. */
  exec(command: string): Promise<string>;
};

/** Resolves when the guest has booted. It ends with the lab. */
export async function startVirtualMachine(options: {
  lab: Lab;
  engineRoot: string;
  imageFolder: string;
  logPath: string;
}): Promise<VirtualMachine> {
  const { lab, engineRoot, imageFolder, logPath } = options;
  await lab.addTapDevice(tapDevice, engineRoot);
  const qemuArgs = [
    ['-accel', 'tcg', '-m', '3072', '-nodefaults', '-no-reboot', '-display', 'none', '-serial', 'stdio'],
    [
      '-kernel',
      join(imageFolder, 'vmlinuz'),
      '-initrd',
      join(imageFolder, 'initrd'),
      '-append',
      kernelOptions,
    ],
    ['-nic', `tap,model=virtio-net-pci,ifname=${tapDevice},script=no,downscript=no`],
  ].flat();
  spawnWithLog('nsenter', [`--net=${lab.netns}`, 'qemu-system-x86_64', ...qemuArgs], {}, logPath);

  const exec = async (command: string): Promise<string> => {
    const client = `exec 3<> /dev/tcp/${guestSubnet}.10/23 && cat >&3 && cat <&3`;
    const input = `{ ${command}; } 2>&1 < /dev/null && printf '${successMarker}'; exit\n`;
    const output = await runCommand('nsenter', [`--net=${lab.netns}`, 'bash', '-c', client], { input });
    if (!output.endsWith(successMarker))
      throw new Error(`${command} failed in the virtual machine: ${output}`);
    return output.slice(0, -successMarker.length);
  };
  await waitFor(`the virtual machine to boot (see ${logPath})`, () => exec('true'));
  return { exec };
}
