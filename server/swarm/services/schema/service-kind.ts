// Adds `Service.classification` and `Service.runStatus`.

import { kindLabel } from '../../../../shared/kind-settings.ts';
import { builder } from '../../../graphql/builder.ts';
import { dependsOn, projectionFields } from '../../../graphql/projection.ts';
import { getRunStatus, type RunStatus } from '../kinds/run-status.ts';
import { type Classification, getServiceKind } from '../kinds/service-kind.ts';
import { ServiceRef } from './swarm-service.ts';

const ServiceKindEnum = builder.enumType('ServiceKind', {
  description: 'How a service is meant to run.',
  values: {
    SERVER: { value: 'server', description: 'Runs until it is stopped.' },
    PERIODIC: {
      value: 'periodic',
      description: 'Exits with code 0, and runs again after its restart delay.',
    },
    ONCE: { value: 'once', description: 'Runs to its end, like a job, a migration or a scheduled backup.' },
  } as const,
});

const ClassificationRef = builder.objectRef<Classification>('ServiceClassification').implement({
  description: `The kind of a service, from its spec and task history. The service label \`${kindLabel}\` overrides it.`,
  ...projectionFields({ itself: ['kind', 'isCertain', 'reason'] }),
  fields: (t) => ({
    kind: t.expose('kind', { type: ServiceKindEnum }),
    isCertain: t.exposeBoolean('isCertain', { description: 'False if the signs also fit another kind.' }),
    reason: t.exposeString('reason', { description: 'A clause, such as `it publishes ports`.' }),
  }),
});

const RunStateEnum = builder.enumType('ServiceRunState', {
  description: 'What a periodic or one-time service is doing.',
  values: {
    RUNNING: { description: 'A task runs, or is about to start.' },
    WAITING: { description: 'The next run waits out the restart delay.' },
    COMPLETED: { description: 'The last run succeeded, and no other is scheduled.' },
    FAILED: { description: 'The last run failed, or was stopped.' },
    IDLE: { description: 'It has no tasks, as before a scheduler starts it.' },
  } as const,
});

const RunStatusRef = builder.objectRef<RunStatus>('ServiceRunStatus').implement({
  description: 'The runs of a periodic or one-time service.',
  ...projectionFields({ itself: ['state', 'nextRunAt'] }),
  fields: (t) => ({
    state: t.expose('state', { type: RunStateEnum }),
    nextRunAt: t.expose('nextRunAt', {
      type: 'DateTime',
      nullable: true,
      description: 'When the restart delay ends. Null if no task waits for that.',
    }),
  }),
});

builder.objectFields(ServiceRef, (t) => ({
  classification: t.field({
    type: ClassificationRef,
    ...dependsOn('now'),
    resolve: (service, _, { state }) =>
      getServiceKind({ service, tasks: (service.staleState ?? state).tasks(service.clusterId, service.id) }),
  }),
  runStatus: t.field({
    type: RunStatusRef,
    nullable: true,
    description: 'Null for a server, for a job (see `completedTasks`), and until the tasks have been read.',
    ...dependsOn('now'),
    resolve: (service, _, { clusters, state }) => {
      const { clusterId, id, staleState } = service;
      const known = staleState ?? state;
      const tasks = known.tasks(clusterId, id);
      const isKnown = tasks.length > 0 || service.desiredTasks === 0;
      return isKnown ? getRunStatus(service, tasks, clusters.find(clusterId)?.nodes) : null;
    },
  }),
}));
