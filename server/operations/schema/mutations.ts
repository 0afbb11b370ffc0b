// Mutations for the audit log and for operations themselves, which belong to no other slice.

import { cancelOperationMutation } from '../cancel.ts';
import { sealAuditMutation } from '../seal-audit.ts';
import { operationMutation } from './operation-mutation.ts';

operationMutation(sealAuditMutation, {
  description:
    'Moves old audit records from the database to signed, sealed files. NOT_FOUND: there are no records that old.',
  fields: (t) => ({
    before: t.field({ type: 'DateTime', required: true, description: 'Archive records older than this.' }),
  }),
});
operationMutation(cancelOperationMutation, {
  description:
    'Cancels an open operation. Targets already begun are finished; the others are skipped. NOT_CANCELLABLE: it has ended.',
  fields: (t) => ({ id: t.id({ required: true }) }),
});
