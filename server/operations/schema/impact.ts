// The `Impact` type: the expected effect of an operation in numbers.
import { builder } from '../../graphql/builder.ts';
import type { Impact } from '../operation.ts';

const nullableInt = { nullable: true } as const;
export const ImpactRef = builder.objectRef<Impact>('Impact').implement({
  description: 'The expected effect in numbers. Null where a number does not apply.',
  fields: (t) => ({
    managersBefore: t.exposeInt('managersBefore', nullableInt),
    managersAfter: t.exposeInt('managersAfter', nullableInt),
    reachableAfter: t.exposeInt('reachableAfter', nullableInt),
    toleratesBefore: t.exposeInt('toleratesBefore', {
      nullable: true,
      description: 'How many managers the cluster can lose now.',
    }),
    toleratesAfter: t.exposeInt('toleratesAfter', {
      nullable: true,
      description: 'How many managers the cluster can lose afterwards.',
    }),
    tasksMoving: t.exposeInt('tasksMoving', {
      nullable: true,
      description:
        'Running tasks of replicated services and jobs that move off the nodes. Tasks of global services end instead.',
    }),
    servicesWithGap: t.exposeStringList('servicesWithGap', {
      nullable: true,
      description:
        'Names of services that pause: all their running tasks are on these nodes, and a new task starts only after the old one has stopped.',
    }),
    unplaceable: t.exposeStringList('unplaceable', {
      nullable: true,
      description:
        'Names of services that do not fit on the remaining Ready and ACTIVE nodes. Checked for each service alone: constraints (`==`, `!=`) on node.id, node.hostname, node.role, node.labels, engine.labels, node.platform.os and node.platform.arch; platforms; replicas per node; CPU and memory reservations. Not checked: node.ip, plugins, generic resources, host-mode ports.',
    }),
    standaloneContainers: t.exposeInt('standaloneContainers', {
      nullable: true,
      description:
        'Running containers on the nodes’ hosts that belong to no service. They stay there. Null if a node has no agent that reports them.',
    }),
  }),
});
