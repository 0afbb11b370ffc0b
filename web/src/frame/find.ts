// What a search finds: pages and clusters at once, things in the clusters from the server.
import {
  type LabelFilter,
  SearchConfigsDocument,
  SearchHostsDocument,
  SearchNodesDocument,
  SearchSecretsDocument,
  SearchServicesDocument,
} from '../../generated/documents.ts';
import { type Ask, RequestError } from '../live/transport.ts';
import type { StateName } from '../ui/state.tsx';
import { type Found, findActions, hrefOfService } from './find-actions.ts';
import { allPages } from './pages.ts';
import type { ClusterSeen } from './situation.tsx';

const stateOf = ({ isHealthy, watcher }: ClusterSeen): StateName =>
  watcher.stale ? 'off' : isHealthy ? 'ok' : 'bad';

/** Pages and clusters. */
export const findHere = (
  clusters: readonly ClusterSeen[],
  hrefOf: (path: string, cluster?: string) => string,
): Found[] => [
  ...(clusters.length > 1 ? [{ kind: 'cluster', name: 'All clusters', href: '/' }] : []),
  ...clusters.map((cluster) => ({
    kind: 'cluster',
    name: cluster.name,
    state: stateOf(cluster),
    href: hrefOf('/', cluster.id),
  })),
  ...allPages.map(({ title, href }) => ({ kind: 'page', name: title, href: hrefOf(href) })),
  { kind: 'action', name: 'Add a host', href: '/hosts/add' },
  ...clusters.map(({ id, name }) => ({
    kind: 'action',
    name: 'Deploy a stack',
    href: `/deploy/${id}`,
    ...(clusters.length > 1 && { note: name }),
  })),
];

/** @param text part of a name, an address, or a label such as `disk=ssd`. */
export const findThere = async (
  ask: Ask,
  clusters: readonly ClusterSeen[],
  text: string,
): Promise<Found[]> => {
  const [key = '', value] = text.split('=', 2);
  const byLabel = value !== undefined;
  const nodes = async (wanted: { text: string } | { labels: LabelFilter[] }): Promise<Found[]> => {
    const { nodes } = await ask(SearchNodesDocument, wanted);
    return nodes.edges.map(({ node: { id, hostname, status, cluster } }) => ({
      kind: 'node',
      name: hostname,
      note: [status.address, clusters.length > 1 && cluster.name].filter(Boolean).join(', '),
      state: status.state === 'READY' ? 'ok' : 'bad',
      href: `/nodes/${id}`,
    }));
  };
  const hosts = async (): Promise<Found[]> =>
    (await ask(SearchHostsDocument, { text })).hosts.edges.map(({ node: { id, name, status } }) => ({
      kind: 'host',
      name,
      state: status === 'CONNECTED' ? 'ok' : 'bad',
      href: `/hosts/${id}`,
    }));
  /** And stacks: the names of their services begin with theirs. */
  const services = async (cluster: ClusterSeen): Promise<Found[]> => {
    const { services: page } = await ask(SearchServicesDocument, { cluster: cluster.id, name: text });
    const found = (page?.edges ?? []).map(({ node }) => node);
    const note = clusters.length > 1 && { note: cluster.name };
    const stacks = new Set(found.map(({ stack }) => stack).filter((name) => name !== null));
    return [
      ...[...stacks]
        .filter((name) => name.toLowerCase().includes(text.toLowerCase()))
        .map((name) => ({
          kind: 'stack',
          name,
          href: `/stacks/${cluster.id}/${encodeURIComponent(name)}`,
          ...note,
        })),
      ...found.map(({ name }) => ({
        kind: 'service',
        name,
        href: hrefOfService(cluster.id, name),
        ...note,
      })),
    ];
  };
  const secrets = async (cluster: ClusterSeen): Promise<Found[]> =>
    (await ask(SearchSecretsDocument, { cluster: cluster.id, text })).secrets.edges.map(
      ({ node: { name } }) => ({
        kind: 'secret',
        name,
        href: `/secrets?${new URLSearchParams({ cluster: cluster.id, text: name })}`,
      }),
    );
  const configs = async (cluster: ClusterSeen): Promise<Found[]> =>
    (await ask(SearchConfigsDocument, { cluster: cluster.id, text })).configs.edges.map(
      ({ node: { name } }) => ({
        kind: 'config',
        name,
        href: `/secrets?${new URLSearchParams({ cluster: cluster.id, text: name })}`,
      }),
    );
  const reads = byLabel
    ? [nodes({ labels: [{ key, value }] })]
    : [
        ...findActions(ask, clusters, text),
        nodes({ text }),
        nodes({ labels: [{ key: text }] }),
        hosts(),
        ...clusters.flatMap((each) => [services(each), secrets(each), configs(each)]),
      ];
  const answers = await Promise.allSettled(reads);
  const found = answers.flatMap((answer) => {
    if (answer.status === 'fulfilled') return answer.value;
    // A cluster that cannot be read, or what the key may not see, hides nothing else.
    if (answer.reason instanceof RequestError) return [];
    throw answer.reason;
  });
  // A node may be found by its name and by a label.
  return [...new Map(found.map((each) => [`${each.kind} ${each.href}`, each])).values()];
};
