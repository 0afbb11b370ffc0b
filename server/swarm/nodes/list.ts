// Filters and sorts nodes, for both queries and events, and caches the sorted lists.
import { LRUCache } from 'lru-cache';
import { type Order, sortedBy } from '../../platform/order.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { NodeHealth } from '../clusters/health/node-health.ts';
import type { Availability, NodeRole, NodeState, Reachability } from '../clusters/observe/observation.ts';
import { type NodeView, toNodeView } from './node.ts';

export type NodeFilter = {
  clusters?: readonly string[] | null;
  ids?: readonly string[] | null;
  /** A case-insensitive substring of the hostname, id or address. */
  text?: string | null;
  role?: readonly NodeRole[] | null;
  availability?: readonly Availability[] | null;
  state?: readonly NodeState[] | null;
  health?: readonly NodeHealth['state'][] | null;
  reachability?: readonly Reachability[] | null;
  /** All labels must be present. A null value matches any value. */
  labels?: readonly { key: string; value?: string | null }[] | null;
};

/** The fields that a filter uses, available on both an observed node and a node in an event. */
export type FilterableNode = Omit<NodeView, 'tlsInfo'>;

const isAllowed = <T>(allowed: readonly T[] | null | undefined, value: T): boolean =>
  allowed == null || allowed.includes(value);

export const matchesNodeFilter = (filter: NodeFilter | null | undefined, node: FilterableNode): boolean => {
  if (!filter) return true;
  const text = filter.text?.toLowerCase();
  return (
    isAllowed(filter.clusters, node.clusterId) &&
    isAllowed(filter.ids, node.id) &&
    (text === undefined ||
      [node.id, node.hostname, node.status.address].some((part) => part.toLowerCase().includes(text))) &&
    isAllowed(filter.role, node.role) &&
    isAllowed(filter.availability, node.availability) &&
    isAllowed(filter.state, node.status.state) &&
    isAllowed(filter.health, node.health?.state ?? 'UNKNOWN') &&
    (filter.reachability == null ||
      (node.managerStatus !== null && filter.reachability.includes(node.managerStatus.reachability))) &&
    (filter.labels ?? []).every(
      ({ key, value }) => Object.hasOwn(node.labels, key) && (value == null || node.labels[key] === value),
    )
  );
};

export const nodeOrderFields = {
  HOSTNAME: (node: NodeView) => node.hostname,
  ID: (node: NodeView) => node.id,
  ROLE: (node: NodeView) => node.role,
  STATE: (node: NodeView) => node.status.state,
  AVAILABILITY: (node: NodeView) => node.availability,
  // Keys are compared as text, so 29.10 follows 29.9 only if their numbers have the same length.
  ENGINE_VERSION: (node: NodeView) => node.engineVersion.replace(/\d+/g, (digits) => digits.padStart(4, '0')),
  JOINED_AT: (node: NodeView) => node.joinedAt,
} as const;
export type NodeOrderField = keyof typeof nodeOrderFields;

/** One list is cached per combination of sort order and set of clusters. */
const maxCachedLists = 50;

export type SortedNodes = (
  clusters: readonly Cluster[],
  order: { field: NodeOrderField; descending: boolean },
) => { nodes: readonly NodeView[]; order: Order<NodeView> };

/**
 * Returns the sorted nodes of some clusters, cached until one of the nodes changes. Unchanged nodes then keep
 * their order, and the others are sorted in between them.
 */
export const createSortedNodes = (): SortedNodes => {
  const lists = new LRUCache<string, { sources: readonly Cluster['nodes'][]; nodes: readonly NodeView[] }>({
    max: maxCachedLists,
  });
  return (clusters, { field, descending }) => {
    const order = { getKey: nodeOrderFields[field], descending };
    const sources = clusters.map(({ nodes }) => nodes);
    const key = [field, descending, ...clusters.map(({ id }) => id)].join();
    const cached = lists.get(key);
    if (cached && sources.every((nodes, index) => nodes === cached.sources[index]))
      return { nodes: cached.nodes, order };
    const current = new Set(
      clusters.flatMap((cluster) => Array.from(cluster.nodes.values(), (node) => toNodeView(cluster, node))),
    );
    // Unchanged nodes go first, in their previous order, because sorting mostly ordered input is fast.
    const unchanged = (cached?.nodes ?? []).filter((node) => current.delete(node));
    const nodes = sortedBy([...unchanged, ...current], order);
    lists.set(key, { sources, nodes });
    return { nodes, order };
  };
};
