// cancelOperation: lets an open operation end early, itself an operation on record.
import * as z from 'zod';
import { isFinal } from '../../shared/operation-states.ts';
import { Failure } from '../platform/failure.ts';
import { type Authorize, defineAction } from './action.ts';
import type { Operations } from './operations.ts';

const permission = 'operation:cancel';

/** @param operations late, because they are created with their actions. */
export const cancelOperationAction = (operations: () => Operations, authorise: Authorize) =>
  defineAction({
    name: 'cancelOperation',
    permission,
    ownData: true,
    input: z.object({ id: z.string().min(1) }),
    named: ({ id }) => [{ kind: 'OPERATION', name: id }],
    resolve: async ({ id }, { actor }) => {
      const operation = await operations().find(id);
      if (!operation || !authorise(actor, permission, operation.clusterId))
        throw new Failure('NOT_FOUND', `no operation ${id}`, 'list operations');
      const { clusterId, action } = operation;
      return { clusterId, plan: { id }, targets: [{ kind: 'OPERATION', id, name: action }] };
    },
    validate: async ({ id }) => {
      const operation = await operations().find(id);
      if (operation && isFinal(operation.state))
        throw new Failure('NOT_CANCELLABLE', `operation ${id} has already ended: ${operation.state}`);
    },
    execute: (run, { id }) => run.each(async () => void (await operations().cancel(id))),
  });
