// Adds `Service.unpinnedData`, from which a client pins all services that need a pin.
import { builder } from '../../../graphql/builder.ts';
import { NextStepRef, withPlace } from '../../../graphql/next-step.ts';
import { getStackName } from '../../clusters/object-rules/stack-scope.ts';
import {
  findUnpinnedData,
  mayNeedPin,
  noteAnonymousData,
  pinSkipReasons,
  type UnpinnedService,
} from '../data/pins/unpinned.ts';
import { ServiceRef } from './swarm-service.ts';

const PinSkipReasonEnum = builder.enumType('PinSkipReason', {
  description: 'Why `skep service pin --all` skips a service.',
  values: pinSkipReasons,
});

const UnpinnedDataRef = builder.objectRef<UnpinnedService>('UnpinnedData').implement({
  description: 'Whether a service with local data and no pin should get a pin.',
  fields: (t) => ({
    skipReason: t.expose('skipReason', {
      type: PinSkipReasonEnum,
      nullable: true,
      description:
        'Null if `pinService` without `hosts` keeps the service with its data, and restarts nothing.',
    }),
    isAtRisk: t.exposeBoolean('isAtRisk', {
      description: 'Docker could start the service without data that it needs.',
    }),
    message: t.exposeString('message'),
    mounts: t.stringList({
      description: 'The sources of the mounts with data that the service could start without.',
      resolve: ({ places, skipReason }) =>
        skipReason === 'TIED_TO_NODE' ? [] : [...new Set(places.map(({ mount }) => mount))],
    }),
    note: t.string({
      nullable: true,
      description: 'A risk that remains with a pin: data in an anonymous volume.',
      resolve: ({ note }) => note,
    }),
    nextSteps: t.field({
      type: [NextStepRef],
      resolve: ({ service, nextSteps }) =>
        nextSteps.map((step) =>
          withPlace(step, { cluster: service.clusterId, stack: getStackName(service) }),
        ),
    }),
  }),
});

builder.objectField(ServiceRef, 'unpinnedData', (t) =>
  t.field({
    type: UnpinnedDataRef,
    nullable: true,
    description:
      'Null if the service is pinned or global, or mounts no local data, unless it has data in an anonymous volume. `skep service pin --all` calls `pinService` for each service that has this without a `skipReason`.',
    resolve: async (service, _, context) => {
      const { clusterId, id, staleState } = service;
      const cluster = context.clusters.find(clusterId);
      if (!cluster || !mayNeedPin(service)) return noteAnonymousData(context, service, null);
      const known = staleState ?? context.state;
      const tasks = known.knowsTasks(clusterId, id)
        ? known.tasks(clusterId, id)
        : (await context.services.one(clusterId, id))?.tasks;
      return tasks
        ? noteAnonymousData(context, service, findUnpinnedData(context, cluster, service, tasks))
        : null;
    },
  }),
);
