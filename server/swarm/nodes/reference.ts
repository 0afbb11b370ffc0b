// Resolves a NodeRef, the way a caller names a node. It follows Docker's order (full id, exact hostname,
// unique id prefix), and also accepts Skep's host name and other forms of the machine's name.

import { isSameMachine } from '../../../shared/similar-names.ts';
import type { Requester } from '../../audit/actor.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { Failure, invalidInput, remedy } from '../../platform/failure.ts';
import { nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { findCluster, listClustersInScope } from '../clusters/find.ts';
import { createMissingNodeFailure } from './missing-node.ts';
import { findHostOfNode, type PastHostLookup } from './node-host.ts';

export type NodeMatch = { cluster: Cluster; node: ObservedNode };

type FindOptions = {
  /** A removal takes no id prefix, and no name that fits a second node: its repeat would remove that one. */
  isRemoval?: boolean;
  /** Whether a name needs no cluster. Only for reads, so that a change cannot reach the wrong cluster. */
  acrossClusters?: boolean;
};

/** Docker's ids have 25 characters. */
const idLength = 25;

/**
 * Drops the earlier nodes of a host if a later one matches too, and then the nodes of retired hosts if others remain.
 * Nodes of different hosts stay, because a hostname does not say which is meant.
 */
const dropEarlierNodes = (hosts: PastHostLookup, matches: readonly NodeMatch[]): readonly NodeMatch[] => {
  if (matches.length < 2) return matches;
  const ids = new Set(matches.map(({ node }) => node.id));
  const latest = matches.filter(({ node }) => {
    const host = findHostOfNode(hosts, node);
    const nodeIds = [
      host?.report?.swarm?.nodeId ?? '',
      ...(host?.memberships.map(({ nodeId }) => nodeId) ?? []),
    ];
    return (nodeIds.find((id) => ids.has(id)) ?? node.id) === node.id;
  });
  const active = latest.filter(({ node }) => !findHostOfNode(hosts, node)?.retiredAt);
  return active.length > 0 ? active : latest;
};

const listNodes = (
  clusters: readonly Cluster[],
  matches: (node: ObservedNode) => boolean = () => true,
): NodeMatch[] =>
  clusters.flatMap((cluster) =>
    [...cluster.nodes.values()].filter(matches).map((node) => ({ cluster, node })),
  );

/** Ignores case and domain. */
export const listNodeIdsByHostname = (
  hosts: PastHostLookup,
  clusters: readonly Cluster[],
  name: string,
): string[] => {
  const exact = listNodes(clusters, ({ hostname }) => hostname === name);
  const found =
    exact.length > 0 ? exact : listNodes(clusters, ({ hostname }) => isSameMachine(hostname, name));
  return dropEarlierNodes(hosts, found).map(({ node }) => node.id);
};

/** Returns the nodes with this hostname, and the node of the host with this name. An id can occur twice. */
export const listNodeIdsByName = (
  hosts: PastHostLookup & Pick<Hosts, 'findByName'>,
  clusters: readonly Cluster[],
  name: string,
): string[] => {
  const hostNodeId = hosts.findByName(name)?.membership?.nodeId ?? '';
  const ofHost = clusters.some(({ nodes }) => nodes.has(hostNodeId)) ? [hostNodeId] : [];
  return [...listNodeIdsByHostname(hosts, clusters, name), ...ofHost];
};

export type FindNodes = ReturnType<typeof createFindNodes>;

export const createFindNodes = ({
  clusters,
  hosts,
  scopeOf,
}: Pick<ClusterDeps, 'clusters' | 'scopeOf'> & {
  hosts: PastHostLookup & Pick<Hosts, 'list'>;
}) => {
  /** Returns the name of the node's host in Skep, even if the host is no longer that node. */
  const getHostName = (node: ObservedNode): string | null => findHostOfNode(hosts, node)?.name ?? null;
  const getNames = (node: ObservedNode): string[] => {
    const name = getHostName(node);
    return name === null || name === node.hostname ? [node.hostname] : [node.hostname, name];
  };
  const describe = (node: ObservedNode): string => {
    const { id, hostname, status, role } = node;
    const host = getHostName(node);
    const facts = [hostname, status.state, role, host !== null && host !== hostname ? `host ${host}` : null];
    return `${id} (${[...facts, status.address].filter(Boolean).join(', ')})`;
  };

  /** The name of a host means its current node, also if only an earlier one has it as its hostname. */
  const findCurrentNode = (
    node: ObservedNode,
    ref: string,
    candidates: readonly NodeMatch[],
  ): NodeMatch | undefined => {
    const host = findHostOfNode(hosts, node);
    const currentId = host?.name === ref ? host.membership?.nodeId : undefined;
    return node.status.state === 'DOWN' ? candidates.find((match) => match.node.id === currentId) : undefined;
  };

  const suggestRemovalById = (matches: readonly NodeMatch[]) => {
    const latest = dropEarlierNodes(hosts, matches);
    const old = matches.find((match) => match.node.status.state === 'DOWN' && !latest.includes(match));
    if (old?.node.role !== 'WORKER') return 'use the full id';
    return remedy(
      `use the full id; the old node is ${old.node.id}`,
      nextStep('Use the full id. To remove the old node, which is Down', skep.removeNodes([old.node.id])),
    );
  };

  const findOne = (
    ref: string,
    clusterId: string | null,
    requester: Requester,
    { isRemoval = false, acrossClusters = false }: FindOptions = {},
  ): NodeMatch => {
    const visible = listClustersInScope(clusters, scopeOf(requester));
    const searched = clusterId === null ? visible : [findCluster(clusters, clusterId, scopeOf, requester)];
    for (const cluster of searched) {
      const node = cluster.nodes.get(ref);
      if (node) return { cluster, node };
    }
    // A dissolved cluster stays listed, as after a rebuild, but has no node that a change could reach.
    const activeCount = searched.filter(({ dissolvedAt }) => dissolvedAt === null).length;
    const isOnlyCluster = searched.length === 1 || activeCount === 1;
    if (!isOnlyCluster && !acrossClusters && ref.length !== idLength)
      throw new Failure(
        'NOT_FOUND',
        `no node with the id ${ref}`,
        remedy(
          'name the cluster, or use the full id',
          nextStep('Choose one with --cluster NAME, or use the full id'),
        ),
      );
    const candidates = listNodes(searched);
    const fitsName = (node: ObservedNode): boolean => getNames(node).some((name) => isSameMachine(name, ref));
    const matchers: ((node: ObservedNode) => boolean)[] = [
      ({ hostname }) => hostname === ref,
      // These are tested together, because a short name may also be a prefix of another node's id, which is
      // ambiguous.
      (node) => getHostName(node) === ref || node.id.startsWith(ref),
      fitsName,
    ];
    for (const matches of isRemoval ? [fitsName] : matchers) {
      const all = candidates.filter(({ node }) => matches(node));
      const isPrefix = all.some(({ node }) => node.id.startsWith(ref) && !getNames(node).includes(ref));
      const found = isRemoval || isPrefix ? all : dropEarlierNodes(hosts, all);
      const [first, second] = found;
      if (first && !second) return findCurrentNode(first.node, ref, candidates) ?? first;
      if (second)
        throw new Failure(
          'AMBIGUOUS_REFERENCE',
          `${ref} fits ${found.length} nodes: ${found
            .slice(0, 10)
            .map(({ cluster, node }) => `${describe(node)}${activeCount > 1 ? ` in ${cluster.name}` : ''}`)
            .join('; ')}`,
          activeCount > 1
            ? 'name the cluster, or use the full id'
            : isRemoval
              ? suggestRemovalById(found)
              : 'use the full id',
        );
    }
    throw createMissingNodeFailure(hosts.list(), {
      ref,
      clusterIds: searched.map(({ id }) => id),
      nodeNames: candidates.flatMap(({ node }) => getNames(node)),
      isRemoval,
      seesAllHosts: scopeOf(requester) === null,
    });
  };
  return {
    /** @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE (with the candidates in the caller's scope) */
    one: findOne,
    /**
     * Resolves nodes of a single cluster, without duplicates and in the requested order.
     * @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE, or BAD_USER_INPUT if they are in several clusters.
     */
    all: (
      refs: readonly string[],
      clusterId: string | null,
      requester: Requester,
      options?: FindOptions,
    ): { cluster: Cluster; nodes: ObservedNode[] } => {
      const found = refs.map((ref) => findOne(ref, clusterId, requester, options));
      const [first] = found;
      if (!first) throw invalidInput('input.nodes', 'input.nodes is empty', 'name at least one node');
      if (found.some(({ cluster }) => cluster.id !== first.cluster.id))
        throw invalidInput(
          'input.nodes',
          'input.nodes has nodes of several clusters',
          'use one request per cluster',
        );
      return {
        cluster: first.cluster,
        nodes: [...new Map(found.map(({ node }) => [node.id, node])).values()],
      };
    },
  };
};
