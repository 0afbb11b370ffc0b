// The Task type, which mirrors Docker's task.
import { builder } from '../../../graphql/builder.ts';
import { projectionFields } from '../../../graphql/projection.ts';
import type { Task } from '../../tasks/tasks.ts';

export const TaskRef = builder.objectRef<Task>('Task').implement({
  description: 'A task of a service, as in `docker service ps`.',
  ...projectionFields({
    itself: [
      ...['id', 'serviceId', 'nodeId', 'slot', 'image', 'state', 'desiredState', 'message', 'error'],
      ...['exitCode', 'outOfMemory', 'createdAt', 'updatedAt'],
    ],
  }),
  fields: (t) => ({
    id: t.exposeID('id'),
    serviceId: t.exposeID('serviceId', { nullable: true }),
    nodeId: t.exposeID('nodeId', { nullable: true, description: 'Null while no node is assigned.' }),
    slot: t.exposeInt('slot', { nullable: true }),
    image: t.exposeString('image', { nullable: true }),
    state: t.exposeString('state', {
      description: 'The current state: RUNNING, SHUTDOWN, FAILED … Docker’s states in capitals.',
    }),
    desiredState: t.exposeString('desiredState'),
    message: t.exposeString('message', { nullable: true }),
    error: t.exposeString('error', { nullable: true }),
    exitCode: t.exposeInt('exitCode', {
      nullable: true,
      description: 'Exit code of the container. Null: it has not ended, or never started.',
    }),
    outOfMemory: t.exposeBoolean('outOfMemory', {
      description: 'The container was killed because it ran out of memory. False also if that is unknown.',
    }),
    createdAt: t.field({ type: 'DateTime', resolve: ({ createdAt }) => new Date(createdAt) }),
    updatedAt: t.field({ type: 'DateTime', resolve: ({ updatedAt }) => new Date(updatedAt) }),
  }),
});
