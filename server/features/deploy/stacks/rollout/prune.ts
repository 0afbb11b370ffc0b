// Removes the services that a stack no longer has: first if others need what they hold, and otherwise once the others
// have succeeded.

import { getStopGraceSeconds } from '../../../../../shared/service-defaults.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Target } from '../../../../operations/operation.ts';
import { skipTarget } from '../../../../operations/skip-targets.ts';
import { computeDeadline } from '../../../../operations/wait.ts';
import { Failure } from '../../../../platform/failure.ts';
import { startInSlices } from '../../../../platform/time-slices.ts';
import { readServiceOptions } from '../../../../swarm/services/options.ts';
import { indexByName } from '../by-name.ts';
import type { AppliedChange, ExecutionContext } from '../deployment.ts';
import { isServiceStep, type StackStep } from '../plan/step.ts';
import { awaitRemovedTasks, waitForRemovedTasks } from './await-removal.ts';
import { type SendContext, sendDeployCommand } from './send.ts';

type PruneContext = SendContext & Pick<ExecutionContext, 'targets' | 'done'>;

/** How long after its grace period a task may take to be reported as ended. */
const stopMarginSeconds = 10;

/** A step with a reason is removed first: see plan/prune-order.ts. */
export const listPrunedLast = (steps: readonly StackStep[]): string[] =>
  steps
    .filter((step) => isServiceStep(step) && step.does === 'REMOVE' && step.reason === null)
    .map(({ name }) => name);

const removeServices = async (context: PruneContext, targets: readonly Target[]): Promise<void> => {
  await startInSlices(targets, (target) =>
    context.run.runTarget(target, async () => {
      const id = target.id ?? '';
      try {
        await sendDeployCommand(context, target, { kind: 'RemoveService', service: id });
        context.done.push({ kind: 'SERVICE', id, name: target.name, did: 'REMOVE' });
      } catch (error) {
        if (!(error instanceof Failure) || error.code !== 'SERVICE_NOT_FOUND') throw error;
      }
    }),
  );
};

/** The managers free a name and an ingress port with the service, and other ports and reservations with its tasks. */
const isHeldByTasks = ({ reason }: StackStep, spec: ServiceSpec): boolean => {
  if (reason !== 'HOLDS_PORT') return reason === 'HOLDS_RESOURCES';
  const { ports } = readServiceOptions(spec, 'ports');
  return ports.length === 0 || ports.some(({ mode }) => mode === 'host');
};

/** A successor can retry until a port or a reservation is free, so this wait ends with the grace period. */
const waitForRelease = async (
  context: ExecutionContext,
  targets: readonly Target[],
  deadline: Date,
): Promise<void> => {
  const { deps, run, plan, steps, current } = context;
  const [live, planned] = [indexByName(current.services), indexByName(steps.filter(isServiceStep))];
  const awaited = targets.flatMap(({ name, state }) => {
    const [service, step] = [live.get(name), planned.get(name)];
    return state === 'SUCCEEDED' && service && step && isHeldByTasks(step, service.spec) ? [service] : [];
  });
  if (awaited.length === 0) return;
  const seconds = Math.max(...awaited.map(({ spec }) => getStopGraceSeconds(spec))) + stopMarginSeconds;
  const stoppedAt = computeDeadline(run.clock, run.clock.now(), seconds);
  const serviceIds = new Set(awaited.map(({ id }) => id));
  await waitForRemovedTasks(
    deps,
    run,
    plan.clusterId,
    serviceIds,
    stoppedAt < deadline ? stoppedAt : deadline,
  );
};

/**
 * Also waits for their tasks to end.
 * @returns false if one of them may still write to data that another service needs.
 */
export const pruneFirst = async (context: ExecutionContext, targets: readonly Target[]): Promise<boolean> => {
  const { deps, run, plan, steps, deadline } = context;
  await removeServices(context, targets);
  const writerNames = new Set(steps.flatMap(({ name, reason }) => (reason === 'HOLDS_DATA' ? name : [])));
  const writers = targets.filter(({ name }) => writerNames.has(name));
  if (deadline !== null) {
    await awaitRemovedTasks(deps, run, plan.clusterId, deadline, writers);
    await waitForRelease(context, targets, deadline);
  }
  return writers.every(({ state }) => state === 'SUCCEEDED');
};

/** Returns a pruned service whose tasks were still running at the deadline. */
export const findRemainingWriter = (
  targets: readonly Target[],
  done: readonly AppliedChange[],
): Target | undefined =>
  targets.find(
    ({ id, failure }) =>
      failure?.code === 'NOT_CONVERGED' && done.some((change) => change.did === 'REMOVE' && change.id === id),
  );

/** Call it when all other targets have ended. The services stay unless those have succeeded. */
export const pruneLast = async (context: PruneContext, targets: readonly Target[]): Promise<void> => {
  const pruned = new Set(targets);
  const failed = context.targets.find(
    (target) => !pruned.has(target) && (target.state === 'FAILED' || target.state === 'UNKNOWN'),
  );
  if (failed) {
    for (const target of targets.filter(({ state }) => state === 'PENDING' || state === 'RUNNING'))
      skipTarget(target, `was not removed, because ${failed.name} failed`, 'NOT_BEGUN');
  } else await removeServices(context, targets);
};
