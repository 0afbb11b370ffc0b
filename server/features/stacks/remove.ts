// The removeStack action: `docker stack rm`. It removes services, secrets, configs and networks. Volumes
// stay, as with Docker.
import * as z from 'zod';
import type { Action } from '../../operations/action.ts';
import { Failure } from '../../platform/failure.ts';
import { findWritableCluster, getWritableCluster } from '../../swarm/clusters/find.ts';
import { canQueryManager } from '../../swarm/clusters/managers/query-manager.ts';
import { getServiceLock } from '../../swarm/services/deps.ts';
import { isStuck } from '../../swarm/services/stuck.ts';
import { warnOfMixedEngines } from '../../swarm/services/warnings.ts';
import { findMissingPermissions, missingPermissionsFailure, type StacksDeps } from './checks.ts';
import { stackLockKey } from './deploy.ts';
import { createStep, type StackStep } from './plan.ts';
import { removeStackObject } from './remove-object.ts';
import { getStackLabel, readStackState } from './stack-state.ts';

const inputSchema = z.object({
  cluster: z.string().min(1),
  stack: z.string().trim().min(1, 'must not be empty').max(255),
});
type Input = z.output<typeof inputSchema>;
type Plan = { clusterId: string };

export const removeStackAction = (deps: StacksDeps): Action<Input, Plan> => ({
  name: 'removeStack',
  permission: 'service:write',
  input: inputSchema as z.ZodType<Input>,
  namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
  resolve: async ({ cluster: ref, stack }, requester) => {
    const { id: clusterId } = findWritableCluster(deps, ref, requester);
    const { services, secrets, configs, networks } = await readStackState(deps, clusterId, stack);
    const toRemoveSteps = (
      kind: StackStep['kind'],
      objects: readonly { id: string; name: string }[],
    ): StackStep[] =>
      objects.map(({ id, name }) => ({ ...createStep(kind, name, null), id, does: 'REMOVE' }));
    const belongsToStack = (object: { labels: Record<string, string> }): boolean =>
      getStackLabel(object) === stack;
    const steps = [
      ...toRemoveSteps('SERVICE', services),
      ...toRemoveSteps('SECRET', secrets.filter(belongsToStack)),
      ...toRemoveSteps('CONFIG', configs.filter(belongsToStack)),
      ...toRemoveSteps('NETWORK', networks.filter(belongsToStack)),
    ];
    if (steps.length === 0)
      throw new Failure('NOT_FOUND', `nothing found in stack ${stack}`, 'see: skep stack ls');
    const missing = findMissingPermissions(steps, (permission) =>
      deps.authorize(requester.actor, permission, clusterId),
    );
    if (missing.length > 0) throw missingPermissionsFailure(missing);
    return {
      clusterId,
      plan: { clusterId },
      targets: steps.map(({ kind, id, name }) => ({ kind, id, name })),
      locks: [stackLockKey(clusterId, stack), ...services.map(({ id }) => getServiceLock(id))],
    };
  },
  interrupts: isStuck(deps),
  isReachable: ({ clusterId }) => canQueryManager(deps, clusterId),
  validate: async ({ clusterId }) => ({ warnings: warnOfMixedEngines(getWritableCluster(deps, clusterId)) }),
  execute: async (run, { clusterId }) => {
    await run.forEachTarget((target) => removeStackObject(deps, run, clusterId, target));
    run.observed(deps.clock.now());
  },
});
