// The undoOperation mutation, and the link from the audit records of its steps.
import { AuditRecordRef } from '../../../../audit/schema/record.ts';
import { builder } from '../../../../graphql/builder.ts';
import type { Operation } from '../../../../operations/operation.ts';
import { payloadMutation } from '../../../../operations/schema/operation-mutation.ts';
import { findParent } from '../../../../swarm/child-operations/schema/parents.ts';
import type { UndoPlan } from '../undo.ts';
import { undoOperationMutation } from '../undo.ts';

const getUndoPlan = ({ plan }: Operation): UndoPlan | null => plan as UndoPlan | null;

payloadMutation(undoOperationMutation, {
  description:
    'Restores what an operation changed: labels, availability and roles of nodes, the scale and specification of services, deployments, removed services and stacks, and unused networks. Jobs are left alone. Each change is an operation of its own and needs its own permission. Values of environment variables are restored only if the service was not changed since. An undo can be undone. Safety checks: CHANGED_SINCE, and those of the changes. Codes: NOT_FOUND, NOT_UNDOABLE.',
  fields: (t) => ({ id: t.id({ required: true }) }),
  payload: (t) => ({
    restored: t.stringList({
      description: 'What is restored, or would be in a dry run. Empty if refused.',
      resolve: ({ operation }) => getUndoPlan(operation)?.restores.map(({ text }) => text) ?? [],
    }),
    notRestored: t.stringList({
      description: 'What stays as it is, and why.',
      resolve: ({ operation }) => getUndoPlan(operation)?.left ?? [],
    }),
  }),
});

builder.objectField(AuditRecordRef, 'undoOperationId', (t) =>
  t.id({
    nullable: true,
    description: 'The undo that made this change as one of its steps. The undo has a record of its own.',
    deprecationReason:
      'Use `parentOperationId`, which also covers fleet documents, rebuilds and replacements.',
    resolve: async (row, _, context) => {
      const parent = await findParent(context, row);
      return parent?.action === 'undoOperation' ? parent.id : null;
    },
  }),
);
