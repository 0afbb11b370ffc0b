// Selects the links of a preflight that are data paths of a running swarm, which need their own test.
import { getHostClusterId, type Host } from '../host.ts';
import { isBlocked } from './blocked-ports.ts';
import type { DataPathLink } from './check-data-paths.ts';
import type { SourceLink } from './check-source-address.ts';
import type { DataPathFaults } from './data-path-faults.ts';
import { defaultDataPathPort } from './pairs.ts';
import type { ProbedLink, ProbeLink } from './probe-ports.ts';
import type { ReadyHost } from './readiness.ts';

/** `swarmDataPath` is the address that the swarm uses, whichever one the caller chose. */
export type LinkEnd = {
  host: Host;
  isNamed: boolean;
  swarmDataPath: string | null;
  isDataPathGuessed: boolean;
};

export type MemberLinkDeps = {
  /** Returns null if the cluster has not been read. */
  dataPathPortOf: (clusterId: string) => number | null;
  /** Returns the size of the largest packets that the cluster's overlay networks send, or null if it is unknown. */
  overlayMtuOf: (clusterId: string) => Promise<number | null>;
  /** Whether the managers report the host's node as down. */
  isNodeDown: (host: Host) => boolean;
  dataPathFaults: DataPathFaults;
};

export const getActiveClusterId = (host: Host): string | null =>
  host.report?.swarm?.localState === 'ACTIVE' ? getHostClusterId(host) : null;

/** A large cluster is only sampled, but a known fault must be tested again, or nothing would clear it. */
export const listMissingFaultLinks = (
  { dataPathFaults }: MemberLinkDeps,
  ends: readonly LinkEnd[],
  planned: readonly ProbeLink[],
  port: number,
): ProbeLink[] => {
  const indexes = new Map(ends.map(({ host }, index) => [host.id, index]));
  const included = new Set(planned.map(({ from, to }) => `${from} ${to}`));
  const clusterIds = new Set(ends.flatMap(({ host }) => getActiveClusterId(host) ?? []));
  return [...clusterIds].flatMap(dataPathFaults.list).flatMap((fault): ProbeLink[] => {
    const [from, to] = [indexes.get(fault.from), indexes.get(fault.to)];
    if (from === undefined || to === undefined || included.has(`${from} ${to}`)) return [];
    included.add(`${from} ${to}`);
    return ends[from]?.isNamed || ends[to]?.isNamed
      ? [{ from, to, port, protocol: 'udp', isData: true }]
      : [];
  });
};

/** Lists the ends whose tested TCP links are all blocked. The managers need some seconds to report them as down. */
const listIsolatedEnds = (links: readonly ProbedLink[]): Set<number> => {
  const tested = links.filter(({ protocol, result }) => protocol === 'tcp' && result !== 'UNTESTABLE');
  const connected = new Set(tested.filter((link) => !isBlocked(link)).flatMap(({ from, to }) => [from, to]));
  return new Set(tested.flatMap(({ from, to }) => [from, to]).filter((index) => !connected.has(index)));
};

const toMember = (end: LinkEnd | undefined, ready: ReadyHost | undefined) => {
  if (!end || !ready?.dataPathAddress) return null;
  const { dataPathAddress: address, mtu } = ready;
  return {
    host: end.host,
    address,
    isGuessed: end.isDataPathGuessed,
    mtu,
    isInUse: address === end.swarmDataPath,
  };
};

/** Converts the data paths among the links, for a check of their source addresses. */
export const toSourceLinks = (
  ends: readonly LinkEnd[],
  hosts: readonly ReadyHost[],
  links: readonly ProbeLink[],
): SourceLink[] =>
  links.flatMap((link) => {
    const [from, to] = [link.from, link.to].map((index) => toMember(ends[index], hosts[index]));
    return link.isData && from && to ? [{ from, to, port: link.port }] : [];
  });

/** @param hosts in the order of `ends`. */
export const selectMemberLinks = async <Link extends ProbedLink>(
  deps: MemberLinkDeps,
  ends: readonly LinkEnd[],
  hosts: readonly ReadyHost[],
  links: readonly Link[],
): Promise<Map<Link, DataPathLink>> => {
  const requiredMtus = new Map<string, Promise<number | null>>();
  const selected = new Map<Link, DataPathLink>();
  const isolated = listIsolatedEnds(links);
  for (const link of links.filter(({ isData }) => isData)) {
    const [from, to] = [link.from, link.to].map((index) => toMember(ends[index], hosts[index]));
    const clusterId = from && getActiveClusterId(from.host);
    if (!from || !to || !clusterId || getActiveClusterId(to.host) !== clusterId) continue;
    const reading = requiredMtus.get(clusterId) ?? deps.overlayMtuOf(clusterId);
    requiredMtus.set(clusterId, reading);
    const requiredMtu = await reading;
    const isSwarmPort = link.port === (deps.dataPathPortOf(clusterId) ?? defaultDataPathPort);
    const isInUse = isSwarmPort && from.isInUse && to.isInUse;
    const isCutOff =
      isolated.has(link.from) || isolated.has(link.to) || [from.host, to.host].some(deps.isNodeDown);
    selected.set(link, { clusterId, from, to, port: link.port, requiredMtu, isInUse, isCutOff });
  }
  return selected;
};
