// Keeps a maintenance from taking the next node while services still miss the tasks of an earlier one.

import type { Run } from '../../../operations/action.ts';
import { tryOverride } from '../../../operations/validation.ts';
import { computeDeadline } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { releaseFullConfinement } from '../../../swarm/drain/affinities.ts';
import { waitForKnownNodes } from '../../../swarm/drain/await-known-nodes.ts';
import { awaitWorkload, createWorkloadCheck, formatShortfalls } from '../../../swarm/drain/await-workload.ts';
import type { Baseline } from '../../../swarm/drain/baseline.ts';
import { matchesAllConstraints } from '../../../swarm/tasks/constraints.ts';
import { hasNotEnded } from '../../../swarm/tasks/tasks.ts';
import type { MaintenanceDeps } from './deps.ts';
import {
  defaultWorkloadDeadlineSeconds,
  type MaintainedNode,
  type MaintenancePlan,
  type NodeMaintenance,
} from './plan.ts';
import { createServiceRestarter } from './stopped-services.ts';

/** A node that does not become active again gets neither its global services back nor those tied to it. */
export const getExpectedServices = (
  { clusters, state }: MaintenanceDeps,
  { clusterId, baselines, heldServices }: MaintenancePlan,
  nodeId: string,
  { earlier, clusterBaseline }: NodeMaintenance,
): Baseline => {
  const baseline = baselines?.[nodeId] ?? [];
  if (earlier !== 'PAUSE') return clusterBaseline ?? (earlier === 'ACTIVE' ? baseline : []);
  const others = [...requireCluster(clusters, clusterId).nodes.values()].filter(({ id }) => id !== nodeId);
  return (clusterBaseline ?? baseline).filter(({ id }) => {
    const onNode = baseline.find((service) => service.id === id);
    if (!onNode) return true;
    if (heldServices?.[nodeId]?.includes(id)) return false;
    const constraints = state.service(clusterId, id)?.constraints ?? [];
    return !onNode.isGlobal && others.some((node) => matchesAllConstraints(constraints, node));
  });
};

/**
 * Waits until the services of a node that is back are as complete as before its drain.
 * @throws Failure WORKLOAD_INCOMPLETE at the deadline, unless that is overridden.
 */
export const waitForServices = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  { nodeId, target: { name }, work }: MaintainedNode,
): Promise<void> => {
  const baseline = getExpectedServices(deps, plan, nodeId, work);
  if (baseline.length === 0) return;
  const seconds = plan.workloadDeadlineSeconds ?? defaultWorkloadDeadlineSeconds;
  const isOverridden = run.operation.overrides.includes('WORKLOAD_INCOMPLETE');
  const restartService = createServiceRestarter(deps, run, plan.clusterId, nodeId, baseline);
  await run.step('await services', nodeId, async (updateStep) => {
    // A manager that has just started lists the tasks as it stored them, until their nodes report again.
    if (work.causesOutage) await waitForKnownNodes(deps, run, plan.clusterId, seconds * 1_000);
    const missing = await awaitWorkload(
      deps,
      run,
      {
        clusterId: plan.clusterId,
        nodeId,
        baseline,
        node: 'BACK',
        deadline: computeDeadline(run.clock, new Date(work.activatedAt ?? work.since), seconds),
        repair: async (serviceId) => {
          await releaseFullConfinement(deps, run, plan, nodeId, serviceId);
          await restartService(serviceId);
        },
        failFast: isOverridden,
        shouldStop: () => work.waitEndedBy !== undefined,
      },
      updateStep,
    );
    if (missing === null) return;
    if (
      work.waitEndedBy === undefined &&
      !run.cancel.aborted &&
      !tryOverride(run.operation, 'WORKLOAD_INCOMPLETE')
    )
      throw new Failure(
        'WORKLOAD_INCOMPLETE',
        `${name} is back, but its services were not complete after ${seconds} seconds: ${missing}`,
        'repair them, then start the maintenance again for the remaining nodes',
      );
    const message = `stopped waiting for the services of ${name}: ${missing}`;
    run.warn({ code: 'WORKLOAD_INCOMPLETE', message, target: nodeId });
  });
};

/**
 * With several nodes at a time, explains which services of the next node still miss the tasks of a node in
 * maintenance. Returns null if there are none.
 */
export const explainSharedServices = async (
  deps: MaintenanceDeps,
  run: Run,
  { clusterId, baselines }: MaintenancePlan,
  inProgress: ReadonlySet<string>,
  nextId: string,
): Promise<string | null> => {
  const started = [...inProgress].filter((nodeId) => baselines?.[nodeId]?.some(({ isGlobal }) => !isGlobal));
  if (started.length === 0) return null;
  const tasks = await deps.workload.ofNode(clusterId, nextId);
  const serviceIds = new Set(tasks.filter(hasNotEnded).map(({ serviceId }) => serviceId));
  for (const nodeId of started) {
    const baseline = (baselines?.[nodeId] ?? []).filter(
      ({ id, isGlobal }) => !isGlobal && serviceIds.has(id),
    );
    if (baseline.length === 0) continue;
    const check = { clusterId, nodeId, baseline, node: 'LEAVING', otherLeavingIds: inProgress } as const;
    const shortfalls = await createWorkloadCheck(deps, run, check)();
    if (shortfalls.length > 0)
      return `the next node has tasks of incomplete services: ${formatShortfalls(shortfalls)}`;
  }
  return null;
};
