// The `operations` and `operation` queries.

import type { Operation as Row } from '../../../prisma/generated/client.ts';
import { finalStates, openStates } from '../../../shared/operation-states.ts';
import { builder, keysetArgs, withPermission } from '../../graphql/builder.ts';
import { paginateByKeyset } from '../../graphql/pagination.ts';
import { fromOperationRow, type Operation } from '../operation.ts';
import { OperationFilter, resolveOperationFilter } from './filter.ts';
import { OperationRef } from './operation.ts';
import { findVisibleOperation, isOperationVisible, whereOperationVisible } from './visible-operations.ts';

const OperationConnection = builder.connectionObject({ type: OperationRef, name: 'OperationConnection' });
const isId = (value: unknown): value is string => typeof value === 'string' && value.length <= 64;

builder.queryFields((t) => ({
  operations: t.field({
    type: OperationConnection,
    ...withPermission(
      'operation:read',
      'Operations, newest first. `first` or `last`: 0 to 100, default 50. There is no total count.',
    ),
    args: {
      filter: t.arg({ type: OperationFilter }),
      ...keysetArgs(t.arg),
    },
    resolve: async (_, { filter: named, ...page }, context) => {
      const { db } = context;
      const filter = await resolveOperationFilter(context, named);
      const isVisible = await whereOperationVisible(context);
      const states = filter?.open == null ? null : filter.open ? [...openStates] : [...finalStates];
      return paginateByKeyset(
        page,
        100,
        ({ id }: Operation) => id,
        isId,
        async ({ above, below, order, take }) =>
          (
            await db.read.operation.findMany({
              where: {
                AND: [
                  {
                    id: {
                      ...(above === null ? {} : { gt: above }),
                      ...(below === null ? {} : { lt: below }),
                    },
                  },
                  isVisible,
                  filter?.stack == null ? {} : { stack: filter.stack },
                  filter?.cluster == null ? {} : { clusterId: filter.cluster },
                  filter?.actor == null ? {} : { actorId: filter.actor },
                  filter?.action == null ? {} : { action: filter.action },
                  filter?.actions == null ? {} : { action: { in: filter.actions } },
                  filter?.state == null ? {} : { state: { in: filter.state } },
                  states === null ? {} : { state: { in: states } },
                ],
              },
              orderBy: { id: order },
              take,
            })
          ).map((row: Row) => fromOperationRow(row)),
      );
    },
  }),
  operation: t.field({
    type: OperationRef,
    nullable: true,
    ...withPermission('operation:read', 'One operation. Null if it does not exist or you may not see it.'),
    args: { id: t.arg.id({ required: true }) },
    resolve: (_, { id }, context) => findVisibleOperation(context, id),
  }),
  operationByKey: t.field({
    type: OperationRef,
    nullable: true,
    ...withPermission(
      'operation:read',
      'Your latest operation with this idempotency key, without sending its input again. Null if there is none.',
    ),
    args: {
      action: t.arg.string({ required: true, description: 'The name of the mutation.' }),
      idempotencyKey: t.arg.string({ required: true }),
    },
    resolve: async (_, { action, idempotencyKey }, context) => {
      const operation = await context.operations.findByKey(
        context.requester.actor.id,
        action,
        idempotencyKey,
      );
      return operation && isOperationVisible(context, operation) ? operation : null;
    },
  }),
}));
