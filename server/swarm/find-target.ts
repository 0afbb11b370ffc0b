// Finds what a request names that was refused before its targets were resolved.

import { wholeCluster } from '../../shared/grants.ts';
import type { Actor } from '../audit/actor.ts';
import { isHostInScope } from '../hosts/actions.ts';
import type { Hosts } from '../hosts/registry.ts';
import type { OperationPrincipals } from '../operations/operation-access.ts';
import type { FindTarget, FoundTarget } from '../operations/refused-targets.ts';
import type { Database } from '../platform/database/database.ts';
import { looksLikeId } from '../platform/ids.ts';
import type { Cluster } from './clusters/cluster.ts';
import type { Clusters } from './clusters/registry.ts';
import { listNodeIdsByName } from './nodes/reference.ts';
import { getSnapshotStack, isObjectKind, type ObjectSnapshot } from './objects/object.ts';

type Deps = { db: Database; clusters: Clusters; hosts: Hosts; principals: OperationPrincipals };

export const createFindTarget = ({ db, clusters, hosts, principals }: Deps): FindTarget => {
  const findNode = (searched: readonly Cluster[], reference: string): FoundTarget | undefined => {
    const isId = searched.some(({ nodes }) => nodes.has(reference));
    const [id = '', other] = isId ? [reference] : new Set(listNodeIdsByName(hosts, searched, reference));
    const cluster = other === undefined ? clusters.findByNode(id) : null;
    const node = cluster?.nodes.get(id);
    return cluster && node ? { id, name: node.hostname, clusterId: cluster.id } : undefined;
  };

  const findObject = async (actor: Actor, kind: string, id: string): Promise<FoundTarget | undefined> => {
    const clusterIds = clusters.list().map((cluster) => cluster.id);
    const row = await db.read.swarmObject.findFirst({ where: { clusterId: { in: clusterIds }, kind, id } });
    if (!row) return undefined;
    const object: ObjectSnapshot = JSON.parse(row.seenJson);
    const place = { cluster: row.clusterId, stack: getSnapshotStack(object) };
    return principals.authorize(actor, 'cluster:read', place) ? { name: object.name } : undefined;
  };

  return async ({ actor, cluster, includesHiddenMachines }, { kind, name: reference }) => {
    if (kind === 'HOST') {
      const host = hosts.find(reference) ?? hosts.findByName(reference);
      const scope = includesHiddenMachines ? null : principals.getClusterScope(actor, 'host:read', false);
      return host && isHostInScope(host, scope) ? { id: host.id, name: host.name } : undefined;
    }
    if (isObjectKind(kind)) return looksLikeId(reference) ? findObject(actor, kind, reference) : undefined;
    const isVisible = ({ id }: Cluster): boolean =>
      principals.authorize(actor, 'cluster:read', wholeCluster(id));
    if (kind === 'NODE') {
      const named = clusters
        .list()
        .filter(({ id, name }) => cluster === null || [id, name].includes(cluster));
      return (
        findNode(named.filter(isVisible), reference) ??
        (includesHiddenMachines ? findNode(named, reference) : undefined)
      );
    }
    const found = kind === 'CLUSTER' ? clusters.find(reference) : null;
    return found && isVisible(found) ? { name: found.name } : undefined;
  };
};
