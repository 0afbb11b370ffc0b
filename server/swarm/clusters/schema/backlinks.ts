// Fields that lead from hosts, operations and records to their cluster.

import { AuditRecordRef } from '../../../audit/schema/record.ts';
import { builder, guarded } from '../../../graphql/builder.ts';
import { HostSwarmRef } from '../../../hosts/schema/host.ts';
import { OperationRef } from '../../../operations/schema/operation.ts';
import { membershipOf } from '../observe/host-membership.ts';
import { ClusterRef } from './cluster.ts';
import { MembershipEnum } from './enums.ts';
import { visible } from './queries.ts';

for (const ref of [OperationRef, AuditRecordRef])
  builder.objectField(ref, 'cluster', (t) =>
    t.field({
      type: ClusterRef,
      nullable: true,
      ...guarded('cluster:read', 'The cluster. Null if there is none, or you may not see it.'),
      resolve: ({ clusterId }, _, context) => visible(clusterId, context),
    }),
  );
builder.objectField(HostSwarmRef, 'membership', (t) =>
  t.field({ type: MembershipEnum, resolve: ({ host }, _, { clusters }) => membershipOf(host, clusters) }),
);
