// The deployStack action: `docker stack deploy` as one operation. It creates networks, secrets and configs
// first, then deploys all services in parallel. https://docs.docker.com/reference/cli/docker/stack/deploy/

import * as z from 'zod';
import type { DesiredObject, Stack } from '../../../../stack-file/stack.ts';
import type { Action, ResolvedAction } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { writesTargetServices } from '../../../operations/writes.ts';
import type { Database } from '../../../platform/database/database.ts';
import { type Failure, interrupted, invalidInput } from '../../../platform/failure.ts';
import { createKeyedMutex } from '../../../platform/keyed-mutex.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { findWritableCluster, getWritableCluster } from '../../../swarm/clusters/find.ts';
import { canQueryManager } from '../../../swarm/clusters/managers/query-manager.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { LocalDataDeps } from '../../../swarm/services/data/warnings/local-data-warnings.ts';
import { deadlineSchema } from '../../../swarm/services/input.ts';
import { warnOfMixedEngines } from '../../../swarm/services/plan/warnings.ts';
import { getHostAccessGrants } from '../../../swarm/services/privileged.ts';
import { isStuck } from '../../../swarm/services/rollout/stuck.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import type { VersionContent } from '../../../swarm/versions/version.ts';
import { indexByName } from './by-name.ts';
import { withConcurrencyLimits } from './concurrency.ts';
import type { DeployPlan } from './deployment.ts';
import { getCallerRights, type StacksDeps, toStackFileWarnings } from './plan/checks.ts';
import {
  type DeploymentPlan,
  planDeployment,
  stopsUnprovenRelease,
  toDeploymentContent,
} from './plan/plan-deployment.ts';
import { predictStackEffect } from './plan/stack-effect.ts';
import { changesService, isServiceStep, isWriting } from './plan/step.ts';
import { findPlanRefusal, listPlanWarnings } from './plan/validate-plan.ts';
import { assertQueueHasRoom, listStackQueue, type QueueDeps } from './queue.ts';
import { createReport } from './report.ts';
import { rollBackFailedDeployment } from './rollback/rollback-on-failure.ts';
import { resumeAfterRestart } from './rollout/after-restart.ts';
import { executeDeployment } from './rollout/execute-deployment.ts';
import { isFailedTarget, toTargets } from './rollout/execute-steps.ts';
import { listPrunedLast } from './rollout/prune.ts';
import {
  deployOptionFields,
  type LoadedSource,
  loadStack,
  type ParseStack,
  stackNameSchema,
  stackSourceFields,
  stackSourceSecretFields,
} from './source.ts';
import { getServiceLockKeys, serviceLockTimeoutMs, stackLockKey } from './stack-lock.ts';

const flagSchema = optional(z.boolean(), false);
const inputSchema = z.object({
  cluster: referenceSchema,
  stack: stackNameSchema,
  ...stackSourceFields,
  ...deployOptionFields,
  detach: flagSchema,
  queue: flagSchema,
  rollbackOnFailure: flagSchema,
  deadlineSeconds: deadlineSchema,
});
/** The API has no field for the commit, so that only a sync can name one. */
const actionInputSchema = inputSchema.extend({
  commit: z
    .object({ id: z.string(), subject: z.string(), author: z.string(), committedAt: z.string() })
    .optional(),
});
type Input = z.output<typeof actionInputSchema>;

type Targets = ResolvedAction<DeployPlan>['targets'];
/**
 * Lists the targets to record and lock before the cluster is read, using the last observed service ids. The
 * authoritative read happens in `validate`, which also finds newer services.
 */
const listIntendedTargets = (stack: Stack, observedServices: readonly Service[], prune: boolean): Targets => {
  const listTargets = (kind: string, objects: readonly DesiredObject[]) =>
    objects.map(({ name }) => ({ kind, id: null, name }));
  const stackServices = observedServices.filter((service) => getStackName(service) === stack.name);
  const [current, desired] = [indexByName(stackServices), indexByName(stack.services)];
  return [
    ...listTargets('NETWORK', stack.networks),
    ...listTargets('SECRET', stack.secrets),
    ...listTargets('CONFIG', stack.configs),
    ...stack.services.map(({ name }) => {
      const id = current.get(name)?.id ?? null;
      return { kind: 'SERVICE', id, name };
    }),
    ...stackServices
      .filter((service) => prune && !desired.has(service.name))
      .map(({ id, name }) => ({ kind: 'SERVICE', id, name })),
  ];
};

type DeployInput = Pick<Input, 'credentials' | 'rerunJobs' | 'baseVersion'> & {
  source: LoadedSource;
  /** Set if the source depends on a state that the operations before it may change. */
  reloadSource: (() => Promise<LoadedSource>) | null;
};

export type DeployTransient = {
  input: DeployInput;
  validated?: { planned: DeploymentPlan; content: VersionContent };
};

const createLostInputFailure = (): Failure =>
  interrupted('the server restarted before this began, and no longer has its files');

export const deployStackMutation = defineMutation('deployStack', 'service:write', inputSchema);

export const deployStackAction = (
  deps: { db: Database; parseStack: ParseStack } & LocalDataDeps & QueueDeps & StacksDeps,
): Action<Input, DeployPlan, void, DeployTransient> => {
  const runInOrder = createKeyedMutex();
  const load = async (clusterId: string, input: Input) => {
    const loadSource = () => loadStack(deps, clusterId, input.stack, input);
    const earlier = listStackQueue(deps, clusterId, input.stack);
    if (input.queue) assertQueueHasRoom(earlier, input.stack);
    const source = await loadSource();
    const observedServices = deps.services.isCurrent(clusterId)
      ? deps.state.services(clusterId)
      : await deps.services.all(clusterId);
    const isBehindOthers = earlier.length > 0 || listStackQueue(deps, clusterId, input.stack).length > 0;
    const dependsOnState = input.reuseAttachments || input.resolveImage === 'CHANGED';
    return { source, observedServices, reloadSource: isBehindOthers && dependsOnState ? loadSource : null };
  };
  return {
    ...deployStackMutation,
    traits: { stackAccess: 'stack', outOfService: null, waitsForTasks: 'afterAllTargets' },
    input: actionInputSchema,
    secrets: stackSourceSecretFields,
    namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
    resolve: async (input, requester) => {
      const {
        stack,
        prune,
        detach,
        rollbackOnFailure,
        deadlineSeconds,
        credentials,
        rerunJobs,
        baseVersion,
      } = input;
      if (detach && rollbackOnFailure)
        throw invalidInput(
          'input.rollbackOnFailure',
          'rollbackOnFailure waits for the tasks, and detach does not',
          'leave one of them out',
        );
      const { id: clusterId } = findWritableCluster(deps, input.cluster, requester);
      // A slow registry must not let a newer deployment get into the queue first.
      const { observedServices, ...loaded } = await (input.queue
        ? runInOrder(stackLockKey(clusterId, stack), () => load(clusterId, input))
        : load(clusterId, input));
      const plan = {
        clusterId,
        stack,
        prune,
        detach,
        rollbackOnFailure,
        deadlineSeconds,
        ...getHostAccessGrants(deps, requester, { cluster: clusterId, stack }),
        queue: input.queue,
        ...(input.commit && { commit: input.commit }),
        kept: [],
        done: [],
      };
      const targets = listIntendedTargets(loaded.source.stack, observedServices, prune);
      return {
        clusterId,
        stacks: [stack],
        plan,
        transient: { input: { ...loaded, credentials, rerunJobs, baseVersion } },
        targets,
        locks: [stackLockKey(clusterId, stack), ...getServiceLockKeys(targets)],
      };
    },
    interrupts: isStuck(deps),
    getQueueTimeoutMs: ({ queue, deadlineSeconds }) => (queue ? deadlineSeconds * 1_000 : undefined),
    createLostInputFailure,
    isReachable: ({ clusterId }) => canQueryManager(deps, clusterId),
    writes: writesTargetServices,
    validate: async (plan, operation, transient) => {
      const { input } = transient;
      if (!input) throw createLostInputFailure();
      if (input.reloadSource) input.source = await input.reloadSource();
      if (plan.queue) plan.turnAt = deps.clock.now().toISOString();
      const cluster = getWritableCluster(deps, plan.clusterId);
      const rights = getCallerRights(deps, operation, { cluster: plan.clusterId, stack: plan.stack });
      const planned = await planDeployment(deps, plan.clusterId, input.source, {
        ...input,
        ...rights,
        prune: plan.prune,
        awaitsTasks: !operation.dryRun && !plan.detach,
      });
      const { steps } = planned;
      // Refresh the targets, because another deployment of this stack may have finished in the meantime.
      operation.targets = toTargets(steps);
      const refusal = findPlanRefusal(deps, operation.actor, plan.clusterId, planned);
      if (refusal) throw refusal;
      transient.validated = {
        planned,
        content: await toDeploymentContent(planned, input.source, rights.mayWrite.CONFIG),
      };
      plan.kept = steps.filter((step) => !isWriting(step)).map(({ kind, name }) => ({ kind, name }));
      plan.rewritten = steps
        .filter((step) => isServiceStep(step) && isWriting(step) && !changesService(step))
        .map(({ name }) => name);
      plan.prunedLast = plan.detach ? [] : listPrunedLast(steps);
      if (await stopsUnprovenRelease(planned)) plan.stopsUnprovenRelease = true;
      plan.fromVersion = planned.baseline.restore.number;
      operation.report = createReport(operation, steps);
      return {
        effect: await predictStackEffect(deps, cluster, planned, listPlanWarnings(planned), plan),
        warnings: [...toStackFileWarnings(planned.stack), ...warnOfMixedEngines(cluster)],
      };
    },
    execute: async (run, plan, { validated }) => {
      await run.acquireLocks(getServiceLockKeys(run.operation.targets), serviceLockTimeoutMs);
      const limited = withConcurrencyLimits(deps);
      if (validated) {
        await executeDeployment(limited, run, plan, validated.planned, validated.content);
        if (plan.rollbackOnFailure && run.operation.targets.some(isFailedTarget))
          await rollBackFailedDeployment(limited, run, plan, async () => validated.planned.baseline.restore);
      } else await resumeAfterRestart(limited, run, plan);
      run.observed(deps.clock.now());
    },
  };
};
