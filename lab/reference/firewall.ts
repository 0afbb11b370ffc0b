// The firewalls of the reference swarm's hosts. Their rules survive a reboot.
import type { LabHost } from '../engines/host.ts';
import { registryPort } from './registry.ts';

/** The port of a Skep server on the workstation. */
export const serverPort = 4000;

export type PortRule = {
  /** `in` is traffic to this port of the host, and `out` is traffic from the host to this port of another. */
  direction: 'in' | 'out';
  port: number;
  protocol: 'tcp' | 'udp';
  /** The address at the other end. Default: every address. */
  peer?: string;
};

export type Firewall = {
  /** Drops the packets, also those of established connections. */
  close(host: LabHost, rule: PortRule): Promise<void>;
  open(host: LabHost, rule: PortRule): Promise<void>;
  /** Counts the packets that closed ports have dropped since the last change of the host's rules. */
  countDropped(host: LabHost): Promise<number>;
};

type FirewallControl = Firewall & {
  /** Loads the rules of a host that has just booted. */
  load(host: LabHost): Promise<void>;
  /** Forgets the ports that were closed or opened, for a blank machine. */
  reset(host: LabHost): void;
};

type Override = PortRule & { target: 'ACCEPT' | 'DROP' };

const directions = ['in', 'out'] as const;

/** Only eth0 is filtered, so that a host still reaches itself and its containers. */
const loadScript = `printf '%s\\n' "$@" | iptables-restore --noflush
for jump in 'INPUT -i eth0 -j lab-in' 'OUTPUT -o eth0 -j lab-out'; do
  iptables -C $jump 2> /dev/null || iptables -A $jump
done`;

const formatRule = ({ direction, port, protocol, peer, target }: Override): string => {
  const peerMatch = peer === undefined ? '' : ` ${direction === 'in' ? '-s' : '-d'} ${peer}`;
  return `-A lab-${direction}${peerMatch} -p ${protocol} --dport ${port} -j ${target}`;
};

/** Returns the ports of docs/start/install.md, and those of the shop and its registry. */
function listOpenPorts(isManager: boolean, workstation: string): PortRule[] {
  const network = workstation.replace(/\d+$/, '0/24');
  return [
    ...directions.flatMap((direction): PortRule[] => [
      { direction, port: 7946, protocol: 'tcp', peer: network },
      { direction, port: 7946, protocol: 'udp', peer: network },
      { direction, port: 4789, protocol: 'udp', peer: network },
    ]),
    ...(isManager ? [2377, 80] : []).map((port): PortRule => ({ direction: 'in', port, protocol: 'tcp' })),
    { direction: 'out', port: 2377, protocol: 'tcp', peer: network },
    { direction: 'out', port: serverPort, protocol: 'tcp', peer: workstation },
    { direction: 'out', port: registryPort, protocol: 'tcp', peer: workstation },
  ];
}

export function createFirewall(options: {
  /** If false, only the ports that `close` names are filtered. */
  deniesByDefault: boolean;
  workstationAddress: string;
  isManager: (host: LabHost) => boolean;
}): FirewallControl {
  const { deniesByDefault, workstationAddress, isManager } = options;
  /** The newest rule of a host comes first, and wins. */
  const overrides = new Map<LabHost, Override[]>();

  const listDefaultRules = (host: LabHost): string[] => [
    ...listOpenPorts(isManager(host), workstationAddress).map((rule) =>
      formatRule({ ...rule, target: 'ACCEPT' }),
    ),
    ...directions.flatMap((direction) => [
      `-A lab-${direction} -p 50 -j ACCEPT`,
      `-A lab-${direction} -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT`,
      `-A lab-${direction} -j DROP`,
    ]),
  ];

  async function load(host: LabHost): Promise<void> {
    const rules = [
      ...(overrides.get(host) ?? []).map(formatRule),
      ...(deniesByDefault ? listDefaultRules(host) : []),
    ];
    if (rules.length === 0) return;
    const chains = directions.map((direction) => `:lab-${direction} - [0:0]`);
    await host.exec(['sh', '-ec', loadScript, 'load-firewall', '*filter', ...chains, ...rules, 'COMMIT']);
  }

  function override(host: LabHost, rule: Override): Promise<void> {
    const isReplaced = ({ direction, port, protocol, peer }: Override): boolean =>
      direction === rule.direction &&
      port === rule.port &&
      protocol === rule.protocol &&
      (rule.peer === undefined || peer === rule.peer);
    overrides.set(host, [rule, ...(overrides.get(host) ?? []).filter((other) => !isReplaced(other))]);
    return load(host);
  }

  return {
    load,
    reset: (host) => void overrides.delete(host),
    close: (host, rule) => override(host, { ...rule, target: 'DROP' }),
    open: (host, rule) => override(host, { ...rule, target: 'ACCEPT' }),
    async countDropped(host) {
      const rules = await host.exec(['iptables-save', '--counters', '--table', 'filter']);
      const counters = [...rules.matchAll(/^\[(\d+):\d+\] -A lab-.* --dport \d+ -j DROP$/gm)];
      return counters.reduce((sum, [, packets]) => sum + Number(packets), 0);
    },
  };
}
