// Adds `Stack.rolledBackUpdates`: the failed service updates that Swarm rolled back automatically, including
// those that were started with the Docker CLI.
import { builder } from '../../../../graphql/builder.ts';
import type { Context } from '../../../../graphql/context.ts';
import { getUpdateState, hasFailed } from '../../../../swarm/services/rollout/rollout-status.ts';
import type { CachedService } from '../../../../swarm/services/state.ts';
import { StackRef } from '../../stacks/schema/stack.ts';

type RolledBackUpdate = { service: CachedService; stack: string; at: Date };

/** Both kinds of rollback end in the same state, but only a requested one keeps a previous spec. */
const findRollbackTime = (service: CachedService): Date | null =>
  getUpdateState(service) === 'rollback_completed' && !service.canRollBack
    ? (service.updateStatus?.completedAt ?? service.updatedAt)
    : null;

/** Skep does not write a service that is unchanged, so Docker keeps its state after a later deployment. */
const hasLaterChange = async ({ db }: Context, { service, stack, at }: RolledBackUpdate): Promise<boolean> =>
  (await db.read.operation.findFirst({
    where: {
      stack,
      clusterId: service.clusterId,
      action: { in: ['deployStack', 'rollbackStack'] },
      state: 'SUCCEEDED',
      startedAt: { gt: at },
    },
    select: { id: true },
  })) !== null;

const RolledBackUpdateRef = builder.objectRef<RolledBackUpdate>('RolledBackUpdate').implement({
  description: 'An update of a service that failed, and that Swarm has rolled back by itself.',
  fields: (t) => ({
    serviceName: t.string({ resolve: ({ service }) => service.name }),
    at: t.expose('at', { type: 'DateTime', description: 'When the rollback was complete.' }),
    cause: t.string({
      nullable: true,
      description: 'Why the new task failed. Null if Docker no longer lists it.',
      resolve: async ({ service, stack, at }, _, { state, explainTask }) => {
        const { clusterId, id } = service;
        const failed = state
          .tasks(clusterId, id)
          .find(
            (task) =>
              hasFailed(task) &&
              Date.parse(task.createdAt) >= (service.updateStatus?.startedAt?.getTime() ?? 0) &&
              Date.parse(task.createdAt) <= at.getTime(),
          );
        return failed && (await explainTask.explain(clusterId, failed, [stack]))?.text;
      },
    }),
  }),
});

builder.objectField(StackRef, 'rolledBackUpdates', (t) =>
  t.field({
    type: [RolledBackUpdateRef],
    description:
      'The updates that Swarm has rolled back, also those made with docker. Each is listed until its service is updated again, or Skep deploys or rolls back the stack.',
    resolve: async ({ name: stack, services }, _, context) => {
      const updates: RolledBackUpdate[] = [];
      for (const service of services) {
        const at = findRollbackTime(service);
        if (at && !(await hasLaterChange(context, { service, stack, at })))
          updates.push({ service, stack, at });
      }
      return updates;
    },
  }),
);
