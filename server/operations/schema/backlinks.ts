// Adds the field that links an audit record to its operation.

import { AuditRecordRef } from '../../audit/schema/record.ts';
import { builder, withPermission } from '../../graphql/builder.ts';
import { OperationRef } from './operation.ts';

builder.objectField(AuditRecordRef, 'operation', (t) =>
  t.field({
    type: OperationRef,
    nullable: true,
    ...withPermission('operation:read', 'The operation that caused it. Null if none did.'),
    resolve: ({ operationId }, _, { operations }) =>
      operationId === null ? null : operations.find(operationId),
  }),
);
