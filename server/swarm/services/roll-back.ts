// rollbackService: like `docker service rollback`, reverts to the previous spec, of which Docker stores only
// one. https://docs.docker.com/reference/cli/docker/service/rollback/
import * as z from 'zod';
import { defineAction } from '../../operations/action.ts';
import { Failure } from '../../platform/failure.ts';
import { getWritableCluster } from '../clusters/find.ts';
import { emptyNetworksOnFailure, readNetworks } from '../networks/network.ts';
import { assertCanRollBack } from './authorize-rollback.ts';
import { changeService } from './change.ts';
import { requireService, resolveService, type ServicesDeps } from './deps.ts';
import { warnOfRollbackChanges } from './differences.ts';
import { deadlineSchema, detachSchema, serviceRefSchema } from './input.ts';
import { getHostAccessGrants, pickHostAccessGrants } from './privileged.ts';
import { warnIfAllAtOnce } from './replacement.ts';
import { isStuck } from './stuck.ts';
import { warnOfMixedEngines } from './warnings.ts';

const inputSchema = z.object({
  cluster: z.string(),
  service: serviceRefSchema,
  deadlineSeconds: deadlineSchema,
  detach: detachSchema,
});

const updateActions: ReadonlySet<string> = new Set([
  'updateService',
  'scaleService',
  'rotateSecret',
  'rotateConfig',
]);

export const rollbackServiceAction = (deps: ServicesDeps) =>
  defineAction({
    name: 'rollbackService',
    permission: 'service:write',
    input: inputSchema,
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async ({ deadlineSeconds, detach, ...refs }, requester) =>
      resolveService(deps, refs, requester, {
        ...getHostAccessGrants(deps, requester, refs.cluster),
        deadlineSeconds,
        detach,
      }),
    // The update that is rolled back may never finish on its own.
    interrupts: (other) => updateActions.has(other.action) || isStuck(deps)(other),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    validate: async ({ clusterId, serviceId, ...permissions }, { targets }) => {
      const cluster = getWritableCluster(deps, clusterId);
      const current = await requireService(deps, clusterId, serviceId, targets);
      const { service } = current;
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
      assertCanRollBack(deps, clusterId, current, permissions);
      const { networks } = await readNetworks(deps, clusterId, true).catch(emptyNetworksOnFailure);
      const warnings = [
        ...warnOfRollbackChanges(service, networks),
        ...warnIfAllAtOnce(service, 'rollbackConfig'),
        ...warnOfMixedEngines(cluster),
      ];
      return { warnings };
    },
    execute: (run, { clusterId, serviceId, deadlineSeconds, detach, ...permissions }) =>
      run.forEachTarget((target) =>
        changeService(deps, run, target, {
          clusterId,
          deadlineSeconds,
          detach,
          step: `rollback:${serviceId}`,
          body: { kind: 'RollBackService', service: serviceId, ...pickHostAccessGrants(permissions) },
          rollingBack: true,
        }),
      ),
  });
