// The acceptDataMove action: records that a service is meant to run without the data that it has left behind.
import * as z from 'zod';
import { defineAction } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { Failure } from '../../platform/failure.ts';
import { requireCluster } from '../clusters/find.ts';
import { formatLocalData } from '../nodes/impact/local-data.ts';
import { resolveService, type ServicesDeps } from './deps.ts';
import type { DataTracker } from './inventory/tracker.ts';

export const acceptDataMoveMutation = defineMutation(
  'acceptDataMove',
  'service:write',
  z.object({ cluster: z.string().min(1), service: z.string().min(1) }),
);

export const acceptDataMoveAction = (deps: ServicesDeps & { dataTracker: DataTracker }) => {
  const listLeftBehind = (clusterId: string, serviceId: string) => [
    ...(deps.dataTracker.listHomes(clusterId).get(serviceId) ?? []).filter(({ move }) => move !== null),
    ...deps.dataTracker.listLostData(requireCluster(deps.clusters, clusterId), serviceId),
  ];
  return defineAction({
    ...acceptDataMoveMutation,
    affectsTasks: false,
    writesServerData: true,
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: (input, requester) => resolveService(deps, input, requester, {}),
    validate: async ({ clusterId, serviceId }, { targets }) => {
      if (listLeftBehind(clusterId, serviceId).length === 0)
        throw new Failure(
          'NOT_FOUND',
          `${targets[0]?.name} has not moved away from its data`,
          'see: skep problems',
        );
    },
    execute: (run, { clusterId, serviceId }) =>
      run.forEachTarget(async () => {
        const leftBehind = listLeftBehind(clusterId, serviceId);
        await deps.dataTracker.acceptMove(requireCluster(deps.clusters, clusterId), serviceId);
        run.changed(
          serviceId,
          leftBehind.map((home) => ({
            path: 'data',
            old: formatLocalData(home),
            new: home.move && formatLocalData({ ...home, ...home.move }),
          })),
        );
      }),
  });
};
