// The deployStack action: `docker stack deploy` as one operation. It creates networks, secrets and configs
// first, then deploys all services in parallel. https://docs.docker.com/reference/cli/docker/stack/deploy/

import * as z from 'zod';
import type { DesiredObject, Stack } from '../../../stack-file/stack.ts';
import type { Action, ResolvedAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { Failure, interrupted } from '../../platform/failure.ts';
import { findWritableCluster, getWritableCluster } from '../../swarm/clusters/find.ts';
import { canQueryManager } from '../../swarm/clusters/managers/query-manager.ts';
import { getStackName } from '../../swarm/clusters/object-rules/stack-scope.ts';
import { getServiceLock } from '../../swarm/services/deps.ts';
import { deadlineSchema } from '../../swarm/services/input.ts';
import { getHostAccessGrants } from '../../swarm/services/privileged.ts';
import type { SwarmState } from '../../swarm/services/state.ts';
import { isStuck } from '../../swarm/services/stuck.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';
import { warnOfMixedEngines } from '../../swarm/services/warnings.ts';
import { listUnchangedSteps, resumeAfterRestart } from './after-restart.ts';
import { indexByName } from './by-name.ts';
import {
  findMissingPermissions,
  getWritableKinds,
  missingPermissionsFailure,
  type StacksDeps,
  toStackFileWarnings,
} from './checks.ts';
import { withConcurrencyLimits } from './concurrency.ts';
import type { DeployInput, DeployPlan } from './deployment.ts';
import { executeDeployment } from './execute-deployment.ts';
import { type StackStep, withLocation } from './plan.ts';
import { planStack } from './plan-stack.ts';
import {
  loadStack,
  type ParseStack,
  stackNameSchema,
  stackSourceFields,
  stackSourceSecretFields,
} from './source.ts';

const flagSchema = optional(z.boolean(), false);
const inputSchema = z.object({
  cluster: z.string().min(1).max(255),
  stack: stackNameSchema,
  ...stackSourceFields,
  prune: flagSchema,
  detach: flagSchema,
  rollbackOnFailure: flagSchema,
  deadlineSeconds: deadlineSchema,
});
type Input = z.output<typeof inputSchema>;

type Targets = ResolvedAction<DeployPlan>['targets'];
/**
 * Lists the targets to record and lock before the cluster is read, using the last observed service ids. The
 * authoritative read happens in `validate`, which also finds newer services.
 */
const listIntendedTargets = (stack: Stack, observedServices: readonly Service[], prune: boolean): Targets => {
  const toTargets = (kind: string, objects: readonly DesiredObject[]) =>
    objects.map(({ name }) => ({ kind, id: null, name }));
  const stackServices = observedServices.filter((service) => getStackName(service) === stack.name);
  const [current, desired] = [indexByName(stackServices), indexByName(stack.services)];
  return [
    ...toTargets('NETWORK', stack.networks),
    ...toTargets('SECRET', stack.secrets),
    ...toTargets('CONFIG', stack.configs),
    ...stack.services.map(({ name }) => {
      const id = current.get(name)?.id ?? null;
      return { kind: 'SERVICE', id, name };
    }),
    ...stackServices
      .filter((service) => prune && !desired.has(service.name))
      .map(({ id, name }) => ({ kind: 'SERVICE', id, name })),
  ];
};

/** Returns the objects in the file, plus the services that `prune` removes. */
const stepsToTargets = (steps: readonly StackStep[]): Targets => {
  const isService = ({ kind }: StackStep): boolean => kind === 'SERVICE';
  const inFile = steps.filter(({ place }) => place);
  return [
    ...inFile.filter((step) => !isService(step)),
    ...inFile.filter(isService),
    ...steps.filter((step) => !step.place && step.does === 'REMOVE' && isService(step)),
  ].map(({ kind, id, name }) => ({ kind, id, name }));
};

const getServiceLockKeys = (targets: Targets): string[] =>
  targets.flatMap(({ kind, id }) => (kind === 'SERVICE' && id ? [getServiceLock(id)] : []));
/**
 * How long to wait for the lock of a service that another deployment has created since and that is being
 * changed.
 */
const serviceLockTimeoutMs = 60_000;

/** Serializes the deployments and the removal of a stack. */
export const stackLockKey = (clusterId: string, stack: string): string => `stack:${clusterId}:${stack}`;

export const deployStackAction = (
  deps: { state: Pick<SwarmState, 'services'>; parseStack: ParseStack } & StacksDeps,
): Action<Input, DeployPlan> => {
  /** The caller's parsed files are held only in memory, for the lifetime of the operation. */
  const inputsByPlan = new WeakMap<DeployPlan, DeployInput>();
  return {
    name: 'deployStack',
    permission: 'service:write',
    input: inputSchema as unknown as z.ZodType<Input>,
    secrets: stackSourceSecretFields,
    namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
    resolve: async (
      { cluster: ref, stack: name, prune, detach, rollbackOnFailure, deadlineSeconds, ...source },
      requester,
    ) => {
      if (detach && rollbackOnFailure)
        throw new Failure(
          'BAD_USER_INPUT',
          'rollbackOnFailure waits for the tasks, and detach does not',
          'leave one of them out',
        );
      const { id: clusterId } = findWritableCluster(deps, ref, requester);
      const stack = await loadStack(deps, clusterId, name, source);
      const hasPermission = (permission: string): boolean =>
        deps.authorize(requester.actor, permission, clusterId);
      const deployInput: DeployInput = {
        stack,
        credentials: source.credentials,
        hasPermission,
        mayWrite: getWritableKinds(hasPermission),
        stackScope: deps.principals.getStackScope(requester.actor),
      };
      const plan = {
        clusterId,
        stack: name,
        prune,
        detach,
        rollbackOnFailure,
        deadlineSeconds,
        ...getHostAccessGrants(deps, requester, clusterId),
        kept: [],
        done: [],
      };
      inputsByPlan.set(plan, deployInput);
      const observedServices = deps.services.isCurrent(clusterId)
        ? deps.state.services(clusterId)
        : await deps.services.all(clusterId);
      const targets = listIntendedTargets(stack, observedServices, prune);
      return {
        clusterId,
        plan,
        targets,
        locks: [stackLockKey(clusterId, name), ...getServiceLockKeys(targets)],
      };
    },
    interrupts: isStuck(deps),
    isReachable: ({ clusterId }) => canQueryManager(deps, clusterId),
    validate: async (plan, operation) => {
      const deployInput = inputsByPlan.get(plan);
      if (!deployInput)
        throw interrupted('the server restarted before this began, and does not store stack files');
      const cluster = getWritableCluster(deps, plan.clusterId);
      const { stack, steps, refusal, current } = await planStack(deps, plan.clusterId, deployInput.stack, {
        ...plan,
        ...deployInput,
      });
      const missing = findMissingPermissions(steps, deployInput.hasPermission);
      if (missing.length > 0) throw missingPermissionsFailure(missing);
      deployInput.validated = { stack, current, steps };
      plan.kept = listUnchangedSteps(deps, plan.clusterId, steps, deployInput);
      // Refresh the targets, because another deployment of this stack may have finished in the meantime.
      operation.targets = stepsToTargets(steps).map((target) => ({
        ...target,
        state: 'PENDING',
        failure: null,
      }));
      if (refusal) {
        const { code, message, hint } = refusal.failure;
        throw new Failure(code, withLocation(refusal.step.place, message), hint);
      }
      const problemMessages = steps.flatMap(({ place, problems }) =>
        problems.map((problem) => withLocation(place, problem)),
      );
      if (problemMessages.length > 0) throw new Failure('INVALID_ARGUMENT', problemMessages.join('\n'));
      const placementWarnings = steps.flatMap(({ name, place, waits }) =>
        waits
          ? [{ code: 'NO_NODE_FITS', message: withLocation(place, `${name}: ${waits}`), target: null }]
          : [],
      );
      return {
        warnings: [...toStackFileWarnings(stack), ...placementWarnings, ...warnOfMixedEngines(cluster)],
      };
    },
    execute: async (run, plan) => {
      const deployInput = inputsByPlan.get(plan);
      await run.acquireLocks(getServiceLockKeys(run.operation.targets), serviceLockTimeoutMs);
      const limited = withConcurrencyLimits(deps);
      if (deployInput) await executeDeployment(limited, run, plan, deployInput);
      else await resumeAfterRestart(limited, run, plan);
    },
  };
};
