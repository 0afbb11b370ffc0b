// Fields that link hosts, operations and audit records to their cluster.

import { AuditRecordRef } from '../../../audit/schema/record.ts';
import { builder, withPermission } from '../../../graphql/builder.ts';
import { HostSwarmRef } from '../../../hosts/schema/host.ts';
import { OperationRef } from '../../../operations/schema/operation.ts';
import { getMembership } from '../observe/host-membership.ts';
import { ClusterRef } from './cluster.ts';
import { MembershipEnum } from './enums.ts';
import { findVisibleCluster } from './queries.ts';

for (const ref of [OperationRef, AuditRecordRef])
  builder.objectField(ref, 'cluster', (t) =>
    t.field({
      type: ClusterRef,
      nullable: true,
      ...withPermission('cluster:read', 'The cluster. Null if there is none, or you may not see it.'),
      resolve: ({ clusterId }, _, context) => findVisibleCluster(clusterId, context),
    }),
  );
builder.objectField(HostSwarmRef, 'membership', (t) =>
  t.field({ type: MembershipEnum, resolve: ({ host }, _, { clusters }) => getMembership(host, clusters) }),
);
