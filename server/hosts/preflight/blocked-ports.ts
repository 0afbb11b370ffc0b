// Turns blocked ports into as few findings as possible that explain what to open, where and for whom.

import { formatNames } from '../../../shared/format-names.ts';
import { groupBy } from '../../../shared/group-by.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { formatList } from '../../../shared/wording.ts';
import { gossipPort } from './pairs.ts';
import type { ProbedLink, ProbeEnd } from './probe-ports.ts';
import { aboutHost, blockingFinding, type ReadinessFinding, warningFinding } from './readiness.ts';

export const isBlocked = ({ result }: ProbedLink): boolean => result === 'CLOSED' || result === 'FILTERED';

const describePortUse = ({ port, isData }: ProbedLink): string =>
  isData
    ? 'overlay networks use it'
    : port === gossipPort
      ? 'nodes use it to find each other'
      : 'managers listen on it';
const maxNamedSources = 8;

const listGroups = <T>(items: readonly T[], getKey: (item: T) => string): T[][] => [
  ...groupBy(items, getKey).values(),
];

/** The sender has no route, which a firewall on the other hosts would not cause. */
const hasNoRoute = ({ sendFailure }: ProbedLink): boolean => sendFailure === 'NO_ROUTE';

/**
 * Finds hosts for which every tested link in both directions is blocked. Of two hosts that only miss each
 * other, one is reported.
 * @returns the index of each, mapped to the indexes of the hosts that it cannot reach.
 */
const findIsolatedHosts = (
  ends: readonly ProbeEnd[],
  links: readonly ProbedLink[],
): Map<number, Set<number>> => {
  const tested = links.filter(({ result }) => result !== 'UNTESTABLE');
  const found = ends
    .flatMap((_, index) => {
      const [sent, received] = [
        tested.filter((link) => link.from === index),
        tested.filter((link) => link.to === index),
      ];
      const isIsolated =
        received.length > 0 && sent.some(hasNoRoute) && [...sent, ...received].every(isBlocked);
      return isIsolated ? [{ index, unreachable: new Set(sent.map(({ to }) => to)) }] : [];
    })
    .sort((a, b) => b.unreachable.size - a.unreachable.size);
  const reported = new Map<number, Set<number>>();
  for (const { index, unreachable } of found)
    if ([...unreachable].some((other) => !reported.has(other))) reported.set(index, unreachable);
  return reported;
};

const listPorts = (links: readonly ProbedLink[]): string[] => [
  ...new Set(links.map(({ port, protocol }) => `${port}/${protocol}`)),
];

/**
 * Names all that one host's firewall must allow. Its ports that could not be tested are probably blocked too.
 * @param blocked the blocked links to that host.
 */
const describeFirewall = (
  ends: readonly ProbeEnd[],
  links: readonly ProbedLink[],
  blocked: readonly ProbedLink[],
): ReadinessFinding[] => {
  const [first] = blocked;
  const target = first && ends[first.to];
  if (!target) return [];
  const ports = listPorts(blocked);
  const untested = listPorts(
    links.filter(({ to, result }) => to === first.to && result === 'UNTESTABLE'),
  ).filter((port) => !ports.includes(port));
  const sources = [...new Set(blocked.flatMap(({ from }) => ends[from] ?? []))];
  const names = formatNames(
    sources.map(({ name }) => name),
    maxNamedSources,
  );
  const addresses = formatNames(
    sources.flatMap(({ address }) => address ?? []),
    maxNamedSources,
  );
  const results = [...new Set(blocked.map(({ result }) => result))].join(' or ');
  const isOnlyData = blocked.every(({ isData }) => isData);
  const effect = isOnlyData ? ', so overlay networks lose the traffic to it' : '';
  const untestedRemedy =
    untested.length > 0 ? `, and also ${formatList(untested)}, which could not be tested` : '';
  return [
    (isOnlyData ? warningFinding : blockingFinding)(
      target.hostId,
      'PORT_BLOCKED',
      `${formatList(ports)} of host ${target.name} (${isOnlyData ? target.dataPath : target.address}) ${ports.length > 1 ? 'are' : 'is'} ${results} from ${names}${effect}`,
      `open ${formatList(ports)} on host ${target.name} for ${addresses} and every other node of the swarm${untestedRemedy}`,
    ),
  ];
};

const suggestAddressRepair = ({ name, isManager, isOnlyManager, isMoveEvident }: ProbeEnd): string => {
  if (isOnlyManager)
    return 'give the host its old address back: the only manager cannot join again. If the address is gone for good, see: skep cluster advice';
  if (!isMoveEvident)
    return 'give the host its old address back. If it is behind NAT, check that the ports are forwarded to it';
  const rejoin = sh`skep swarm leave --temporary --host ${name} && skep swarm join --host ${name} --restore`;
  return isManager
    ? `give the host its old address back. Or let it join again, which keeps its data and pins: ${rejoin} --role manager`
    : `restart Docker on host ${name}. If it joined with --advertise-addr, give it the old address back or let it join again, which keeps its data and pins: ${rejoin}`;
};

/**
 * Returns one finding per port and target, listing all hosts that cannot reach it. An isolated host gets a
 * single finding.
 * @param isForJoin a join tests only against the managers, so each firewall gets one finding for all nodes and ports.
 */
export const checkBlockedPorts = (
  ends: readonly ProbeEnd[],
  links: readonly ProbedLink[],
  { isForJoin = false } = {},
): ReadinessFinding[] => {
  const getNameAndAddress = (index: number, isData: boolean): { name: string; address: string } => {
    const end = ends[index];
    return { name: end?.name ?? '', address: (isData ? end?.dataPath : end?.address) ?? '' };
  };
  const isolated = findIsolatedHosts(ends, links);
  const isolatedFindings = [...isolated].flatMap(([index, lacks]): ReadinessFinding[] => {
    const { name, address } = getNameAndAddress(index, false);
    const others = [...lacks].map((other) => ends[other]?.name ?? '');
    return [
      blockingFinding(
        ends[index]?.hostId ?? null,
        'NO_ROUTE',
        `host ${name} (${address}) is cut off: it reaches none of ${formatNames(others, maxNamedSources)}, and they do not reach it`,
        `check the network of host ${name}: cable, interface, address and routes`,
      ),
    ];
  });
  const blocked = links.filter(
    (link) => isBlocked(link) && !isolated.has(link.from) && !isolated.has(link.to),
  );
  const isBetweenMembers = ({ from, to }: ProbedLink): boolean =>
    [from, to].every((index) => ends[index]?.isMember);
  const isMoved = ({ to }: ProbedLink): boolean => ends[to]?.movedTo != null;
  const movedFindings = listGroups(blocked.filter(isMoved), ({ to }) => String(to)).flatMap(
    ([first]): ReadinessFinding[] => {
      const end = first && ends[first.to];
      if (!end) return [];
      return [
        blockingFinding(
          end.hostId,
          'ADDRESS_CHANGED',
          `the swarm expects host ${end.name} at ${end.address}, but its address is now ${end.movedTo}`,
          suggestAddressRepair(end),
        ),
      ];
    },
  );
  const isMerged = (link: ProbedLink): boolean => isForJoin && !isMoved(link) && !link.sendFailure;
  const firewallFindings = listGroups(blocked.filter(isMerged), ({ to }) => String(to)).flatMap((group) =>
    describeFirewall(ends, links, group),
  );
  const groups = listGroups(
    blocked.filter((link) => !isMoved(link) && !isMerged(link)),
    ({ to, port, protocol, result, detail, isData }) =>
      `${to} ${port} ${protocol} ${result} ${detail} ${isData}`,
  );
  const portFindings = groups.flatMap((group): ReadinessFinding[] => {
    const [first] = group;
    if (!first) return [];
    const target = getNameAndAddress(first.to, first.isData);
    const sources = group.map(({ from }) => getNameAndAddress(from, first.isData));
    const listed = formatNames(
      sources.map(({ name, address }) => `${name} (${address})`),
      maxNamedSources,
    );
    const port = `${first.port}/${first.protocol}`;
    const isOwnFirewall = first.sendFailure === 'OWN_FIREWALL';
    const isNoRoute = hasNoRoute(first);
    const addresses = sources.map(({ address }) => address).join(', ');
    const names = sources.map(({ name }) => name).join(', ');
    return [
      {
        // A host can join without the data path, but its overlay networks do not work.
        severity: first.isData && !group.some(isBetweenMembers) ? ('WARNS' as const) : ('BLOCKS' as const),
        code: isNoRoute ? 'NO_ROUTE' : 'PORT_BLOCKED',
        message: `${port} of host ${target.name} (${target.address}) is ${first.result} from ${listed}: ${first.detail ?? 'refused'}; ${describePortUse(first)}`,
        hostId: isOwnFirewall || isNoRoute ? null : (ends[first.to]?.hostId ?? null),
        remedy: isOwnFirewall
          ? `allow outgoing traffic to ${port} of ${target.address} on ${names}`
          : isNoRoute
            ? `add a route from ${names} to ${target.address}, or choose another address for host ${target.name}`
            : `open ${port} on host ${target.name} for ${addresses}`,
      },
    ];
  });
  return [...isolatedFindings, ...movedFindings, ...firewallFindings, ...portFindings];
};

/**
 * Warns about TCP links that could not be tested, because they may be closed. UDP is skipped: the engine of
 * every member holds 7946, and the data path has its own findings.
 */
export const checkUntestedPorts = (
  ends: readonly ProbeEnd[],
  links: readonly ProbedLink[],
): ReadinessFinding[] =>
  listGroups(
    links.filter(({ result, protocol }) => result === 'UNTESTABLE' && protocol === 'tcp'),
    ({ to, detail }) => `${to} ${detail}`,
  ).flatMap((group) => {
    const [first] = group;
    const end = first && ends[first.to];
    if (!end) return [];
    const ports = [...new Set(group.map(({ port }) => `${port}/tcp`))].join(' and ');
    const sources = [...new Set(group.map(({ from }) => ends[from]?.name ?? ''))];
    return warningFinding(
      end.hostId,
      'NOT_TESTED',
      aboutHost(
        end.name,
        (subject) =>
          `${ports} of ${subject} could not be tested from ${formatNames(sources, maxNamedSources)}: ${first.detail ?? 'reason unknown'}`,
      ),
      'check these ports yourself before the host joins',
    );
  });

/**
 * Reports ports that are already in use on hosts outside a swarm, because the engine could not listen there.
 */
export const checkTakenPorts = (
  ends: readonly ProbeEnd[],
  links: readonly ProbedLink[],
): ReadinessFinding[] => {
  const taken = links.filter(({ taken: isTaken, to, isData }) => {
    const end = ends[to];
    // The kernel may hold the data path port for unrelated networks.
    return isTaken && !isData && end !== undefined;
  });
  return listGroups(taken, ({ to, port, protocol }) => `${to} ${port} ${protocol}`).flatMap(([first]) => {
    const end = first && ends[first.to];
    if (!first || !end) return [];
    const port = `${first.port}/${first.protocol}`;
    return blockingFinding(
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
