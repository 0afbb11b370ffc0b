// Resolves the names that users type to the objects and ids that the API expects.

import { isDockerInterface } from '../shared/docker-interface.ts';
import { isLoopbackHost } from '../shared/loopback.ts';
import { toSingleLine } from '../shared/printable.ts';
import { isSameMachine } from '../shared/similar-names.ts';
import { CliError, notFoundError, usageError } from './cli-error.ts';
import {
  type ChannelFieldsFragment,
  ChannelsDocument,
  ClusterNamesDocument,
  type HostFieldsFragment,
  HostsDocument,
  NodesDocument,
  ProblemsDocument,
  RepositoriesDocument,
  type RepositoryFieldsFragment,
  SilencesDocument,
  type WebhookFieldsFragment,
  WebhooksDocument,
} from './generated/documents.ts';
import { fetchAllPages } from './pagination.ts';
import type { Session } from './session.ts';

type NamedCluster = { id: string; name: string; state: string };

const formatCandidates = (names: readonly string[]): string => names.slice(0, 10).join(', ') || 'none';

/** Rejects comma-separated names: as in the Docker CLI, names are separated by spaces. */
const checkName = (name: string): void => {
  if (/^[^,\s]+(,[^,\s]+)+,?$/.test(name))
    throw usageError(
      `'${name}' is read as one name.`,
      `Separate names with spaces: ${name.split(',').join(' ').trim()}`,
    );
};

export const ambiguousNameError = <Item extends { id: string }>(
  name: string,
  found: readonly Item[],
  describe: (item: Item) => readonly (string | null | undefined)[],
): CliError => {
  const descriptions = found.map((item) => `${item.id} (${describe(item).filter(Boolean).join(', ')})`);
  return usageError(
    `'${name}' matches several: ${toSingleLine(formatCandidates(descriptions))}`,
    'Use the full id',
  );
};

/** Finds one item by full id, exact name, id prefix, or name ignoring case and domain, in that order. */
const pickByName = <Item extends { id: string }>(
  items: readonly Item[],
  name: string,
  getNames: (item: Item) => readonly (string | null)[],
  kind: string,
  listCommand: string,
  describe: (item: Item) => readonly (string | null | undefined)[] = getNames,
): Item => {
  const matchers: ((item: Item) => boolean)[] = [
    ({ id }) => id === name,
    (item) => getNames(item).includes(name),
    ({ id }) => name.length >= 4 && id.startsWith(name),
    (item) => getNames(item).some((candidate) => candidate !== null && isSameMachine(candidate, name)),
  ];
  const found =
    matchers.map((matches) => items.filter(matches)).find((candidates) => candidates.length > 0) ?? [];
  const [first, second] = found;
  if (!first) {
    checkName(name);
    throw notFoundError(`There is no ${kind} ${name}.`, `List ${kind}s: ${listCommand}`);
  }
  if (second) throw ambiguousNameError(name, found, describe);
  return first;
};

/** The hint for users whose hosts or swarm are not in Skep yet. */
export const noClusterHint =
  'Create one: skep swarm init --host HOST. For a swarm that exists, add its managers: skep host add';

/**
 * Returns the selected cluster, or the only one.
 * @throws CliError if there is none, or several and none is selected
 */
export const resolveCluster = async (session: Session, nameOrId?: string): Promise<NamedCluster> => {
  const { clusters } = await session.request(ClusterNamesDocument, {});
  const name = nameOrId ?? session.settings.cluster;
  const active = clusters.filter(({ state }) => state !== 'DISSOLVED');
  if (name !== null) {
    const chosen = pickByName(clusters, name, (cluster) => [cluster.name], 'cluster', 'skep cluster ls');
    if (active.some((other) => other !== chosen)) session.chosenClusters.add(chosen.name);
    return chosen;
  }
  const [only, second] = active;
  if (!only) throw notFoundError('There is no cluster.', noClusterHint);
  if (second)
    throw usageError(
      `There are several clusters: ${toSingleLine(formatCandidates(active.map((cluster) => cluster.name)))}`,
      'Choose one with --cluster NAME or SKEP_CLUSTER',
    );
  return only;
};

/**
 * Returns the selected cluster, or the only one. Returns null if there is none, or several and none is
 * selected.
 */
export const resolveClusterOrNull = async (session: Session): Promise<NamedCluster | null> => {
  if (session.settings.cluster !== null) return resolveCluster(session);
  const { clusters } = await session.request(ClusterNamesDocument, {});
  const [only, second] = clusters.filter(({ state }) => state !== 'DISSOLVED');
  return only && !second ? only : null;
};

export const resolveClusterIds = async (
  session: Session,
  refs: readonly string[] | undefined,
): Promise<string[] | undefined> =>
  refs && (await Promise.all(refs.map(async (ref) => (await resolveCluster(session, ref)).id)));

export const resolveWebhook = async (session: Session, name: string): Promise<WebhookFieldsFragment> =>
  pickByName(
    (await session.request(WebhooksDocument, {})).webhooks,
    name,
    (webhook) => [webhook.name],
    'webhook',
    'skep webhook ls',
  );

export const resolveRepository = async (
  session: Session,
  cluster: string,
  reference: string,
): Promise<RepositoryFieldsFragment> => {
  const { repositories } = await session.request(RepositoriesDocument, { cluster });
  const found = repositories.find(
    ({ id, name }) => id === reference || name.toLowerCase() === reference.toLowerCase(),
  );
  if (!found) throw notFoundError(`There is no repository ${reference}.`, 'List repositories: skep repo ls');
  return found;
};

export const resolveChannel = async (session: Session, name: string): Promise<ChannelFieldsFragment> =>
  pickByName(
    (await session.request(ChannelsDocument, {})).notificationChannels,
    name,
    (channel) => [channel.name],
    'channel',
    'skep notify ls',
  );

/**
 * Finds a problem by its id or the name of its subject. Notes are never sent, so they do not count.
 * @param preferredKind decides between several problems of one subject.
 */
export const resolveProblem = async (
  session: Session,
  name: string,
  preferredKind?: string,
): Promise<{ id: string }> => {
  const { problems } = await session.request(ProblemsDocument, {
    cluster: await getSelectedClusterId(session),
  });
  // All ids of one kind start alike, so a prefix must not select one.
  const candidates = problems.filter(
    ({ id, severity, subject }) => severity !== 'NOTE' && (id === name || isSameMachine(subject.name, name)),
  );
  const preferred = candidates.filter(({ kind }) => kind === preferredKind);
  return pickByName(
    preferred.length > 0 ? preferred : candidates,
    name,
    ({ subject }) => [subject.name],
    'problem',
    'skep problems',
    ({ what }) => [what],
  );
};

export const resolveSilence = async (session: Session, name: string): Promise<{ id: string }> =>
  pickByName(
    (await session.request(SilencesDocument, {})).silences,
    name,
    ({ subjectName, subjectId }) => [subjectName, subjectId],
    'silence',
    'skep silence ls',
  );

/** Returns undefined if no cluster is selected, because node actions can find the cluster themselves. */
export const getSelectedClusterId = async (session: Session): Promise<string | undefined> =>
  session.settings.cluster === null ? undefined : (await resolveCluster(session)).id;

/**
 * Returns the host's node address, or else its first address that is not on loopback or one of Docker's own
 * interfaces.
 */
export const getHostAddress = ({ swarm, addresses }: HostFieldsFragment): string | null =>
  swarm?.nodeAddress ??
  addresses.find(({ address, interface: name }) => !isDockerInterface(name) && !isLoopbackHost(address))
    ?.address ??
  null;

export const fetchAllHosts = (session: Session): Promise<HostFieldsFragment[]> =>
  fetchAllPages(async (after) => (await session.request(HostsDocument, { filter: null, after })).hosts);

export const fitsHost = (host: HostFieldsFragment, name: string): boolean =>
  [host.name, host.hostname].some((other) => other && isSameMachine(other, name));

const describeHost = (host: HostFieldsFragment) => [host.name, host.status, getHostAddress(host)];

/** A name is unique, so it wins over the hostname of another machine. A retired host makes no hostname ambiguous. */
export const pickHost = (hosts: readonly HostFieldsFragment[], name: string): HostFieldsFragment => {
  const exact = hosts.find(({ id }) => id === name) ?? hosts.find((host) => host.name === name);
  if (exact) return exact;
  const hasActiveMatch = hosts.some((host) => !host.retiredAt && fitsHost(host, name));
  return pickByName(
    hasActiveMatch ? hosts.filter(({ retiredAt }) => !retiredAt) : hosts,
    name,
    (host) => [host.name, host.hostname],
    'host',
    'skep host ls',
    describeHost,
  );
};

/** Refuses a name that fits two hosts in any way: once the first is gone, a repeat would reach the second. */
export const pickHostToRemove = (hosts: readonly HostFieldsFragment[], name: string): HostFieldsFragment => {
  const found = hosts.filter((host) => fitsHost(host, name));
  if (found.length > 1) throw ambiguousNameError(name, found, describeHost);
  return pickHost(hosts, name);
};

export const resolveHostToRemove = async (session: Session, name: string): Promise<HostFieldsFragment> =>
  pickHostToRemove(await fetchAllHosts(session), name);

export const resolveHost = async (session: Session, name: string): Promise<HostFieldsFragment> =>
  pickHost(await fetchAllHosts(session), name);

export const resolveHosts = async (
  session: Session,
  names: readonly string[],
  pick: typeof pickHost = pickHost,
): Promise<HostFieldsFragment[]> => {
  const hosts = await fetchAllHosts(session);
  return names.map((name) => pick(hosts, name));
};

/**
 * Returns the host from `--on`, SKEP_ON or the context. Null means that none is set, and `self` is the
 * leader.
 */
export const getSelectedHost = async (session: Session): Promise<HostFieldsFragment | null> =>
  session.settings.on === null ? null : resolveHost(session, session.settings.on);

/**
 * Returns the named hosts, or else the host from `--on`.
 * @throws CliError if there is none
 */
export const resolveHostsOrSelected = async (
  session: Session,
  names: readonly string[] | undefined,
  pick: typeof pickHost = pickHost,
): Promise<HostFieldsFragment[]> => {
  if (names && names.length > 0) return resolveHosts(session, names, pick);
  const { on } = session.settings;
  if (on === null) throw usageError('No host given.', 'Use --host HOST, --on HOST or SKEP_ON');
  return resolveHosts(session, [on], pick);
};

/**
 * Returns the id of the node that `self` refers to.
 * @throws CliError if there is none
 */
export const resolveSelfNodeId = async (session: Session): Promise<string> => {
  const host = await getSelectedHost(session);
  if (host) {
    if (!host.node) throw notFoundError(`Host ${toSingleLine(host.name)} is not in a swarm.`);
    return host.node.id;
  }
  const { id, name } = await resolveCluster(session);
  const { nodes } = await session.request(NodesDocument, { filter: { clusters: [id] } });
  const leader = nodes.edges.find(({ node }) => node.managerStatus?.leader);
  if (!leader)
    throw new CliError(
      'failed',
      'NO_LEADER',
      `Cluster ${toSingleLine(name)} has no leader, so 'self' has no meaning.`,
      'Name a host with --on HOST or SKEP_ON',
    );
  return leader.node.id;
};

/**
 * @param cluster the cluster that was searched. If it is undefined, a hostname is found only when there is a
 * single cluster.
 */
export const nodeNotFoundError = (name: string, cluster: string | undefined): CliError =>
  notFoundError(
    `There is no node ${name}.`,
    cluster === undefined
      ? 'List nodes: skep node ls. With several clusters, add --cluster NAME or use the full id'
      : 'List nodes: skep node ls',
  );

/** Returns the node references with `self` resolved to an id. */
export const resolveNodeRefs = async (session: Session, names: readonly string[]): Promise<string[]> => {
  names.forEach(checkName);
  if (!names.includes('self')) return [...names];
  const self = await resolveSelfNodeId(session);
  return names.map((name) => (name === 'self' ? self : name));
};

/** Builds the input of a node action: the nodes, and the cluster if one is selected. */
export const toNodesInput = async (session: Session, names: readonly string[]) => ({
  nodes: await resolveNodeRefs(session, names),
  cluster: await getSelectedClusterId(session),
});

/** Says which nodes a removal has reached by the name of their host. Its output repeats the names as typed. */
export const printNodesOfHosts = (
  session: Session,
  names: readonly string[],
  targets: readonly { id?: string | null; name: string }[],
): void => {
  const fits = (name: string, target: (typeof targets)[number]): boolean =>
    target.id === name || isSameMachine(target.name, name);
  const others = targets.filter((target) => !names.some((name) => fits(name, target)));
  if (session.quiet || names.includes('self')) return;
  for (const { id, name } of others) session.err(toSingleLine(`Removed the node ${name} (${id}).`));
};
