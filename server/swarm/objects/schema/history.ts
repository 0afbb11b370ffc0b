// The Service.history field, which lists a service's audit records.

import { AuditRecordRef, readTargetAuditRecords } from '../../../audit/schema/record.ts';
import { seesAllRecords } from '../../../audit/schema/visible-records.ts';
import { builder, withPermission } from '../../../graphql/builder.ts';
import { getServicePlace } from '../../clusters/object-rules/stack-scope.ts';
import { ServiceRef } from '../../services/schema/swarm-service.ts';

builder.objectField(ServiceRef, 'history', (t) =>
  t.field({
    type: [AuditRecordRef],
    nullable: true,
    ...withPermission(
      'audit:read',
      'Its audit records, newest first. If you see only some stacks, those from its time in its stack.',
    ),
    extensions: { cost: 200 },
    args: { first: t.arg.int({ defaultValue: 20 }) },
    resolve: (service, { first }, context) => {
      if (seesAllRecords(context, service.clusterId))
        return readTargetAuditRecords(context, service.id, first);
      const place = getServicePlace(service.clusterId, service);
      return place.stack !== null &&
        context.principals.authorize(context.requester.actor, 'audit:read', place)
        ? readTargetAuditRecords(context, service.id, first, place.stack)
        : [];
    },
  }),
);
