// Unusual networks on which the overlay network works.
import { expect } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { runCommand } from '../../../lab/engines/run-command.ts';
import type { ReferenceSwarm } from '../../../lab/reference/swarm.ts';

type FragmentingRouter = {
  /** Returns for each direction how many full-size probes the router has forwarded. */
  countProbes(): Promise<number[]>;
  remove(): Promise<void>;
};

const routerMtu = 1_400;
const routingTable = 100;

/** Gives a host one more address in its own subnet, and one in another. A reboot removes them. */
export const addOtherAddresses = async (host: LabHost): Promise<void> => {
  for (const other of [host.address.replace(/\d+$/, '150'), '10.89.0.150'])
    await host.exec(['ip', 'addr', 'replace', `${other}/24`, 'dev', 'eth0']);
};

/** Routes the traffic between two hosts through the lab's switch, which fragments it and sends no ICMP. */
export const addFragmentingRouter = async (
  { lab }: ReferenceSwarm,
  one: LabHost,
  other: LabHost,
): Promise<FragmentingRouter> => {
  const runOnRouter = (script: string): Promise<string> =>
    runCommand('nsenter', [`--net=${lab.netns}`, 'sh', '-ec', script]);
  const directions = [
    [one, other],
    [other, one],
  ] as const;
  const changeRules = (action: 'add' | 'del'): Promise<string> => {
    const flag = action === 'add' ? '-A' : '-D';
    // These rules only count. A probe has the network identifier 0.
    const counters = directions.map(
      ([from, to]) =>
        `iptables ${flag} FORWARD -s ${from.address} -d ${to.address} -p udp --dport 4789 -m length --length 1500: -m u32 --u32 '32>>8=0'`,
    );
    return runOnRouter(`echo ${Number(action === 'add')} > /proc/sys/net/ipv4/ip_forward
      ip route ${action} default dev br0 mtu lock ${routerMtu} table ${routingTable}
      ip rule ${action} iif br0 table ${routingTable}
      iptables ${flag} OUTPUT -p icmp -j DROP
      ${counters.join('\n')}`);
  };
  // Such a network limits the segments of TCP, which would otherwise hang.
  const changeRoutes = async (action: 'add' | 'del'): Promise<void> => {
    for (const [from, to] of directions)
      await from.exec(
        `ip route ${action} ${to.address} via ${lab.address} advmss ${routerMtu - 40}`.split(' '),
      );
  };
  const countFragmented = async (): Promise<number> => {
    const [names = [], values = []] = (await runOnRouter('grep ^Ip: /proc/net/snmp'))
      .split('\n')
      .map((line) => line.split(' '));
    return Number(values[names.indexOf('FragOKs')]);
  };

  const fragmentedBefore = await countFragmented();
  await changeRules('add');
  await changeRoutes('add');
  return {
    countProbes: async () => {
      const rules = await runOnRouter('iptables-save --counters --table filter');
      const counts = [...rules.matchAll(/^\[(\d+):.* u32 /gm)].map(([, packets]) => Number(packets));
      expect(counts).toHaveLength(directions.length);
      expect((await countFragmented()) - fragmentedBefore).toBeGreaterThanOrEqual(Math.max(...counts));
      return counts;
    },
    remove: async () => {
      await changeRoutes('del');
      await changeRules('del');
    },
  };
};
