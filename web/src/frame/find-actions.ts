// Finds the actions that match a search such as `drain w-12`, `roll back web` or `shell web`.

import type { Permission } from '../../../shared/permissions.ts';
import {
  SearchHostsDocument,
  SearchNodesDocument,
  SearchServicesDocument,
} from '../../generated/documents.ts';
import type { RequestFn } from '../live/transport.ts';
import { getDiskUsageHref } from '../nodes/machine.ts';
import { nodeActions } from '../nodes/node-actions.ts';
import { dataActions, serviceActions } from '../services/service-actions.ts';
import { type PlaceFilter, wholeCluster } from '../session/grants.ts';
import type { StateName } from '../ui/state.tsx';
import type { ClusterSummary } from './situation.tsx';

export type SearchResult = {
  kind: string;
  name: string;
  /** Additional detail, such as an address. */
  note?: string;
  /** Further words by which the search finds a local result. */
  keywords?: string | undefined;
  state?: StateName;
  href: string;
  /** The result is offered only to users who have it. */
  permission?: Permission;
  /** Where the permission is needed. By default, in any whole cluster. */
  place?: PlaceFilter;
};

/** `hasNodes` is false for a viewer who has only stacks. */
export type SearchScope = { clusters: readonly ClusterSummary[]; hasNodes: boolean };

/** Parses text such as `roll back web` into the matching actions and their subject. */
const parseActionQuery = <Name extends string>(
  actions: Readonly<Record<Name, { title: string }>>,
  text: string,
): { name: Name; title: string; subject: string }[] => {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  return (Object.keys(actions) as Name[]).flatMap((name) => {
    const { title } = actions[name];
    const verb = title.toLowerCase().split(' ');
    const subject = words.slice(verb.length).join(' ');
    // The last word of the verb may be incomplete.
    const isMatch = verb.every((word, index) =>
      index === verb.length - 1 ? word.startsWith(words[index] ?? ' ') : word === words[index],
    );
    // A whole verb alone offers all subjects.
    return isMatch && (subject || words.join(' ') === verb.join(' ')) ? [{ name, title, subject }] : [];
  });
};

/** For `drain w-12`, links to the node's page with the action's dialog open. */
const findNodeActions = async (request: RequestFn, text: string): Promise<SearchResult[]> => {
  const actions = parseActionQuery(nodeActions, text.replace(/^retire\b/i, 'decommission'));
  const [first] = actions;
  if (!first) return [];
  const { nodes } = await request(SearchNodesDocument, { text: first.subject || null });
  return nodes.edges.flatMap(({ node: { id, hostname } }) =>
    actions.map(({ name, title }) => ({
      kind: 'action',
      name: `${title} ${hostname}`,
      href: `/nodes/${id}?do=${name}`,
      permission: nodeActions[name].permission,
    })),
  );
};

/** For `disk w-12` or `prune`, links to the disk usage of hosts. */
const findDiskActions = async (request: RequestFn, text: string): Promise<SearchResult[]> => {
  const match = /^(?:disk|df|prune|images?)(?: (.*))?$/i.exec(text);
  if (!match) return [];
  const { hosts } = await request(SearchHostsDocument, { text: match[1] ?? null });
  return hosts.edges.map(({ node: { id, name } }) => ({
    kind: 'action',
    name: `Disk usage and prune on ${name}`,
    href: getDiskUsageHref(id),
  }));
};

export const getServiceHref = (cluster: string, name: string): string =>
  `/services/${cluster}/${encodeURIComponent(name)}`;

/** For `scale web`, links to the service's page with the action's dialog open. */
const findServiceActions = async (
  request: RequestFn,
  { id: cluster }: ClusterSummary,
  text: string,
): Promise<SearchResult[]> => {
  const actions = parseActionQuery({ ...serviceActions, ...dataActions }, text);
  const [first] = actions;
  if (!first) return [];
  const { services } = await request(SearchServicesDocument, { cluster, name: first.subject || null });
  return (services?.edges ?? []).flatMap(({ node }) =>
    actions.map(({ name, title }) => ({
      kind: 'action',
      name: `${title} ${node.name}`,
      href: `${getServiceHref(cluster, node.name)}?do=${name}`,
      ...(name === 'move'
        ? ({ permission: 'volume:move', place: wholeCluster(cluster) } as const)
        : ({ permission: 'service:write', place: { cluster, stack: node.stack } } as const)),
    })),
  );
};

/** For `shell web`, links to a shell in one of the service's tasks. */
const findShellActions = async (
  request: RequestFn,
  clusters: readonly ClusterSummary[],
  text: string,
): Promise<SearchResult[]> => {
  const match = /^(?:open )?(?:a )?shell(?: in)?(?: (.*))?$/i.exec(text);
  if (!match) return [];
  const searches = clusters.map(async ({ id, name: cluster }) => {
    const { services } = await request(SearchServicesDocument, { cluster: id, name: match[1] ?? null });
    return (services?.edges ?? []).map(({ node }) => ({
      kind: 'action',
      name: `Open a shell in ${node.name}`,
      ...(clusters.length > 1 && { note: cluster }),
      href: `/services/${id}/${encodeURIComponent(node.name)}/shell`,
      permission: 'task:exec' as const,
      place: { cluster: id, stack: node.stack },
    }));
  });
  return (await Promise.all(searches)).flat();
};

/** Returns separate promises, because one query may be refused while the others succeed. */
export const findActions = (
  request: RequestFn,
  { clusters, hasNodes }: SearchScope,
  text: string,
): Promise<SearchResult[]>[] => [
  ...(hasNodes ? [findNodeActions(request, text), findDiskActions(request, text)] : []),
  ...clusters.map((cluster) => findServiceActions(request, cluster, text)),
  findShellActions(request, clusters, text),
];
