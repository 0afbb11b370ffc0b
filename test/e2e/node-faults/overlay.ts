// Tests the overlay network of the reference swarm from inside its tasks, and narrows the paths between its hosts.
import { expect } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { runCommand } from '../../../lab/engines/run-command.ts';
import type { ReferenceSwarm } from '../../../lab/reference/swarm.ts';

export type ShopTask = { host: LabHost; id: string; address: string };

/** This payload fills the 1,450 bytes of an overlay network. */
const fullPingBytes = 1_422;

/** Returns a task on the network shop_default: the writer on the manager, or the app on a worker. */
export const findShopTask = async (swarm: ReferenceSwarm, host: LabHost): Promise<ShopTask> => {
  const service = host === swarm.manager ? 'shop_writer' : 'shop_app';
  const { id } =
    (await swarm.listContainers(service)).find((container) => container.host === host) ??
    expect.fail(`${service} has no task on ${host.hostname}`);
  const format = '{{.NetworkSettings.Networks.shop_default.IPAddress}}';
  return { host, id, address: (await host.exec(['docker', 'inspect', '-f', format, id])).trim() };
};

/** Pings with full-size packets between the hosts that have a task of the shop, and names the pairs that fail. */
export const listBrokenPaths = async (swarm: ReferenceSwarm): Promise<string[]> => {
  const found = await Promise.allSettled(swarm.hosts.map((host) => findShopTask(swarm, host)));
  const tasks = found.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  const ping = (from: ShopTask, to: ShopTask): Promise<string[]> =>
    from.host.exec(`docker exec ${from.id} ping -c 2 -W 2 -s ${fullPingBytes} ${to.address}`.split(' ')).then(
      () => [],
      () => [`${from.host.hostname} and ${to.host.hostname}`],
    );
  const pings = tasks.flatMap((from, index) => tasks.slice(index + 1).map((to) => ping(from, to)));
  return (await Promise.all(pings)).flat();
};

/** Makes the lab's bridge drop or pass UDP packets above 1,420 bytes between two hosts. No host is told. */
export const setPathWidth = async (
  { lab }: ReferenceSwarm,
  [one, other]: readonly [LabHost, LabHost],
  width: 'narrow' | 'full',
): Promise<void> => {
  const script = `echo 1 > /proc/sys/net/bridge/bridge-nf-call-iptables
    for ends in "-s $1 -d $2" "-s $2 -d $1"; do
      rule="FORWARD $ends -p udp -m length --length 1421: -j DROP"
      if iptables -C $rule 2> /dev/null; then iptables -D $rule; fi
      if [ "$3" = narrow ]; then iptables -A $rule; fi
    done`;
  const args = [one.address, other.address, width];
  await runCommand('nsenter', [`--net=${lab.netns}`, 'sh', '-ec', script, 'set-path-width', ...args]);
};
