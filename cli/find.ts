// Names as people say them, and what the contract wants in their place.
import { Complaint, misuse, notFound } from './complaint.ts';
import {
  ClusterNamesDocument,
  type HostFieldsFragment,
  HostsDocument,
  NodesDocument,
  type WebhookFieldsFragment,
  WebhooksDocument,
} from './generated/documents.ts';
import { allOf } from './pages.ts';
import type { Session } from './session.ts';

type NamedCluster = { id: string; name: string; state: string };

const listed = (names: readonly string[]): string => names.slice(0, 10).join(', ') || 'none';

/** The same name but for letter case, or one is the other without its domain. */
const isSameName = (one: string, other: string): boolean => {
  const [a, b] = [one.toLowerCase(), other.toLowerCase()];
  return a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`);
};

/** Names are separated by spaces here, as in Docker's command line. */
const checkName = (name: string): void => {
  if (/^[^,\s]+(,[^,\s]+)+,?$/.test(name))
    throw misuse(
      `'${name}' is read as one name.`,
      `Separate names with spaces: ${name.split(',').join(' ').trim()}`,
    );
};

/** One of several by full id, exact name, the beginning of an id, or a name in other letter case or without its domain. */
const pick = <Thing extends { id: string }>(
  things: readonly Thing[],
  name: string,
  namesOf: (thing: Thing) => readonly (string | null)[],
  what: string,
  list: string,
  describe: (thing: Thing) => readonly (string | null | undefined)[] = namesOf,
): Thing => {
  const ways: ((thing: Thing) => boolean)[] = [
    ({ id }) => id === name,
    (thing) => namesOf(thing).includes(name),
    ({ id }) => name.length >= 4 && id.startsWith(name),
    (thing) => namesOf(thing).some((one) => one !== null && isSameName(one, name)),
  ];
  const found = ways.map((fits) => things.filter(fits)).find((some) => some.length > 0) ?? [];
  const [first, second] = found;
  if (!first) {
    checkName(name);
    throw notFound(`There is no ${what} ${name}.`, `List ${what}s: ${list}`);
  }
  if (second) {
    const facts = found.map((thing) => `${thing.id} (${describe(thing).filter(Boolean).join(', ')})`);
    throw misuse(`'${name}' matches several: ${listed(facts)}`, 'Use the full id');
  }
  return first;
};

/** For people who have hosts or a swarm, but not in Skep. */
export const noClusterHint =
  'Create one: skep swarm init --host HOST. For a swarm that exists, add its managers: skep host add';

/** The cluster that was chosen, or the only one. @throws Complaint when that is not clear */
export const theCluster = async (session: Session, given?: string): Promise<NamedCluster> => {
  const { clusters } = await session.ask(ClusterNamesDocument, {});
  const name = given ?? session.settings.cluster;
  if (name !== null) return pick(clusters, name, (one) => [one.name], 'cluster', 'skep cluster ls');
  const live = clusters.filter(({ state }) => state !== 'DISSOLVED');
  const [only, second] = live;
  if (!only) throw notFound('There is no cluster.', noClusterHint);
  if (second)
    throw misuse(
      `There are several clusters: ${listed(live.map((one) => one.name))}`,
      'Choose one with --cluster NAME or SKEP_CLUSTER',
    );
  return only;
};

/** The cluster that was chosen, or the only one; null: there is none, or which of several is not said. */
export const theClusterIfAny = async (session: Session): Promise<NamedCluster | null> => {
  if (session.settings.cluster !== null) return theCluster(session);
  const { clusters } = await session.ask(ClusterNamesDocument, {});
  const [only, second] = clusters.filter(({ state }) => state !== 'DISSOLVED');
  return only && !second ? only : null;
};

export const webhookNamed = async (session: Session, name: string): Promise<WebhookFieldsFragment> =>
  pick(
    (await session.ask(WebhooksDocument, {})).webhooks,
    name,
    (one) => [one.name],
    'webhook',
    'skep webhook ls',
  );

/** For acts on nodes, which find their cluster by themselves when none was chosen. */
export const chosenCluster = async (session: Session): Promise<string | undefined> =>
  session.settings.cluster === null ? undefined : (await theCluster(session)).id;

/** Where others reach it: as its node, or else where its agent comes from. Docker's own bridges are no such address. */
export const addressOf = ({ swarm, addresses }: HostFieldsFragment): string | null =>
  swarm?.nodeAddress ??
  addresses.find(
    ({ address, interface: name }) => !/^(docker|br-|veth)/.test(name) && !/^(127\.|::1$)/.test(address),
  )?.address ??
  null;

export const allHosts = (session: Session): Promise<HostFieldsFragment[]> =>
  allOf(async (after) => (await session.ask(HostsDocument, { filter: null, after })).hosts);

const pickHost = (hosts: readonly HostFieldsFragment[], name: string): HostFieldsFragment =>
  pick(
    hosts,
    name,
    (host) => [host.name, host.hostname],
    'host',
    'skep host ls',
    (host) => [host.name, host.status, addressOf(host)],
  );

export const hostNamed = async (session: Session, name: string): Promise<HostFieldsFragment> =>
  pickHost(await allHosts(session), name);

export const hostsNamed = async (
  session: Session,
  names: readonly string[],
): Promise<HostFieldsFragment[]> => {
  const hosts = await allHosts(session);
  return names.map((name) => pickHost(hosts, name));
};

/**
 * The host of `--on`, SKEP_ON or the context. Null: none was named, and `self` is the leader.
 */
export const namedHost = async (session: Session): Promise<HostFieldsFragment | null> =>
  session.settings.on === null ? null : hostNamed(session, session.settings.on);

/** The hosts that were named, or else the one of `--on`. @throws Complaint when there is none */
export const hostsMeant = async (
  session: Session,
  names: readonly string[] | undefined,
): Promise<HostFieldsFragment[]> => {
  if (names && names.length > 0) return hostsNamed(session, names);
  const host = await namedHost(session);
  if (!host) throw misuse('No host given.', 'Use --host HOST, --on HOST or SKEP_ON');
  return [host];
};

/** The id of the node that is meant by `self`. @throws Complaint when there is none */
export const selfNode = async (session: Session): Promise<string> => {
  const host = await namedHost(session);
  if (host) {
    if (!host.node) throw notFound(`Host ${host.name} is not in a swarm.`);
    return host.node.id;
  }
  const { id, name } = await theCluster(session);
  const { nodes } = await session.ask(NodesDocument, { filter: { clusters: [id] } });
  const leader = nodes.edges.find(({ node }) => node.managerStatus?.leader);
  if (!leader)
    throw new Complaint(
      'failed',
      'NO_LEADER',
      `Cluster ${name} has no leader, so 'self' has no meaning.`,
      'Name a host with --on HOST or SKEP_ON',
    );
  return leader.node.id;
};

/** @param cluster where it was looked for; undefined: a hostname is found only when there is one cluster */
export const noNode = (name: string, cluster: string | undefined): Complaint =>
  notFound(
    `There is no node ${name}.`,
    cluster === undefined
      ? 'List nodes: skep node ls. With several clusters, add --cluster NAME or use the full id'
      : 'List nodes: skep node ls',
  );

/** References to nodes, with `self` resolved. */
export const nodeRefs = async (session: Session, names: readonly string[]): Promise<string[]> => {
  names.forEach(checkName);
  if (!names.includes('self')) return [...names];
  const self = await selfNode(session);
  return names.map((name) => (name === 'self' ? self : name));
};

/** What an act on nodes names: them, and the cluster where one is chosen. */
export const namedNodes = async (session: Session, names: readonly string[]) => ({
  nodes: await nodeRefs(session, names),
  cluster: await chosenCluster(session),
});
