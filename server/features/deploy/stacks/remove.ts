// The removeStack action: `docker stack rm`. It removes services, secrets, configs and networks. Volumes
// stay, as with Docker.

import * as z from 'zod';
import { formatNames } from '../../../../shared/format-names.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Action, Run } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Target, Warning } from '../../../operations/operation.ts';
import { computeDeadline } from '../../../operations/wait.ts';
import { writesTargetServices } from '../../../operations/writes.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { findWritableCluster, getWritableCluster } from '../../../swarm/clusters/find.ts';
import { canQueryManager } from '../../../swarm/clusters/managers/query-manager.ts';
import type { LocalDataDeps } from '../../../swarm/services/data/warnings/local-data-warnings.ts';
import { deadlineSchema } from '../../../swarm/services/input.ts';
import { predictForServices } from '../../../swarm/services/plan/service-effect.ts';
import { warnOfMixedEngines } from '../../../swarm/services/plan/warnings.ts';
import { isStuck } from '../../../swarm/services/rollout/stuck.ts';
import {
  emptyContent,
  type Version,
  type VersionContent,
  type VersionSubject,
} from '../../../swarm/versions/version.ts';
import { indexByName } from './by-name.ts';
import { withConcurrencyLimits } from './concurrency.ts';
import { readRunningStack } from './export/read-specs.ts';
import { findDrift, readStackHistory } from './history.ts';
import type { StacksDeps } from './plan/checks.ts';
import { createRemoveStep, isServiceStep, type StackStep } from './plan/step.ts';
import { findAccessRefusal } from './plan/step-access.ts';
import { planBaseline, saveBaseline } from './rollback/baseline.ts';
import { awaitRemovedTasks } from './rollout/await-removal.ts';
import { toVersionOutcome } from './rollout/execute-steps.ts';
import { removeStackObject } from './rollout/remove-object.ts';
import { getServiceLockKeys, serviceLockTimeoutMs, stackLockKey } from './stack-lock.ts';
import { getStackLabel, readStackState, type StackState } from './stack-state.ts';

const inputSchema = z.object({
  cluster: referenceSchema,
  stack: referenceSchema,
  detach: optional(z.boolean(), false),
  deadlineSeconds: deadlineSchema,
});
type Input = z.output<typeof inputSchema>;
/** Plans of earlier releases have only `clusterId`. */
type Plan = {
  clusterId: string;
  stack?: string;
  detach?: boolean;
  deadlineSeconds?: number;
  /** The version that has the state before the removal. */
  fromVersion?: number | null;
};

const defaultDeadlineSeconds = 600;

/** The removal also deletes networks, so a stack that others deployed is saved with theirs. */
const withNetworkSpecs = async (
  deps: StacksDeps,
  { clusterId, name }: VersionSubject,
  { services }: StackState,
  content: VersionContent,
): Promise<VersionContent> => {
  const running = await readRunningStack(deps, clusterId, { name, services, withConfigs: false }).catch(
    ignoreFailure,
  );
  const networks = indexByName(running?.specs.networks ?? []);
  return {
    ...content,
    networks: content.networks.map((network) => ({
      ...network,
      spec: networks.get(network.name)?.spec ?? network.spec,
    })),
  };
};

/** Saves the stack's state, so that an undo can restore it, and adds the version of its removal. */
const beginRemoval = async (deps: StacksDeps, run: Run, plan: Plan): Promise<Version | null> => {
  const { clusterId, stack } = plan;
  if (stack === undefined || !deps.versions.isEnabled || run.cancel.aborted) return null;
  const history = await readStackHistory(deps.versions, clusterId, stack);
  const [newest] = history.versions;
  if (newest?.operationId === run.operation.id && newest.cause === 'REMOVE') {
    plan.fromVersion ??= newest.number - 1;
    return newest;
  }
  const current = await readStackState(deps, clusterId, stack);
  if (current.services.length === 0) return null;
  const drift = await findDrift(history, current);
  const baseline = await planBaseline(deps, history, current, drift, { isOverwritten: true, verify: true });
  const { observed } = baseline;
  if (observed && !observed.isStored)
    observed.content = await withNetworkSpecs(deps, history.subject, current, observed.content);
  await saveBaseline(deps, run, history, baseline);
  plan.fromVersion = baseline.restore.number;
  return deps.versions.begin(history.subject, run.operation, {
    cause: 'REMOVE',
    content: { ...emptyContent, kinds: baseline.kinds },
  });
};

/** @throws Failure NOT_FOUND, FORBIDDEN */
const listStackObjects = async (
  deps: StacksDeps,
  clusterId: string,
  stack: string,
  actor: Actor,
): Promise<Pick<Target, 'kind' | 'id' | 'name'>[]> => {
  const { services, secrets, configs, networks } = await readStackState(deps, clusterId, stack);
  const toRemoveSteps = (
    kind: StackStep['kind'],
    objects: readonly { id: string; name: string }[],
  ): StackStep[] => objects.map((object) => createRemoveStep(kind, object));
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
  const refusal = findAccessRefusal(deps, actor, { cluster: clusterId, stack }, steps);
  if (refusal) throw refusal;
  return steps.map(({ kind, id, name }) => ({ kind, id, name }));
};

const warnOfLostSecrets = (targets: readonly Target[]): Warning[] => {
  const names = targets.filter(({ kind }) => kind === 'SECRET').map(({ name }) => name);
  const message = `the values of secrets are not stored, so neither an undo nor a rollback can restore ${formatNames(names)}. To bring the stack back, deploy it with their files`;
  return names.length === 0 ? [] : [{ code: 'SECRETS_NOT_STORED', message, target: null }];
};

export const removeStackMutation = defineMutation('removeStack', 'service:write', inputSchema);

export const removeStackAction = (deps: StacksDeps & LocalDataDeps): Action<Input, Plan> => ({
  ...removeStackMutation,
  traits: { stackAccess: 'stack', outOfService: null, waitsForTasks: 'never' },
  namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
  resolve: async ({ cluster: ref, stack, detach, deadlineSeconds }, requester) => {
    const { id: clusterId } = findWritableCluster(deps, ref, requester);
    const targets = await listStackObjects(deps, clusterId, stack, requester.actor);
    return {
      clusterId,
      stacks: [stack],
      plan: { clusterId, stack, detach, deadlineSeconds },
      targets,
      locks: [stackLockKey(clusterId, stack), ...getServiceLockKeys(targets)],
    };
  },
  interrupts: isStuck(deps),
  isReachable: ({ clusterId }) => canQueryManager(deps, clusterId),
  writes: writesTargetServices,
  validate: async ({ clusterId, stack }, operation) => {
    const cluster = getWritableCluster(deps, clusterId);
    // A deployment that held the stack's lock may have added objects since they were listed.
    if (stack !== undefined)
      operation.targets = (await listStackObjects(deps, clusterId, stack, operation.actor)).map((target) => ({
        ...target,
        state: 'PENDING',
        failure: null,
      }));
    const serviceIds = operation.targets.flatMap(({ kind, id }) => (kind === 'SERVICE' && id ? [id] : []));
    return {
      effect: await predictForServices(deps, cluster, serviceIds, 'REMOVE'),
      warnings: [...warnOfLostSecrets(operation.targets), ...warnOfMixedEngines(cluster)],
    };
  },
  execute: async (run, plan) => {
    const { clusterId, detach = false, deadlineSeconds = defaultDeadlineSeconds } = plan;
    const { targets, startedAt } = run.operation;
    const remove = (target: Target): Promise<void> => removeStackObject(deps, run, clusterId, target);
    await run.acquireLocks(getServiceLockKeys(targets), serviceLockTimeoutMs);
    const version = await beginRemoval(withConcurrencyLimits(deps), run, plan);
    const services = targets.filter(isServiceStep);
    for (const target of services) await run.runTarget(target, remove);
    await deps.versions.finish(version, toVersionOutcome(services, false));
    if (!detach)
      await awaitRemovedTasks(deps, run, clusterId, computeDeadline(run.clock, startedAt, deadlineSeconds));
    await run.forEachTarget(remove);
    run.observed(deps.clock.now());
  },
});
