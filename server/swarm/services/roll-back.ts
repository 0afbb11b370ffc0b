// rollbackService: docker service rollback, to the spec before the present one, of which Docker keeps one.
// https://docs.docker.com/reference/cli/docker/service/rollback/
import * as z from 'zod';
import { defineAction } from '../../operations/action.ts';
import { Failure } from '../../platform/failure.ts';
import { getWritableCluster } from '../clusters/find.ts';
import { emptyNetworksOnFailure, readNetworks } from '../networks/network.ts';
import { assertMayRollBack } from './authorize-rollback.ts';
import { changeService } from './change.ts';
import { changedByRollback } from './differences.ts';
import { deadlineInput, detachInput, serviceRef } from './input.ts';
import { presentService, resolveService, type ServicesDeps } from './parts.ts';
import { rightsIn, rightsOf } from './privileged.ts';
import { allAtOnce } from './replacement.ts';
import { isStuck } from './stuck.ts';
import { warnOfMixedEngines } from './warnings.ts';

const input = z.object({
  cluster: z.string(),
  service: serviceRef,
  deadlineSeconds: deadlineInput,
  detach: detachInput,
});

const updating: ReadonlySet<string> = new Set([
  'updateService',
  'scaleService',
  'rotateSecret',
  'rotateConfig',
]);

export const rollbackServiceAction = (deps: ServicesDeps) =>
  defineAction({
    name: 'rollbackService',
    permission: 'service:write',
    input,
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async ({ deadlineSeconds, detach, ...named }, requester) =>
      resolveService(deps, named, requester, {
        ...rightsOf(deps, requester, named.cluster),
        deadlineSeconds,
        detach,
      }),
    // The update that it rolls back may never end by itself.
    interrupts: (other) => updating.has(other.action) || isStuck(deps)(other),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    validate: async ({ clusterId, serviceId, ...rights }, { targets }) => {
      const cluster = getWritableCluster(deps, clusterId);
      const read = await presentService(deps, clusterId, serviceId, targets);
      const { service } = read;
      if (!service.canRollBack)
        throw new Failure(
          'NO_PREVIOUS_SPEC',
          `${service.name} has no previous spec`,
          `update it instead: skep service update ${service.name}`,
        );
      if (service.missingToRollBack.length > 0)
        throw new Failure(
          'NO_PREVIOUS_SPEC',
          `${service.name} cannot roll back, because its previous spec needs objects that no longer exist: ${service.missingToRollBack.join(', ')}`,
          `update it instead: skep service update ${service.name}`,
        );
      assertMayRollBack(deps, clusterId, read, rights);
      const { networks } = await readNetworks(deps, clusterId, true).catch(emptyNetworksOnFailure);
      const warnings = [
        ...changedByRollback(service, networks),
        ...allAtOnce(service, 'rollbackConfig'),
        ...warnOfMixedEngines(cluster),
      ];
      return { warnings };
    },
    execute: (run, { clusterId, serviceId, deadlineSeconds, detach, ...rights }) =>
      run.forEachTarget((target) =>
        changeService(deps, run, target, {
          clusterId,
          deadlineSeconds,
          detach,
          step: `rollback:${serviceId}`,
          body: { kind: 'RollBackService', service: serviceId, ...rightsIn(rights) },
          rollingBack: true,
        }),
      ),
  });
