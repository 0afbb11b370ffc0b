// Produces search results: pages and clusters locally, and the objects in clusters from the server.

import { getNodeAddress } from '../../../shared/node-address.ts';
import {
  type LabelFilter,
  SearchConfigsDocument,
  SearchHostsDocument,
  SearchNodesDocument,
  SearchSecretsDocument,
  SearchServicesDocument,
} from '../../generated/documents.ts';
import { RequestError, type RequestFn } from '../live/transport.ts';
import { getHealthState } from '../nodes/state.ts';
import { wholeCluster } from '../session/grants.ts';
import type { StateName } from '../ui/state.tsx';
import { findActions, getServiceHref, type SearchResult, type SearchScope } from './find-actions.ts';
import { allPages, secondaryPages } from './pages.ts';
import { type ClusterSummary, isWholeCluster, type WholeClusterSummary } from './situation.tsx';

const getClusterState = ({ isHealthy, staleSince }: WholeClusterSummary): StateName =>
  staleSince ? 'off' : isHealthy ? 'ok' : 'bad';

/** `action` names an item of the cluster's menu on Overview. */
const joinTokenActions = [
  { name: 'Show join command and token', action: 'join-command', permission: 'secret:reveal' },
  { name: 'Rotate join token', action: 'rotate-token', permission: 'secret:rotate' },
] as const;

/** Returns the results that need no request: clusters, pages and fixed actions. */
export const getLocalResults = (
  clusters: readonly ClusterSummary[],
  getHref: (path: string, cluster?: string) => string,
  canOpenPage: (path: string) => boolean,
): SearchResult[] => [
  ...(clusters.length > 1 ? [{ kind: 'cluster', name: 'All clusters', href: '/' }] : []),
  ...clusters.map((cluster) => ({
    kind: 'cluster',
    name: cluster.name,
    ...(isWholeCluster(cluster) && { state: getClusterState(cluster) }),
    href: getHref('/', cluster.id),
  })),
  ...[...allPages, ...secondaryPages]
    .filter(({ href }) => canOpenPage(href))
    .map(({ title, href, keywords }) => ({
      kind: 'page',
      name: title,
      keywords,
      href: getHref(href),
    })),
  { kind: 'action', name: 'Add a host', href: '/nodes/add', permission: 'host:enrol' },
  {
    kind: 'action',
    name: 'Invite a colleague',
    keywords: 'user account',
    href: '/settings?do=invite',
    permission: 'key:admin',
  },
  ...clusters.map(({ id, name }) => ({
    permission: 'service:write' as const,
    place: { cluster: id },
    kind: 'action',
    name: 'Deploy a stack',
    href: `/deploy/${id}`,
    ...(clusters.length > 1 && { note: name }),
  })),
  ...clusters.flatMap(({ id, name }) =>
    joinTokenActions.map(({ action, ...result }) => ({
      ...result,
      keywords: 'tokens',
      place: wholeCluster(id),
      kind: 'action',
      href: `/?cluster=${id}&do=${action}`,
      ...(clusters.length > 1 && { note: name }),
    })),
  ),
];

/** @param text part of a name, an address, or a label such as `disk=ssd`. */
export const searchServer = async (
  request: RequestFn,
  scope: SearchScope,
  text: string,
): Promise<SearchResult[]> => {
  const { clusters, hasNodes } = scope;
  const [key = '', value] = text.split('=', 2);
  const isLabelQuery = value !== undefined;
  const nodes = async (variables: { text: string } | { labels: LabelFilter[] }): Promise<SearchResult[]> => {
    const { nodes } = await request(SearchNodesDocument, variables);
    return nodes.edges.map(({ node: { id, hostname, status, managerStatus, health, stale, cluster } }) => ({
      kind: 'node',
      name: hostname,
      note: [getNodeAddress({ status, managerStatus }), clusters.length > 1 && cluster.name]
        .filter(Boolean)
        .join(', '),
      state: getHealthState(health)?.[0] ?? (stale ? 'off' : 'ok'),
      href: `/nodes/${id}`,
    }));
  };
  /** A host that has the name of its node is already found as that node. */
  const searchHosts = async (): Promise<SearchResult[]> =>
    (await request(SearchHostsDocument, { text })).hosts.edges
      .filter(({ node: host }) => host.node?.hostname !== host.name)
      .map(({ node: { id, name, status, retiredAt } }) => ({
        kind: 'host',
        name,
        state: retiredAt ? 'off' : status === 'CONNECTED' ? 'ok' : 'bad',
        href: `/nodes/${id}`,
      }));
  /** This also finds stacks, because a service's name starts with the name of its stack. */
  const searchServices = async (cluster: ClusterSummary): Promise<SearchResult[]> => {
    const { services: page } = await request(SearchServicesDocument, { cluster: cluster.id, name: text });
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
        href: getServiceHref(cluster.id, name),
        ...note,
      })),
    ];
  };
  const searchSecrets = async (cluster: ClusterSummary): Promise<SearchResult[]> =>
    (await request(SearchSecretsDocument, { cluster: cluster.id, text })).secrets.edges.map(
      ({ node: { name } }) => ({
        kind: 'secret',
        name,
        href: `/secrets?${new URLSearchParams({ cluster: cluster.id, text: name })}`,
      }),
    );
  const searchConfigs = async (cluster: ClusterSummary): Promise<SearchResult[]> =>
    (await request(SearchConfigsDocument, { cluster: cluster.id, text })).configs.edges.map(
      ({ node: { name } }) => ({
        kind: 'config',
        name,
        href: `/secrets?${new URLSearchParams({ cluster: cluster.id, text: name })}`,
      }),
    );
  if (isLabelQuery && !hasNodes) return [];
  const searches = isLabelQuery
    ? [nodes({ labels: [{ key, value }] })]
    : [
        ...findActions(request, scope, text),
        ...(hasNodes ? [nodes({ text }), nodes({ labels: [{ key: text }] }), searchHosts()] : []),
        ...clusters.flatMap((item) => [searchServices(item), searchSecrets(item), searchConfigs(item)]),
      ];
  const outcomes = await Promise.allSettled(searches);
  const found = outcomes.flatMap((outcome) => {
    if (outcome.status === 'fulfilled') return outcome.value;
    // An unreadable cluster or a missing permission must not hide the other results.
    if (outcome.reason instanceof RequestError) return [];
    throw outcome.reason;
  });
  // Removes duplicates, because a node can match both by name and by label.
  return [...new Map(found.map((item) => [`${item.kind} ${item.href}`, item])).values()];
};
