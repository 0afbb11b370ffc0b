// Connects the hosts of a lab with a bridge in its own namespace and a veth pair to each host.
import { addNetns, getNetnsPath } from './net-namespaces.ts';
import { runCommand } from './run-command.ts';

/**
 * The lab's bridge: its namespace, and the engine root that provides the `ip` program. The machine's own `ip`
 * is never used.
 */
export interface LabSwitch {
  netnsName: string;
  root: string;
}

/**
 * Runs a shell script of `ip` commands from an engine root in a named network namespace. The machine's /run and /dev
 * are bind-mounted into the root for that process only, because `ip` needs the namespaces and /dev/net/tun.
 */
function runInNetns(netnsName: string, root: string, script: string): Promise<string> {
  const enterScript =
    'mount --rbind /run "$1/run"; mount --rbind /dev "$1/dev"; exec chroot "$1" sh -euc "$2"';
  const program = ['unshare', '--mount', 'sh', '-euc', enterScript, 'in-network', root, script];
  return runCommand('nsenter', [`--net=${getNetnsPath(netnsName)}`, ...program]);
}

/**
 * Creates the namespace and its bridge. The bridge has `address` (in a /24), so that a server can listen
 * there.
 */
export async function addSwitch({ netnsName, root }: LabSwitch, address: string): Promise<void> {
  await addNetns(netnsName);
  await runInNetns(
    netnsName,
    root,
    `ip link set lo up; ip link add br0 type bridge; ip addr add ${address}/24 dev br0; ip link set br0 up`,
  );
}

/**
 * Connects a host to the bridge: creates `eth0` in its namespace, with `address` in a /24 and no default
 * route.
 */
export async function attachHost(
  lab: LabSwitch,
  host: { index: number; netnsName: string; address: string },
): Promise<void> {
  const port = `p${host.index}`;
  await runInNetns(
    lab.netnsName,
    lab.root,
    // The port of a powered-off host may still exist, because the kernel destroys its namespace after a short
    // delay.
    `ip link del ${port} 2> /dev/null || true
     ip link add ${port} type veth peer name eth0 netns ${getNetnsPath(host.netnsName)}
     ip link set ${port} master br0 up`,
  );
  await runInNetns(
    host.netnsName,
    lab.root,
    `ip link set lo up; ip addr add ${host.address}/24 dev eth0; ip link set eth0 up`,
  );
}

/** Adds a port to the bridge that a virtual machine in its namespace can open. */
export async function addTapDevice(lab: LabSwitch, name: string): Promise<void> {
  await runInNetns(
    lab.netnsName,
    lab.root,
    `ip tuntap add ${name} mode tap; ip link set ${name} master br0 up`,
  );
}

/** Disconnects (`down`) or reconnects (`up`) the network link of a host. Its local socket is not affected. */
export async function setLinkState(lab: LabSwitch, index: number, state: 'up' | 'down'): Promise<void> {
  await runInNetns(lab.netnsName, lab.root, `ip link set p${index} ${state}`);
}

/** Removes the network link of a host permanently. */
export async function detachHost(lab: LabSwitch, index: number): Promise<void> {
  await runInNetns(lab.netnsName, lab.root, `ip link del p${index} 2> /dev/null || true`);
}
