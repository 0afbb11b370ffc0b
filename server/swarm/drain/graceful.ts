// Sets a node to drain after its tasks have moved: keep local data, pause the node, move the tasks, drain it.
// Docker's own drain stops all tasks at once and starts their replacements afterwards (docker/docs#9917).

import { toSingleLine } from '../../../shared/printable.ts';
import { quoteForShell } from '../../../shared/shell-quote.ts';
import {
  listTemporaryChanges,
  type TemporaryChange,
  toTemporaryLabel,
} from '../../../shared/temporary-changes.ts';
import type { Run } from '../../operations/action.ts';
import { checkGuards } from '../../operations/validation.ts';
import {
  catchFailure,
  extendFailure,
  Failure,
  type FailureInfo,
  toFailureInfo,
} from '../../platform/failure.ts';
import { pickFindingDetails } from '../../platform/finding.ts';
import { mutationStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Availability, NodeObservation } from '../clusters/observe/observation.ts';
import type { EmptyDeps } from '../nodes/empty.ts';
import { findNodeReference } from '../nodes/node-reference.ts';
import { requireNodes } from '../nodes/plan.ts';
import { recordRequest, setAvailability } from '../nodes/requests.ts';
import { restoreAvailability } from '../nodes/restore-availability.ts';
import { removeAllTemporary, retryRead } from '../services/temporary/remove-temporary.ts';
import { waitForKnownNodes } from './await-known-nodes.ts';
import { addAndAwaitRestarts } from './await-restarts.ts';
import { type WorkloadDeps, warnOfPendingReplacements } from './await-workload.ts';
import {
  type Baseline,
  type BaselineDeps,
  type BaselinePlan,
  readBaseline,
  recordBaseline,
} from './baseline.ts';
import { type ConfinementSettings, changesPlacement } from './confinement.ts';
import { moveTasks } from './move-tasks.ts';
import { type DrainPurpose, type Moves, planMoves } from './plan-moves.ts';

export type GracefulDeps = EmptyDeps & WorkloadDeps & BaselineDeps;

/** Plans of earlier versions lack these fields. */
export type GracefulPlan = BaselinePlan & {
  graceful?: boolean;
  /** Why a node's move failed, by node id. It is stored first, so that a restart continues to restore the node. */
  moveFailures?: Record<string, FailureInfo>;
  // Plans are stored, so these two keep their older names.
  /** The ids of the services with an affinity to a node, by node id. It reveals one that another client removed. */
  pins?: Record<string, string[]>;
  /** The ids of the services whose replicas wait for a node while the others run on, by node id. */
  heldServices?: Record<string, string[]>;
  /** The ids of the services that were moved away from their data, by an override. */
  leftData?: string[];
  /** The ids of the services whose data the caller has chosen to leave. */
  acceptedData?: string[];
};

export type DrainStart = {
  node: NodeObservation;
  earlier: Availability;
  purpose: DrainPurpose;
  deadline: Date;
};

const isExclusionOf =
  (nodeId: string) =>
  (change: TemporaryChange): boolean =>
    change.kind === 'EXCLUSION' && change.nodeId === nodeId;

/** @throws Failure like `addAndAwaitRestarts`. */
export const addAffinity = async (
  deps: GracefulDeps,
  run: Run,
  plan: GracefulPlan,
  serviceId: string,
  nodeId: string,
  deadline: Date,
): Promise<void> => {
  const change = { kind: 'AFFINITY', nodeId, operationId: run.operation.id } as const;
  await addAndAwaitRestarts(deps, run, { clusterId: plan.clusterId, serviceId, change, deadline });
  if (run.cancel.aborted) return;
  plan.pins = { ...plan.pins, [nodeId]: [...new Set([...(plan.pins?.[nodeId] ?? []), serviceId])] };
};

const addConfinement = async (
  deps: GracefulDeps,
  run: Run,
  plan: GracefulPlan,
  serviceId: string,
  settings: ConfinementSettings,
  deadline: Date,
): Promise<void> => {
  const { clusterId } = plan;
  const { nodeId } = settings;
  const change = { kind: 'CONFINEMENT', operationId: run.operation.id, ...settings } as const;
  // A resumed operation may have written its confinement, with the settings of that time.
  const read = await retryRead(run, () => deps.services.one(clusterId, serviceId));
  const isWritten = listTemporaryChanges(read?.service.labels).some(
    (other) =>
      other.kind === 'CONFINEMENT' && other.nodeId === nodeId && other.operationId === change.operationId,
  );
  if (!isWritten && changesPlacement(settings))
    await addAndAwaitRestarts(deps, run, { clusterId, serviceId, change, deadline });
  if (run.cancel.aborted) return;
  plan.heldServices = { ...plan.heldServices, [nodeId]: [...(plan.heldServices?.[nodeId] ?? []), serviceId] };
};

/** Decides what happens to each service of the node, and keeps those with local data there. */
export const planAndKeepData = async (
  deps: GracefulDeps,
  run: Run,
  plan: GracefulPlan,
  { node: { id: nodeId }, purpose, deadline }: DrainStart,
): Promise<Moves> => {
  const { clusterId } = plan;
  const readMoves = (): Promise<Moves> =>
    retryRead(run, async () => {
      const state = await deps.change.readForChange(clusterId);
      const batches = [requireNodes(state, [nodeId])];
      return planMoves(deps, {
        clusterId,
        actor: run.operation.actor,
        purpose,
        nodes: state.nodes,
        batches,
        leftData: plan.leftData,
        acceptedData: plan.acceptedData,
      });
    });
  let moves = await readMoves();
  if (moves.plain.length > 0) {
    await waitForKnownNodes(deps, run, clusterId);
    moves = await readMoves();
  }
  checkGuards(moves, run.operation);
  moves.warnings.forEach(run.warn);
  plan.leftData = [...new Set([...(plan.leftData ?? []), ...moves.leavingData])];
  const added = plan.pins?.[nodeId] ?? [];
  const withoutAffinity = moves.withAffinity.filter((serviceId) => !added.includes(serviceId));
  const unconfined = moves.confined.filter(
    ({ serviceId }) => !plan.heldServices?.[nodeId]?.includes(serviceId),
  );
  if (withoutAffinity.length + unconfined.length === 0) return moves;
  await run.step('pin', nodeId, async () => {
    for (const serviceId of withoutAffinity) await addAffinity(deps, run, plan, serviceId, nodeId, deadline);
    for (const { serviceId, settings } of unconfined)
      await addConfinement(deps, run, plan, serviceId, settings, deadline);
  });
  return moves;
};

const moveAndDrain = async (
  deps: GracefulDeps,
  run: Run,
  plan: GracefulPlan,
  start: DrainStart,
): Promise<void> => {
  const { node, deadline } = start;
  const { clusterId } = plan;
  const nodeId = node.id;
  // Affinities come first, because a task that restarts while its node is paused starts on another one.
  if (node.availability === 'ACTIVE') {
    await planAndKeepData(deps, run, plan, start);
    if (run.cancel.aborted) return;
    await setAvailability(deps, run, clusterId, nodeId, 'PAUSE');
  }
  // Only now can no further task arrive on the node.
  const { moved } = await planAndKeepData(deps, run, plan, start);
  const services = await selectServicesToMove(deps, run, plan, node, moved);
  if (services.length > 0)
    await run.step('move tasks', nodeId, (updateStep) =>
      moveTasks(deps, run, { clusterId, nodeId, services, deadline }, updateStep),
    );
  if (!run.cancel.aborted) await setAvailability(deps, run, clusterId, nodeId, 'DRAIN');
};

/** After a restart, the services that have their exclusion may have no task on the node any more. */
const selectServicesToMove = async (
  deps: GracefulDeps,
  run: Run,
  plan: GracefulPlan,
  node: NodeObservation,
  moved: readonly string[],
): Promise<Baseline> => {
  const label = toTemporaryLabel({ kind: 'EXCLUSION', nodeId: node.id, operationId: run.operation.id });
  const services = run.resumed ? await retryRead(run, () => deps.services.all(plan.clusterId)) : [];
  const ids = new Set([
    ...moved,
    ...services.filter(({ labels }) => labels.some(({ key }) => key === label)).map(({ id }) => id),
  ]);
  const recorded = await recordBaseline(deps, run, plan, node);
  const isRecorded = (id: string): boolean => recorded.some((service) => service.id === id);
  const current = moved.every(isRecorded) ? [] : await readBaseline(deps, run, plan.clusterId, node.id);
  recorded.push(...current.filter(({ id }) => !isRecorded(id)));
  return recorded.filter(({ id }) => ids.has(id));
};

/**
 * Removes the exclusions before it activates the node, because Swarm would otherwise stop the remaining tasks at once.
 * @returns a description of the node's resulting state.
 */
const restoreNodeAndServices = async (
  deps: GracefulDeps,
  run: Run,
  { clusterId, baselines }: GracefulPlan,
  { node, earlier }: Pick<DrainStart, 'node' | 'earlier'>,
): Promise<string> => {
  const leftovers = await run.step('restore services', node.id, () =>
    removeAllTemporary(deps, run, clusterId, isExclusionOf(node.id)),
  );
  if (leftovers.length > 0) {
    const names = leftovers.map(({ service }) => service.name).join(', ');
    const title = `${node.hostname} stays paused, because ${names} would lose tasks on it`;
    const reference = findNodeReference(deps, node);
    const message = `${title}; once the temporary constraint is gone, run: skep node update --availability ${quoteForShell(earlier.toLowerCase())} ${quoteForShell(reference)}`;
    const restore = skep.setAvailability(earlier, [reference], [node.id]);
    const nextSteps = [
      mutationStep('Once the temporary constraint is gone, restore its availability', restore),
    ];
    run.warn({ code: 'NODE_STAYS_PAUSED', message, title, nextSteps, target: node.id });
    return `${node.hostname} stays paused`;
  }
  const { description } = await restoreAvailability(deps, run, { ...node, clusterId, earlier });
  // Swarm does not bring back a task that has already stopped, and its replacement may keep failing.
  const baseline = (baselines?.[node.id] ?? []).filter(({ isGlobal }) => !isGlobal);
  await warnOfPendingReplacements(deps, run, { clusterId, nodeId: node.id, baseline, node: 'BACK' });
  return description;
};

/** Restores the node and its services, then throws the failure with the state that the node is left in. */
export const failAndRestore = async (
  deps: GracefulDeps,
  run: Run,
  plan: GracefulPlan,
  start: Pick<DrainStart, 'node' | 'earlier'>,
  failure: Failure,
): Promise<never> => {
  plan.moveFailures = { ...plan.moveFailures, [start.node.id]: toFailureInfo(failure) };
  await run.persist();
  const outcome = await restoreNodeAndServices(deps, run, plan, start).catch(catchFailure);
  const state =
    outcome instanceof Failure ? `${start.node.hostname} could not be restored: ${outcome.message}` : outcome;
  throw extendFailure(toFailureInfo(failure), (text) => `${text}; ${toSingleLine(state)}`);
};

/**
 * Records the node's baseline and sets it to drain, gracefully if the plan says so. Affinities stay for the caller to remove.
 * @returns null if the node is in drain. After a cancellation, a description of its restored state.
 * @throws Failure REPLACEMENT_FAILED, a guard, or that of a write. After a graceful attempt, the node is restored.
 */
export const startDrain = async (
  deps: GracefulDeps,
  run: Run,
  plan: GracefulPlan,
  start: DrainStart,
): Promise<string | null> => {
  const { clusterId } = plan;
  const { node } = start;
  if (node.availability === 'DRAIN' && !run.cancel.aborted)
    await recordRequest(deps, run, clusterId, node.id, 'DRAIN');
  // A failed read never blocks a plain drain.
  await recordBaseline(deps, run, plan, node, plan.graceful === true || start.purpose !== 'DRAIN');
  if (!plan.graceful || start.earlier === 'DRAIN') {
    if (node.availability !== 'DRAIN' && !run.cancel.aborted)
      await setAvailability(deps, run, clusterId, node.id, 'DRAIN');
    return null;
  }
  const stored = plan.moveFailures?.[node.id];
  if (stored)
    return failAndRestore(
      deps,
      run,
      plan,
      start,
      new Failure(stored.code, stored.message, stored.hint, pickFindingDetails(stored)),
    );
  if (node.availability !== 'DRAIN' && !run.cancel.aborted) {
    const failure = await moveAndDrain(deps, run, plan, start).catch(catchFailure);
    if (failure) return failAndRestore(deps, run, plan, start, failure);
  }
  if (run.cancel.aborted) return restoreNodeAndServices(deps, run, plan, start);
  await removeAllTemporary(deps, run, clusterId, isExclusionOf(node.id));
  return null;
};
