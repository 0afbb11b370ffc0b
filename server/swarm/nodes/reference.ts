// NodeRef: how a caller names a node. In Docker's order: full id, exact hostname, unique id prefix; then as people say it.
import { hints } from '../../../shared/hints.ts';
import type { Requester } from '../../audit/actor.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { Failure } from '../../platform/failure.ts';
import { isSameMachine, suggestName } from '../../platform/similar-names.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { findCluster, listClustersInScope } from '../clusters/find.ts';

export type Found = { cluster: Cluster; node: ObservedNode };

/** Docker's ids have 25 characters. */
const idLength = 25;

export type FindNodes = ReturnType<typeof createFindNodes>;

export const createFindNodes = ({
  clusters,
  hosts,
  scopeOf,
}: Pick<ClusterDeps, 'clusters' | 'scopeOf'> & {
  hosts: Pick<Hosts, 'find' | 'findByMember'>;
}) => {
  /** What Skep calls the machine of a node; also of one that its host has left behind. */
  const hostNameOf = ({ id, hostId }: ObservedNode): string | null =>
    (hosts.findByMember(id) ?? (hostId === null ? null : hosts.find(hostId)))?.name ?? null;
  const namesOf = (node: ObservedNode): string[] => {
    const name = hostNameOf(node);
    return name === null || name === node.hostname ? [node.hostname] : [node.hostname, name];
  };
  const describe = (node: ObservedNode): string => {
    const { id, hostname, status, role } = node;
    const host = hostNameOf(node);
    const facts = [hostname, status.state, role, host !== null && host !== hostname ? `host ${host}` : null];
    return `${id} (${[...facts, status.address].filter(Boolean).join(', ')})`;
  };

  const singular = (
    ref: string,
    clusterId: string | null,
    requester: Requester,
    { allowPrefix = true }: { allowPrefix?: boolean } = {},
  ): Found => {
    const visible = listClustersInScope(clusters, scopeOf(requester));
    const searched = clusterId === null ? visible : [findCluster(clusters, clusterId, scopeOf, requester)];
    const everywhere = searched.flatMap((cluster) =>
      [...cluster.nodes.values()].map((node) => ({ cluster, node })),
    );
    const byId = everywhere.find(({ node }) => node.id === ref);
    if (byId) return byId;
    if (searched.length !== 1 && ref.length !== idLength)
      throw new Failure('NOT_FOUND', `no node with the id ${ref}`, hints.nameCluster.api);
    const ways: ((node: ObservedNode) => boolean)[] = [
      ({ hostname }) => hostname === ref,
      // Together: a short name may be the beginning of another node's id, and then it is not clear which is meant.
      (node) => hostNameOf(node) === ref || (allowPrefix && node.id.startsWith(ref)),
      (node) => namesOf(node).some((name) => isSameMachine(name, ref)),
    ];
    for (const fits of ways) {
      const found = everywhere.filter(({ node }) => fits(node));
      const [first, second] = found;
      if (first && !second) return first;
      if (second)
        throw new Failure(
          'AMBIGUOUS_REFERENCE',
          `${ref} fits ${found.length} nodes: ${found
            .slice(0, 10)
            .map(({ node }) => describe(node))
            .join('; ')}`,
          'use the full id',
        );
    }
    const meant = suggestName(
      ref,
      everywhere.flatMap(({ node }) => namesOf(node)),
    );
    throw new Failure(
      'NOT_FOUND',
      `no node ${ref}`,
      meant === null ? hints.listNodes.api : `did you mean ${meant}?`,
    );
  };
  return {
    /** @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE (with the candidates in the caller's scope) */
    singular,
    /** All of one cluster, each once, in the order asked. @throws Failure as `one`, BAD_USER_INPUT for several clusters. */
    all: (
      refs: readonly string[],
      clusterId: string | null,
      requester: Requester,
      options?: { allowPrefix?: boolean },
    ): { cluster: Cluster; nodes: ObservedNode[] } => {
      const found = refs.map((ref) => singular(ref, clusterId, requester, options));
      const [first] = found;
      if (!first) throw new Failure('BAD_USER_INPUT', 'input.nodes is empty', 'name at least one node');
      if (found.some(({ cluster }) => cluster.id !== first.cluster.id))
        throw new Failure(
          'BAD_USER_INPUT',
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
