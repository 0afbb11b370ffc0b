// The undoOperation mutation, and the link from the audit records of its steps.
import { AuditRecordRef } from '../../../audit/schema/record.ts';
import { builder } from '../../../graphql/builder.ts';
import type { Operation } from '../../../operations/operation.ts';
import { payloadMutation } from '../../../operations/schema/operation-mutation.ts';
import type { UndoPlan } from '../undo.ts';
import { undoOperationMutation } from '../undo.ts';

const getUndoPlan = ({ plan }: Operation): UndoPlan | null => plan as UndoPlan | null;

payloadMutation(undoOperationMutation, {
  description:
    'Restores what an operation changed: labels, availability and roles of nodes, the scale and specification of services, deployments, removed services and stacks, and unused networks. Jobs are left alone. Each change is an operation of its own and needs its own permission. Values of environment variables are restored only if the service was not changed since. An undo can be undone. Guards: CHANGED_SINCE, and those of the changes. Codes: NOT_FOUND, NOT_UNDOABLE.',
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
    resolve: async ({ operationId, reason }, _, { operations }) => {
      // Callers can imitate a step's reason and key, so only the plan of the undo is trusted.
      if (operationId === null || !reason?.startsWith('undo ')) return null;
      const [parentId] = (await operations.find(operationId))?.idempotencyKey?.split(':') ?? [];
      const parent = parentId ? await operations.find(parentId) : null;
      if (parent?.action !== 'undoOperation') return null;
      const steps = Object.values(getUndoPlan(parent)?.begun ?? {});
      return steps.some(({ id }) => id === operationId) ? parent.id : null;
    },
  }),
);
