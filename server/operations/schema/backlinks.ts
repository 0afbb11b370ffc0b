// Adds the field that links an audit record to its operation.

import { AuditRecordRef } from '../../audit/schema/record.ts';
import { builder, withPermission } from '../../graphql/builder.ts';
import { OperationRef } from './operation.ts';
import { findVisibleOperation } from './visible-operations.ts';

builder.objectField(AuditRecordRef, 'operation', (t) =>
  t.field({
    type: OperationRef,
    nullable: true,
    ...withPermission('operation:read', 'The operation that caused it. Null if none did.'),
    resolve: ({ operationId }, _, context) => findVisibleOperation(context, operationId),
  }),
);
