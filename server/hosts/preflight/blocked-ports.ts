// What blocked ports mean for an operator: what to open where, for whom, in as few sentences as that takes.
import { gossipPort } from './pairs.ts';
import type { ProbedLink, ProbeEnd } from './probe-ports.ts';
import { aboutHost, blocks, type Finding, warns } from './readiness.ts';

export const isBlocked = ({ result }: ProbedLink): boolean => result === 'CLOSED' || result === 'FILTERED';

const useOf = ({ port, isData }: ProbedLink): string =>
  isData
    ? 'overlay networks use it'
    : port === gossipPort
      ? 'nodes use it to find each other'
      : 'managers listen on it';
const namedSources = 8;

const grouped = <T>(items: readonly T[], keyOf: (item: T) => string): T[][] => {
  const groups = new Map<string, T[]>();
  for (const item of items) groups.set(keyOf(item), [...(groups.get(keyOf(item)) ?? []), item]);
  return [...groups.values()];
};

/** Its own packets find no way, which a firewall of the others would not do. */
const hasNoWay = ({ sendFailure }: ProbedLink): boolean => sendFailure === 'NO_ROUTE';

/**
 * Hosts that are cut off: nothing that was tested leads to or from them. Of two that only lack each other, one is told.
 * @returns the place of each, and those of the hosts that it lacks.
 */
const cutOff = (ends: readonly ProbeEnd[], links: readonly ProbedLink[]): Map<number, Set<number>> => {
  const tested = links.filter(({ result }) => result !== 'UNTESTABLE');
  const found = ends
    .flatMap((_, index) => {
      const [sent, received] = [
        tested.filter((one) => one.from === index),
        tested.filter((one) => one.to === index),
      ];
      const isCut = received.length > 0 && sent.some(hasNoWay) && [...sent, ...received].every(isBlocked);
      return isCut ? [{ index, lacks: new Set(sent.map(({ to }) => to)) }] : [];
    })
    .sort((a, b) => b.lacks.size - a.lacks.size);
  const told = new Map<number, Set<number>>();
  for (const { index, lacks } of found)
    if ([...lacks].some((other) => !told.has(other))) told.set(index, lacks);
  return told;
};

/** One finding for each port of each target, with all who cannot reach it; of a host that is cut off, one in all. */
export const blockedPorts = (ends: readonly ProbeEnd[], links: readonly ProbedLink[]): Finding[] => {
  const placeOf = (index: number, isData: boolean): { name: string; address: string } => {
    const end = ends[index];
    return { name: end?.name ?? '', address: (isData ? end?.dataPath : end?.address) ?? '' };
  };
  const cut = cutOff(ends, links);
  const lost = [...cut].flatMap(([index, lacks]): Finding[] => {
    const { name, address } = placeOf(index, false);
    const others = [...lacks].map((other) => ends[other]?.name ?? '');
    const more = others.length - namedSources;
    return [
      blocks(
        ends[index]?.hostId ?? null,
        'NO_ROUTE',
        `host ${name} (${address}) is cut off: it reaches none of ${others.slice(0, namedSources).join(', ')}${more > 0 ? ` and ${more} more` : ''}, and they do not reach it`,
        `check the network of host ${name}: cable, interface, address and routes`,
      ),
    ];
  });
  const blocked = links.filter((link) => isBlocked(link) && !cut.has(link.from) && !cut.has(link.to));
  const isMoved = ({ to }: ProbedLink): boolean => ends[to]?.movedTo != null;
  const moved = grouped(blocked.filter(isMoved), ({ to }) => String(to)).flatMap(([first]): Finding[] => {
    const end = first && ends[first.to];
    if (!end) return [];
    return [
      blocks(
        end.hostId,
        'ADDRESS_CHANGED',
        `the swarm expects host ${end.name} at ${end.address}, but its address is now ${end.movedTo}`,
        `give the host its old address back. Or let it join again: skep decommission ${end.name}, then skep swarm join --host ${end.name} (add --role manager for a manager)`,
      ),
    ];
  });
  const alike = grouped(
    blocked.filter((link) => !isMoved(link)),
    ({ to, port, protocol, result, detail, isData }) =>
      `${to} ${port} ${protocol} ${result} ${detail} ${isData}`,
  );
  const closed = alike.flatMap((group): Finding[] => {
    const [first] = group;
    if (!first) return [];
    const target = placeOf(first.to, first.isData);
    const sources = group.map(({ from }) => placeOf(from, first.isData));
    const shown = sources.slice(0, namedSources).map(({ name, address }) => `${name} (${address})`);
    const more = sources.length - shown.length;
    const port = `${first.port}/${first.protocol}`;
    const isOwnFirewall = first.sendFailure === 'OWN_FIREWALL';
    const isNoRoute = hasNoWay(first);
    const addresses = sources.map(({ address }) => address).join(', ');
    const names = sources.map(({ name }) => name).join(', ');
    return [
      {
        // Without the data path a host can join; its overlay networks do not work.
        severity: first.isData ? ('WARNS' as const) : ('BLOCKS' as const),
        code: isNoRoute ? 'NO_ROUTE' : 'PORT_BLOCKED',
        message: `${port} of host ${target.name} (${target.address}) is ${first.result} from ${shown.join(', ')}${more > 0 ? ` and ${more} more` : ''}: ${first.detail ?? 'refused'}; ${useOf(first)}`,
        hostId: isOwnFirewall || isNoRoute ? null : (ends[first.to]?.hostId ?? null),
        remedy: isOwnFirewall
          ? `allow outgoing traffic to ${port} of ${target.address} on ${names}`
          : isNoRoute
            ? `add a route from ${names} to ${target.address}, or choose another address for host ${target.name}`
            : `open ${port} on host ${target.name} for ${addresses}`,
      },
    ];
  });
  return [...lost, ...moved, ...closed];
};

/**
 * Ways by TCP that nothing could be said of: not proven is not open. By UDP that is so of every member, whose engine holds
 * the port.
 */
export const untestedPorts = (ends: readonly ProbeEnd[], links: readonly ProbedLink[]): Finding[] =>
  grouped(
    links.filter(({ result, protocol }) => result === 'UNTESTABLE' && protocol === 'tcp'),
    ({ to, detail }) => `${to} ${detail}`,
  ).flatMap((group) => {
    const [first] = group;
    const end = first && ends[first.to];
    if (!end) return [];
    const ports = [...new Set(group.map(({ port }) => `${port}/tcp`))].join(' and ');
    const sources = [...new Set(group.map(({ from }) => ends[from]?.name ?? ''))];
    const shown = sources.slice(0, namedSources).join(', ');
    const more = sources.length - namedSources;
    return warns(
      end.hostId,
      'NOT_TESTED',
      aboutHost(
        end.name,
        (subject) =>
          `${ports} of ${subject} could not be tested from ${shown}${more > 0 ? ` and ${more} more` : ''}: ${first.detail ?? 'reason unknown'}`,
      ),
      'check these ports yourself before the host joins',
    );
  });

/** Ports of hosts that are in no swarm, and that somebody holds: their engine cannot listen there. */
export const takenPorts = (ends: readonly ProbeEnd[], links: readonly ProbedLink[]): Finding[] => {
  const taken = links.filter(({ taken: is, to, isData }) => {
    const end = ends[to];
    // The kernel may hold the data path for networks of somebody else.
    return is && !isData && end !== undefined;
  });
  return grouped(taken, ({ to, port, protocol }) => `${to} ${port} ${protocol}`).flatMap(([first]) => {
    const end = first && ends[first.to];
    if (!first || !end) return [];
    const port = `${first.port}/${first.protocol}`;
    return blocks(
      end.hostId,
      'PORT_TAKEN',
      aboutHost(
        end.name,
        (subject) => `${port} is in use on ${subject}, so Docker may not be able to listen there`,
      ),
      // Engine 20.10 holds 7946 for a while after `docker swarm leave`, and takes it over in the next swarm (moby#31913).
      `stop the program that listens on ${port} of host ${end.name}; if it is Docker itself, go on`,
    );
  });
};
