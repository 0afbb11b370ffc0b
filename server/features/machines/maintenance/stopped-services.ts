// Handles servers that Swarm does not start again after a drain or a restart: because of their restart policy, or because
// they were changed while they waited.

import { kindLabel } from '../../../../shared/kind-settings.ts';
import type { Run } from '../../../operations/action.ts';
import type { Guard, Warning } from '../../../operations/operation.ts';
import { catchFailure, ignoreFailure } from '../../../platform/failure.ts';
import { serviceSubject } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import type { Baseline, BaselineDeps } from '../../../swarm/drain/baseline.ts';
import type { MovesRequest } from '../../../swarm/drain/plan-moves.ts';
import { getServiceLock } from '../../../swarm/services/deps.ts';
import {
  getServiceKind,
  isKnownServer,
  restartsAfterSuccess,
} from '../../../swarm/services/kinds/service-kind.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import { canReplaceWaitingTasks, mayBeStranded } from '../../../swarm/services/stranded-tasks.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { authorizeTemporary } from '../../../swarm/services/temporary/authorize-temporary.ts';
import { findUnfinishedUpdate } from '../../../swarm/services/update-status.ts';
import { forceUpdate } from '../../../swarm/services/write-housekeeping.ts';
import { matchesAllConstraints } from '../../../swarm/tasks/constraints.ts';
import { getTaskRequirements } from '../../../swarm/tasks/task-requirements.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import type { MaintenanceDeps } from './deps.ts';
import { skipsDrain } from './outage.ts';

const lockTimeoutMs = 2_000;
/** How long Swarm gets to place a waiting task by itself once a node fits. */
const schedulerGraceMs = 5_000;

const listLiveTasks = ({ tasks }: ServiceRead) =>
  tasks.filter(({ desiredState }) => ['READY', 'RUNNING'].includes(desiredState));

/** Whether a forced update would neither replace a task on another node, nor start one away from its data. */
const canForceUpdate = (
  { clusters }: MaintenanceDeps,
  clusterId: string,
  nodeId: string,
  read: ServiceRead,
): boolean =>
  listLiveTasks(read).every((task) => task.nodeId === nodeId || task.nodeId === null) &&
  (read.service.mounts.length === 0 ||
    [...requireCluster(clusters, clusterId).nodes.values()].every(
      (node) => node.id === nodeId || !matchesAllConstraints(read.service.constraints, node),
    ));

/** Names the services that neither Swarm nor Skep would start again. With `on-failure`, the exit code decides. */
export const validateRestartPolicies = async (
  deps: MaintenanceDeps,
  { clusterId, actor, nodes, batches }: MovesRequest,
  moves: { moved: readonly string[]; withAffinity: readonly string[] } | null,
): Promise<{ guards: Guard[]; warnings: Warning[] }> => {
  const guards: Guard[] = [];
  const warnings: Warning[] = [];
  const targets = batches.flat();
  const undrained = targets.filter((node) => skipsDrain(deps, clusterId, nodes, node));
  for (const service of (await deps.services.all(clusterId).catch(ignoreFailure)) ?? []) {
    const { id, name, mode, restartPolicy } = service;
    const isNeverRestarted = restartPolicy?.condition === 'none';
    const stopping = isNeverRestarted && !moves?.moved.includes(id) ? targets : undrained;
    if (mode !== 'REPLICATED' || restartsAfterSuccess(service) || stopping.length === 0) continue;
    const read = await deps.services.one(clusterId, id).catch(ignoreFailure);
    if (!read || getServiceKind(read).kind !== 'server') continue;
    const node = stopping.find((target) => listLiveTasks(read).some(({ nodeId }) => nodeId === target.id));
    if (!node) continue;
    const denial = await authorizeTemporary(deps, actor, clusterId, read).catch(catchFailure);
    const canRestart =
      !denial && (moves?.withAffinity.includes(id) || canForceUpdate(deps, clusterId, node.id, read));
    if (canRestart && isKnownServer(read, deps.clock.now())) continue;
    const update = canRestart
      ? skep.labelService(name, kindLabel, 'server')
      : skep.updateService(name, { 'restart-condition': 'any' });
    const message = `${name} has the restart condition ${restartPolicy?.condition}, so its task on ${node.hostname} ${isNeverRestarted ? 'would' : 'may'} not start again; if it ends by itself, such as a migration, wait for its end; if it is a server, run: ${update.command}`;
    const finding = {
      message,
      title: `the task of ${name} on ${node.hostname} ${isNeverRestarted ? 'would' : 'may'} not start again`,
      subjects: [
        serviceSubject(
          { serviceId: id, name },
          `has the restart condition ${restartPolicy?.condition}, so its task stays stopped`,
        ),
      ],
      nextSteps: [
        nextStep(`If ${name} ends by itself, such as a migration, wait for its end`),
        nextStep(`If ${name} is a server, let it start again`, update),
      ],
    };
    if (isNeverRestarted) guards.push({ guard: 'WORKLOAD_INCOMPLETE', ...finding });
    else warnings.push({ code: 'WORKLOAD_INCOMPLETE', ...finding, target: id });
  }
  return { guards, warnings };
};

const isStranded = (
  { explainTask }: MaintenanceDeps,
  clusterId: string,
  read: { service: Service; tasks: readonly Task[] },
): boolean => {
  const { service, tasks } = read;
  const task = tasks.find((candidate) => mayBeStranded(service, candidate));
  return (
    task !== undefined &&
    canReplaceWaitingTasks(read) &&
    explainTask.hasFittingNode(clusterId, getTaskRequirements(task.spec, service.ports), service.id)
  );
};

/** Returns a function that forces one update of an incomplete server whose slots Swarm has left empty or stranded. */
export const createServiceRestarter = (
  deps: MaintenanceDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
  baseline: Baseline,
): ((serviceId: string) => Promise<void>) => {
  const pending = new Map(baseline.map((service) => [service.id, service]));
  const strandedSinceMs = new Map<string, number>();
  const staysStranded = (serviceId: string): boolean => {
    const service = deps.state.service(clusterId, serviceId);
    const nowMs = run.clock.monotonicMs();
    if (!service || !isStranded(deps, clusterId, { service, tasks: deps.state.tasks(clusterId, serviceId) }))
      strandedSinceMs.delete(serviceId);
    else if (!strandedSinceMs.has(serviceId)) strandedSinceMs.set(serviceId, nowMs);
    return nowMs - (strandedSinceMs.get(serviceId) ?? nowMs) >= schedulerGraceMs;
  };
  return async (serviceId) => {
    const before = pending.get(serviceId);
    if (!before || run.cancel.aborted) return;
    const wasStranded = staysStranded(serviceId);
    if (!before.mayNeedRestart && !wasStranded) return;
    const release = await run.acquireLocks([getServiceLock(serviceId)], lockTimeoutMs);
    try {
      const read = await deps.services.one(clusterId, serviceId);
      if (!read || !canForceUpdate(deps, clusterId, nodeId, read) || findUnfinishedUpdate(read)) return;
      const needed = Math.min(before.running, read.service.replicas ?? before.running);
      const isStopped = before.mayNeedRestart && listLiveTasks(read).length < needed;
      if (!isStopped && !(wasStranded && isStranded(deps, clusterId, read))) return;
      pending.delete(serviceId);
      await run.step('restart service', serviceId, () => forceUpdate(deps, run, clusterId, read));
    } finally {
      release();
    }
  };
};

/** Returns the ids of the servers that have a running task. */
export const listRunningServers = ({ state }: BaselineDeps, clusterId: string): string[] =>
  state.services(clusterId).flatMap((service) => {
    const tasks = state.tasks(clusterId, service.id);
    return tasks.some((task) => task.state === 'RUNNING') &&
      getServiceKind({ service, tasks }).kind === 'server'
      ? [service.id]
      : [];
  });

/** A server that stops before its node's turn is in no baseline, so no step waits for it. */
export const warnOfStoppedServers = async (
  deps: MaintenanceDeps,
  run: Run,
  clusterId: string,
  serviceIds: readonly string[],
): Promise<void> => {
  const runningIds = new Set(listRunningServers(deps, clusterId));
  for (const id of serviceIds.filter((serviceId) => !runningIds.has(serviceId))) {
    const read = await deps.services.one(clusterId, id).catch(ignoreFailure);
    if (!read?.service.replicas || listLiveTasks(read).length > 0 || getServiceKind(read).kind !== 'server')
      continue;
    const message = `${read.service.name} has stopped during the maintenance, and Docker does not restart it; for the cause and the next step, run: skep problems`;
    const { name } = read.service;
    run.warn({
      code: 'WORKLOAD_INCOMPLETE',
      message,
      target: id,
      title: `${name} has stopped during the maintenance`,
      subjects: [serviceSubject({ serviceId: id, name }, 'is not restarted by Docker')],
      nextSteps: [nextStep('See the cause and the next step', skep.listProblems())],
    });
  }
};
