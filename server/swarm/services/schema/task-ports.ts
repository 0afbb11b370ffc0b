// Adds `Task.ports`: the ports that a task publishes on its node.
import { builder } from '../../../graphql/builder.ts';
import { dependsOn } from '../../../graphql/projection.ts';
import { TaskRef } from '../../nodes/schema/task.ts';
import { PortRef } from './swarm-service.ts';

builder.objectField(TaskRef, 'ports', (t) =>
  t.field({
    type: [PortRef],
    ...dependsOn('itself'),
    description: 'Ports that are published on its node, with the mode HOST, also those that Docker chose.',
    resolve: ({ ports }) => [...ports],
  }),
);
