// Finds the name for an id in a request that was refused before its targets were resolved.

import { wholeCluster } from '../../shared/grants.ts';
import { isHostInScope } from '../hosts/actions.ts';
import type { Hosts } from '../hosts/registry.ts';
import type { OperationPrincipals } from '../operations/operation-access.ts';
import type { FindTargetName } from '../operations/refused-targets.ts';
import type { Database } from '../platform/database/database.ts';
import { looksLikeId } from '../platform/ids.ts';
import type { Clusters } from './clusters/registry.ts';
import { getSnapshotStack, isObjectKind, type ObjectSnapshot } from './objects/object.ts';

type Deps = { db: Database; clusters: Clusters; hosts: Hosts; principals: OperationPrincipals };

export const createFindTargetName =
  ({ db, clusters, hosts, principals }: Deps): FindTargetName =>
  async (actor, kind, id) => {
    if (kind === 'HOST') {
      const host = hosts.find(id);
      return host && isHostInScope(host, principals.getClusterScope(actor, 'host:read', false))
        ? host.name
        : undefined;
    }
    if (isObjectKind(kind) && looksLikeId(id)) {
      const clusterIds = clusters.list().map((cluster) => cluster.id);
      const row = await db.read.swarmObject.findFirst({ where: { clusterId: { in: clusterIds }, kind, id } });
      if (!row) return undefined;
      const object: ObjectSnapshot = JSON.parse(row.seenJson);
      const place = { cluster: row.clusterId, stack: getSnapshotStack(object) };
      return principals.authorize(actor, 'cluster:read', place) ? object.name : undefined;
    }
    const cluster = clusters.list().find((item) => (kind === 'NODE' ? item.nodes.has(id) : item.id === id));
    if (!cluster || !principals.authorize(actor, 'cluster:read', wholeCluster(cluster.id))) return undefined;
    return kind === 'CLUSTER' ? cluster.name : cluster.nodes.get(id)?.hostname;
  };
