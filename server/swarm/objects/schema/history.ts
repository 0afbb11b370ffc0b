// The Service.history field, which lists a service's audit records.

import { AuditRecordRef, readTargetAuditRecords } from '../../../audit/schema/record.ts';
import { builder, withPermission } from '../../../graphql/builder.ts';
import { ServiceRef } from '../../services/schema/swarm-service.ts';

builder.objectField(ServiceRef, 'history', (t) =>
  t.field({
    type: [AuditRecordRef],
    nullable: true,
    ...withPermission('audit:read', 'Its audit records, newest first.'),
    extensions: { cost: 200 },
    args: { first: t.arg.int({ defaultValue: 20 }) },
    resolve: ({ id }, { first }, context) => readTargetAuditRecords(context, id, first),
  }),
);
