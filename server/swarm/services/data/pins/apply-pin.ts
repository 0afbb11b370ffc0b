// The steps that pinService and unpinService share. Each reads first, so an operation can run again from the top.

import { hasPin } from '../../../../../shared/service-pins.ts';
import type { Actor } from '../../../../audit/actor.ts';
import type { Run } from '../../../../operations/action.ts';
import type { Target, Warning } from '../../../../operations/operation.ts';
import { computeDeadline, waitUntilObserved } from '../../../../operations/wait.ts';
import { Failure } from '../../../../platform/failure.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { requireCluster } from '../../../clusters/find.ts';
import { isRunning } from '../../../tasks/tasks.ts';
import { requireService } from '../../deps.ts';
import type { ServiceRead } from '../../read.ts';
import { converge } from '../../rollout/converge.ts';
import { listOccupiedNodeIds } from './data-places.ts';
import { hasPinLabel, listNodeIdsOfHosts, listNodesToRelabel } from './labels.ts';
import type { PinDeps, PinPlan } from './resolve.ts';
import { checkRollbackLoss, findOpenUpdate, findUpdateToAwait } from './rollback-loss.ts';
import { findRunRisk } from './rules.ts';
import { toRestartedWarning } from './side-effects.ts';
import type { PinSubject } from './validate-pin.ts';
import { authorizePinWrite, getPinSpecChange, overwritePreviousPin, writePinSpec } from './write-spec.ts';

const restartDeadlineSeconds = 600;

/** A removed service may have been created again while the operation waited. */
export const readTarget = (
  deps: PinDeps,
  { clusterId, name }: PinPlan,
  target: Target | undefined,
): Promise<ServiceRead | null> =>
  target?.id ? requireService(deps, clusterId, target.id, [target]) : deps.services.one(clusterId, name);

const movesTask = ({ hosts }: PinDeps, read: ServiceRead, hostIds: readonly string[]): boolean => {
  const nodeIds = listNodeIdsOfHosts(hosts, hostIds);
  return hostIds.length > 0 && listOccupiedNodeIds(read).some((id) => !nodeIds.includes(id));
};

/** Returns a warning while `checkPinWrites` would refuse these hosts because of an update that can end by itself. */
export const findPinWaitReason = (
  deps: PinDeps,
  read: ServiceRead | null,
  hostIds: readonly string[],
): Warning | null =>
  read && getPinSpecChange(read.stored.spec, hostIds.length) && !findRunRisk(read)
    ? findUpdateToAwait(read, movesTask(deps, read, hostIds))
    : null;

/**
 * Checks that the record, the labels and the spec can be made to have these hosts.
 * @returns `isUnchanged` if they have them already, and the warnings about the write of the spec.
 * @throws Failure FORBIDDEN, NOT_ALLOWED, INVALID_ARGUMENT, BUSY
 */
export const checkPinWrites = (
  deps: PinDeps,
  actor: Actor,
  { cluster, name, read }: PinSubject,
  hostIds: readonly string[],
  isDryRun = false,
): { isUnchanged: boolean; warnings: Warning[] } => {
  const changesLabels = listNodesToRelabel(deps.hosts, cluster, name, hostIds).length > 0;
  const changesSpec = read !== null && getPinSpecChange(read.stored.spec, hostIds.length) !== null;
  if (changesLabels) deps.change.assertAllowed(cluster.id);
  const warnings: Warning[] = [];
  if (changesSpec) {
    const runRisk = findRunRisk(read);
    if (runRisk) throw runRisk;
    warnings.push(...checkRollbackLoss(read, movesTask(deps, read, hostIds), isDryRun));
    authorizePinWrite(deps, actor, cluster.id, read);
  }
  const stored = deps.pins.find(cluster.id, name)?.hostIds ?? [];
  const changesRecord = stored.toSorted().join() !== hostIds.toSorted().join();
  return { isUnchanged: !changesLabels && !changesSpec && !changesRecord, warnings };
};

/** Whether the write has made Swarm replace a running task that may stay on its node (moved-tasks.ts). */
const restartsTask = (
  { nodes }: Cluster,
  before: ServiceRead,
  { service, stored, upToDate }: ServiceRead,
): boolean =>
  before.tasks.some((task) => {
    const node = nodes.get(task.nodeId ?? '');
    const mayStay = node && (!hasPin(stored.spec) || hasPinLabel(node, service.name));
    return mayStay && isRunning(task) && before.upToDate.has(task.id) && !upToDate.has(task.id);
  });

/** Gives the spec a pin on this many hosts, and reads it back. */
export const applyPinToSpec = (
  deps: PinDeps,
  run: Run,
  target: Target,
  clusterId: string,
  read: ServiceRead,
  hostCount: number,
): Promise<void> =>
  run.step('update', read.service.id, async () => {
    const { id, name } = read.service;
    const isWritten = await writePinSpec(deps, run, clusterId, read, hostCount);
    const readWritten = async (): Promise<ServiceRead | null> => {
      const current = await requireService(deps, clusterId, id, [read.service]);
      return getPinSpecChange(current.stored.spec, hostCount) === null ? current : null;
    };
    const written = await waitUntilObserved(
      run,
      readWritten,
      () =>
        new Failure('NOT_OBSERVED', `the new constraints of ${name} did not appear`, 'run the command again'),
    );
    if ((!isWritten && !run.resumed) || findRunRisk(written)) return;
    if (!restartsTask(requireCluster(deps.clusters, clusterId), read, written))
      return overwritePreviousPin(deps, run, clusterId, written, hostCount);
    // Another write would end the update for Swarm and the agents, and can leave the new task pending for good.
    run.warn(toRestartedWarning(read));
    await awaitTasks(deps, run, target, { clusterId, deadlineSeconds: restartDeadlineSeconds }, read);
    const restarted = await readWritten();
    if (restarted && !findOpenUpdate(restarted))
      await overwritePreviousPin(deps, run, clusterId, restarted, hostCount);
  });

/** @param before the service before its pin changed. */
export const awaitTasks = async (
  deps: PinDeps,
  run: Run,
  target: Target,
  { clusterId, deadlineSeconds }: { clusterId: string; deadlineSeconds: number },
  { service, tasks }: ServiceRead,
): Promise<void> => {
  const options = {
    clusterId,
    serviceId: service.id,
    deadline: computeDeadline(run.clock, run.operation.startedAt, deadlineSeconds),
    previousTaskIds: new Set(run.resumed ? [] : tasks.map(({ id }) => id)),
  };
  await run.step('converge', service.id, (updateStep) =>
    converge(deps.services, run, target, options, updateStep, (done, total) =>
      run.progress({ done, total, unit: 'tasks' }),
    ),
  );
};

/** Records the names of the hosts before and after, for the audit log and for undo. */
export const recordPinChange = (
  run: Run,
  target: Target,
  { name, previous }: PinPlan,
  hostNames: readonly string[],
): void => {
  const subject = target.id ?? name;
  if (run.operation.changes.some(({ path }) => path === `${subject}.pin`)) return;
  run.changed(subject, [{ path: 'pin', old: previous, new: hostNames }]);
};
