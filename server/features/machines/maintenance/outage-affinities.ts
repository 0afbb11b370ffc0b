// Gives each service with local data an affinity for a manager outage. A manager that has restarted marks each node
// that does not reconnect in time as Down, and Swarm then starts that node's tasks elsewhere
// (swarmkit manager/dispatcher, markNodesUnknown).

import { flattenLines } from '../../../../shared/printable.ts';
import { isTemporaryConstraint } from '../../../../shared/temporary-changes.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Run } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import { computeDeadline } from '../../../operations/wait.ts';
import { catchFailure, Failure, ignoreFailure } from '../../../platform/failure.ts';
import { serviceSubject } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { addAffinity } from '../../../swarm/drain/graceful.ts';
import { listTasksWithOlderSavedCredentials } from '../../../swarm/services/moved-tasks.ts';
import {
  assertAgentsCanWrite,
  authorizeTemporary,
} from '../../../swarm/services/temporary/authorize-temporary.ts';
import { findUnfinishedUpdate } from '../../../swarm/services/update-status.ts';
import { matchesAllConstraints } from '../../../swarm/tasks/constraints.ts';
import {
  listHomeNodeIds,
  readServicesWithData,
  retryReadServicesWithData,
  type ServiceWithData,
} from './data-homes.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintainedNode, MaintenancePlan } from './plan.ts';

/** `managerIds` are the managers whose restart causes an outage. */
type OutageRequest = { clusterId: string; actor: Actor; graceful: boolean; managerIds: readonly string[] };

/** A service whose data is only on the restarting manager is left to that node's drain. */
const isAtRisk = (
  { clusters }: MaintenanceDeps,
  { clusterId, managerIds }: OutageRequest,
  { service, homes }: ServiceWithData,
): boolean => {
  const nodeIds = listHomeNodeIds(homes);
  if (managerIds.every((managerId) => nodeIds.every((id) => id === managerId))) return false;
  if (nodeIds.length > 1 && service.maxReplicas !== 1) return true;
  const constraints = service.constraints.filter((constraint) => !isTemporaryConstraint(constraint));
  return [...requireCluster(clusters, clusterId).nodes.values()].some(
    (node) => !nodeIds.includes(node.id) && matchesAllConstraints(constraints, node),
  );
};

const toNotPinnedWarning = (
  { clusters }: MaintenanceDeps,
  clusterId: string,
  { id, name }: ServiceWithData['service'],
  reason: string,
): Warning => {
  const update = skep.updateCluster(requireCluster(clusters, clusterId).name, {
    'dispatcher-heartbeat': '20s',
  });
  return {
    code: 'NOT_PINNED',
    message: `${name} is not pinned for the manager outage: ${reason}. If its node reconnects late, Swarm starts it elsewhere without its data. To give nodes more time, an admin can first run: ${update.command}`,
    target: id,
    title: `${name} starts elsewhere without its data if its node reconnects late`,
    subjects: [serviceSubject({ serviceId: id, name }, `is not pinned for the manager outage: ${reason}`)],
    nextSteps: [nextStep('Give nodes more time to reconnect', update)],
  };
};

/** Returns the warnings about one service. It can get an affinity unless one of them is NOT_PINNED. */
const checkAffinity = async (
  deps: MaintenanceDeps,
  { clusterId, actor, graceful }: OutageRequest,
  { service, homes }: ServiceWithData,
): Promise<Warning[]> => {
  const toWarnings = (reason: string): Warning[] => [toNotPinnedWarning(deps, clusterId, service, reason)];
  if (listHomeNodeIds(homes).length > 1) return toWarnings('it has data on several nodes');
  if (!graceful) return toWarnings('only a graceful maintenance (--graceful) pins services');
  const check = async (): Promise<Warning[]> => {
    assertAgentsCanWrite(deps, clusterId);
    const read = await deps.services.one(clusterId, service.id);
    if (!read) return [];
    await authorizeTemporary(deps, actor, clusterId, read);
    const unfinished = findUnfinishedUpdate(read);
    if (unfinished) throw unfinished;
    // Swarm keeps a task that satisfies a new constraint, unless its credentials differ too.
    if (listTasksWithOlderSavedCredentials(read, deps.registries.list(clusterId)).length === 0) return [];
    const message = `Docker may restart ${service.name} on its node when Skep pins it, because it started before its registry credentials were renewed`;
    return [{ code: 'CREDENTIALS_RESTART_TASKS', message, target: service.id }];
  };
  const result = await check().catch(catchFailure);
  return result instanceof Failure
    ? toWarnings(flattenLines([result.message, result.hint].filter(Boolean).join('; ')))
    : result;
};

/** A failed read yields no warning, because the preview of the drain reports it. */
export const previewOutageAffinities = async (
  deps: MaintenanceDeps,
  request: OutageRequest,
): Promise<Warning[]> => {
  if (request.managerIds.length === 0) return [];
  const warnings: Warning[] = [];
  for (const item of (await readServicesWithData(deps, request.clusterId).catch(ignoreFailure)) ?? [])
    if (isAtRisk(deps, request, item)) warnings.push(...(await checkAffinity(deps, request, item)));
  return warnings;
};

/** A service that cannot get one causes a warning. One that has left its data by an override may move again. */
export const addOutageAffinities = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  { nodeId }: MaintainedNode,
): Promise<void> => {
  const { clusterId, graceful = false } = plan;
  const request = { clusterId, actor: run.operation.actor, graceful, managerIds: [nodeId] };
  const eligible: ServiceWithData[] = [];
  for (const item of await retryReadServicesWithData(deps, run, clusterId, plan.leftData)) {
    if (!isAtRisk(deps, request, item)) continue;
    const warnings = await checkAffinity(deps, request, item);
    warnings.forEach(run.warn);
    if (!warnings.some(({ code }) => code === 'NOT_PINNED')) eligible.push(item);
  }
  if (eligible.length === 0) return;
  const deadline = computeDeadline(run.clock, run.clock.now(), plan.drainDeadlineSeconds);
  await run.step('pin', nodeId, async () => {
    for (const { service, homes } of eligible)
      for (const homeId of listHomeNodeIds(homes)) {
        const failure = await addAffinity(deps, run, plan, service.id, homeId, deadline).catch(catchFailure);
        if (failure) run.warn(toNotPinnedWarning(deps, clusterId, service, failure.message));
      }
  });
};
