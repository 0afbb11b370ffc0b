// Waits until the next node may start. The node is validated on a fresh read, and again while holding its
// locks.

import type { Run } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { awaitRemedy, type StepReport, type StepStatus } from '../../../operations/step-status.ts';
import { checkGuards } from '../../../operations/validation.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { assertNotCopied } from '../../../swarm/nodes/copied-nodes.ts';
import { toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import { inRequestOrder } from '../../../swarm/nodes/plan.ts';
import { explainSharedServices } from './await-services.ts';
import { explainWaitForClient } from './commands.ts';
import { explainBlockedMoves } from './concurrent-moves.ts';
import type { MaintenanceDeps } from './deps.ts';
import { skipsDrain, validateNode } from './outage.ts';
import type { MaintainedNode, MaintenancePlan, NodeMaintenance } from './plan.ts';
import { explainDataRisk } from './protected-data.ts';
import { causesOutage, getWaitReason, isManagerNode, sortForMaintenance } from './rules.ts';

const pollIntervalMs = 500;
/** After this timeout the rules are checked again, because their result may have changed. */
const lockTimeoutMs = 2_000;

/** A node that may start its maintenance. `release` releases its other locks. */
export type NodeReservation = {
  node: MaintainedNode;
  releaseAvailabilityLock: () => void;
  release: () => void;
};

const getAvailabilityLockKey = (clusterId: string): string => `availability:${clusterId}`;
/** A manager's maintenance also locks role changes, because that manager may be stopped. */
const getNodeLockKeys = (clusterId: string, nodeId: string, isManager: boolean): string[] => [
  `node:${nodeId}`,
  ...(isManager ? [`role:${clusterId}`] : []),
];

const isCancelledOrFailed = ({ cancel, operation }: Run): boolean =>
  cancel.aborted || operation.targets.some(({ state }) => state === 'FAILED' || state === 'UNKNOWN');

/**
 * Rebuilds the reservation of a node that was in progress before a restart. The operation still owns its
 * locks.
 */
export const resumeReservation = async (
  run: Run,
  { clusterId }: MaintenancePlan,
  node: MaintainedNode,
): Promise<NodeReservation> => {
  const acquireHeld = (keys: readonly string[]): Promise<() => void> =>
    run.acquireLocks(
      keys.filter((key) => run.operation.locks.includes(key)),
      lockTimeoutMs,
    );
  return {
    node,
    release: await acquireHeld(getNodeLockKeys(clusterId, node.nodeId, node.work.isManager)),
    releaseAvailabilityLock: await acquireHeld([getAvailabilityLockKey(clusterId)]),
  };
};

/** Returns the ids of the nodes whose maintenance is in progress. */
const getNodesInProgress = ({ operation }: Run): ReadonlySet<string> =>
  new Set(operation.targets.flatMap(({ id, state }) => (id !== null && state === 'RUNNING' ? [id] : [])));

/**
 * Returns why the node cannot start yet, or null if it can.
 * @throws Failure if a guard trips.
 */
const checkNodeCanStart = (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  nodes: readonly NodeObservation[],
  next: NodeObservation,
): StepReport | null => {
  const { maxUnavailable, nodeIds } = plan;
  const inProgress = getNodesInProgress(run);
  const reason = getWaitReason(nodes, next, {
    selection: new Set(nodeIds),
    working: inProgress,
    maxUnavailable,
    allowsOutage: run.operation.overrides.includes('MANAGER_OUTAGE'),
  });
  if (reason !== null) return reason;
  // A node that has just started may not be observed in drain yet.
  const projectedNodes = nodes.map((node) =>
    inProgress.has(node.id) ? { ...node, availability: 'DRAIN' as const } : node,
  );
  checkGuards(
    { guards: validateNode(deps, run.operation, plan.clusterId, projectedNodes, next) },
    run.operation,
  );
  return null;
};

/** A reservation, END if no further node will start, or else the reason for waiting. */
type ReservationAttempt = NodeReservation | 'END' | StepStatus | (string & {});

const isReservation = (attempt: ReservationAttempt): attempt is NodeReservation =>
  typeof attempt === 'object' && 'node' in attempt;

const reserveNode = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  next: NodeObservation,
  target: Target,
): Promise<ReservationAttempt> => {
  const { clusterId } = plan;
  const isManager = isManagerNode(next);
  const releaseAvailabilityLock = await run.acquireLocks([getAvailabilityLockKey(clusterId)], lockTimeoutMs);
  let release = (): void => undefined;
  const releaseLocks = (): void => {
    release();
    releaseAvailabilityLock();
  };
  try {
    release = await run.acquireLocks(getNodeLockKeys(clusterId, next.id, isManager), lockTimeoutMs);
    const { nodes } = await deps.change.readForChange(clusterId);
    const node = nodes.find(({ id }) => id === next.id);
    if (!node) throw new Failure('NODE_NOT_FOUND', `the cluster no longer has ${target.name}`);
    assertNotCopied(deps, node.id);
    const reason =
      isManagerNode(node) === isManager
        ? (explainWaitForClient(deps, run.operation, plan) ?? checkNodeCanStart(deps, run, plan, nodes, node))
        : `the role of ${node.hostname} has just changed`;
    if (reason !== null || plan.paused || isCancelledOrFailed(run)) {
      releaseLocks();
      return reason ?? 'it was paused or has ended';
    }
    const work: NodeMaintenance = {
      reference: toNodeReference(node, nodes),
      phase: 'DRAIN',
      earlier: node.availability,
      since: deps.clock.now().toISOString(),
      wasDown: node.status.state === 'DOWN',
      isManager,
      causesOutage: causesOutage(nodes, node),
      skipsDrain: skipsDrain(deps, clusterId, nodes, node),
      hostsServer: deps.guards.hostsServer(node.id),
      engineVersionBefore: node.engineVersion,
      bootId: null,
      wentOn: null,
      ...(plan.withCommands && { command: { state: 'PENDING' } }),
    };
    plan.works[node.id] = work;
    return { node: { nodeId: node.id, target, work }, releaseAvailabilityLock, release };
  } catch (error) {
    releaseLocks();
    throw error;
  }
};

const tryReserveNextNode = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
): Promise<ReservationAttempt> => {
  const pending = run.operation.targets.filter(({ state }) => state === 'PENDING');
  if (pending.length === 0 || isCancelledOrFailed(run)) return 'END';
  if (plan.paused)
    return {
      detail: `paused by ${plan.paused.by}; to continue, run skep maintenance resume`,
      awaitedAction: 'RUN_COMMAND',
    };
  const clientWait = explainWaitForClient(deps, run.operation, plan);
  if (clientWait !== null) return clientWait;
  try {
    const { nodes } = await deps.change.readForChange(plan.clusterId);
    const missing = pending.find(({ id }) => !nodes.some((node) => node.id === id));
    if (missing) return await failMissingNode(run, missing);
    const pendingIds = pending.flatMap(({ id }) => id ?? []);
    const [next] = sortForMaintenance(inRequestOrder(nodes, pendingIds), plan.managersFirst);
    const target = pending.find(({ id }) => id === next?.id);
    if (!next || !target) return 'END';
    return (
      checkNodeCanStart(deps, run, plan, nodes, next) ??
      (await explainSharedServices(deps, run, plan, getNodesInProgress(run), next.id)) ??
      (await explainBlockedMoves(deps, run, plan, nodes, getNodesInProgress(run), next)) ??
      (await explainDataRisk(deps, run, plan, nodes, next)) ??
      (await reserveNode(deps, run, plan, next, target))
    );
  } catch (error) {
    // These failures are transient: no manager responds, or another operation holds a lock.
    if (error instanceof Failure) return awaitRemedy(error.message, error.details);
    throw error;
  }
};

const failMissingNode = async (run: Run, target: Target): Promise<ReservationAttempt> => {
  await run.runTarget(target, async () => {
    throw new Failure('NODE_NOT_FOUND', `the cluster no longer has ${target.name}`, remedies.listNodes);
  });
  return 'END';
};

/**
 * Waits until the next node may start, and reports the reason in a step.
 * @returns null if no nodes remain or no more may be started.
 */
export const waitForNextNode = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
): Promise<NodeReservation | null> => {
  const first = await tryReserveNextNode(deps, run, plan);
  if (isReservation(first)) return first;
  if (first === 'END') return null;
  return run.step('await turn', null, async (updateStep) => {
    updateStep(first);
    const reservation = await waitFor<NodeReservation | 'END'>(
      run,
      async () => {
        const attempt = await tryReserveNextNode(deps, run, plan);
        if (isReservation(attempt)) return attempt;
        if (attempt === 'END') return 'END';
        updateStep(attempt);
        return null;
      },
      { timeoutMs: Number.POSITIVE_INFINITY, intervalMs: pollIntervalMs },
    );
    return reservation === 'END' ? null : reservation;
  });
};
