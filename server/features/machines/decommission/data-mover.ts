// Takes the data off the nodes of a decommission: pauses them, and runs each move as a child operation.

import { isDeepStrictEqual } from 'node:util';
import { formatNames } from '../../../../shared/format-names.ts';
import { toSingleLine } from '../../../../shared/printable.ts';
import type { Run } from '../../../operations/action.ts';
import { wasCancelledWithParent } from '../../../operations/child.ts';
import type { Operation } from '../../../operations/operation.ts';
import { skipTarget } from '../../../operations/skip-targets.ts';
import { computeDeadline } from '../../../operations/wait.ts';
import { catchFailure, extendFailure, Failure, toFailureInfo } from '../../../platform/failure.ts';
import { removeAffinities } from '../../../swarm/drain/affinities.ts';
import type { DataMover } from '../../../swarm/drain/data-mover.ts';
import type { DrainDeps } from '../../../swarm/drain/drain-plan.ts';
import { requireNodes } from '../../../swarm/nodes/plan.ts';
import { setAvailability } from '../../../swarm/nodes/requests.ts';
import { restoreAvailability } from '../../../swarm/nodes/restore-availability.ts';
import { retryRead } from '../../../swarm/services/temporary/remove-temporary.ts';
import { addTemporary } from '../../../swarm/services/temporary/write-temporary.ts';
import { type PlannedMove, sumBytes, toMoveInput } from '../../storage/move/plan.ts';
import { toByteProgress } from '../../storage/move/progress.ts';
import { assertNoDataStays, type PlanDeps, planDataMoves, type RetirementPlan } from './plan.ts';

type Deps = DrainDeps & PlanDeps;

const lockTimeoutMs = 600_000;
const affinityTimeoutSeconds = 600;

const toMoveKey = ({ services }: PlannedMove): string => `move ${services[0]?.id}`;
const listNames = (moves: readonly PlannedMove[]): string =>
  formatNames(
    moves.flatMap(({ services }) => services.map(({ name }) => name)),
    3,
  );

const withAvailabilityLock = async (
  run: Run,
  clusterId: string,
  work: () => Promise<unknown>,
): Promise<void> => {
  const release = await run.acquireLocks([`availability:${clusterId}`], lockTimeoutMs);
  await work().finally(release);
};

/**
 * A task that restarts on a paused node would start elsewhere without its data, so each service first gets a temporary
 * constraint, which its move replaces.
 */
const pauseNodes = async (deps: Deps, run: Run, plan: RetirementPlan): Promise<void> => {
  const { clusterId, nodeIds, earlier, dataMoves = [] } = plan;
  const deadline = computeDeadline(run.clock, run.clock.now(), affinityTimeoutSeconds);
  for (const nodeId of nodeIds.filter((id) => earlier[id] === 'ACTIVE'))
    await run.step('pause', nodeId, async () => {
      const waiting = dataMoves
        .flatMap(({ source, services }) => (source.nodeId === nodeId ? services : []))
        .filter(({ name, replicas }) => replicas > 0 && !deps.pins.find(clusterId, name));
      const change = { kind: 'AFFINITY', nodeId, operationId: run.operation.id } as const;
      for (const { id: serviceId } of waiting)
        await addTemporary(deps, run, { clusterId, serviceId, change, deadline });
      if (run.cancel.aborted) return;
      await withAvailabilityLock(run, clusterId, () =>
        setAvailability(deps, run, clusterId, nodeId, 'PAUSE'),
      );
    });
};

/** Counts the bytes of all moves together, so that the progress does not start again with each. */
const createProgressReporter = (run: Run, moves: readonly PlannedMove[], move: PlannedMove) => {
  const index = moves.indexOf(move);
  const countBytes = (items: readonly PlannedMove[]): number =>
    sumBytes(items.flatMap(({ volumes }) => volumes));
  const later = moves.slice(index + 1);
  const [earlierBytes, ownBytes] = [countBytes(moves.slice(0, index)), countBytes([move])];
  const laterSeconds = later.reduce((sum, { downtimeSeconds }) => sum + downtimeSeconds, 0);
  return ({ progress: own }: Operation): void => {
    // A move counts tasks once its data is copied.
    const doneBytes = earlierBytes + (own ? Math.min(own.doneBytes ?? ownBytes, ownBytes) : 0);
    const secondsLeft = own?.secondsLeft ? own.secondsLeft + laterSeconds : null;
    const progress = toByteProgress(doneBytes, countBytes(moves), secondsLeft);
    if (!isDeepStrictEqual(progress, run.operation.progress)) run.progress(progress);
  };
};

const runMove = async (run: Run, moves: readonly PlannedMove[], move: PlannedMove): Promise<void> => {
  const reportProgress = createProgressReporter(run, moves, move);
  const child = await run.child(
    toMoveKey(move),
    async () => (run.cancel.aborted ? null : { mutation: 'moveService', input: toMoveInput(move) }),
    {
      name: 'move data',
      target: move.source.nodeId,
      activity: `moving ${listNames([move])} to ${move.target.hostname}`,
      onPoll: reportProgress,
      tolerates: wasCancelledWithParent,
    },
  );
  if (child?.state !== 'SUCCEEDED') return;
  reportProgress(child);
  const { source, target, services } = move;
  run.changed(
    source.nodeId,
    services.map(({ name }) => ({ path: `data.${name}`, old: source.hostname, new: target.hostname })),
  );
};

/** @returns what stays changed, to be appended to a message. */
const restoreNodes = async (deps: Deps, run: Run, plan: RetirementPlan): Promise<string> => {
  const { clusterId, nodeIds, earlier, dataMoves = [] } = plan;
  const { nodes } = await retryRead(run, () => deps.change.readForChange(clusterId));
  for (const { id, hostname, availability } of nodes.filter((node) => nodeIds.includes(node.id))) {
    if (availability !== 'ACTIVE' && earlier[id] === 'ACTIVE')
      await withAvailabilityLock(run, clusterId, () =>
        restoreAvailability(deps, run, { clusterId, id, hostname, earlier: 'ACTIVE' }),
      );
    await removeAffinities(deps, run, plan, { nodeId: id, includesOtherNodes: false });
  }
  const moved = dataMoves.filter(({ source, volumes }) =>
    volumes.some(({ name }) => deps.dataTracker.findStaleCopy(source.nodeId, name)),
  );
  return `no node has left the swarm${moved.length > 0 ? `, but the data of ${listNames(moved)} has moved` : ''}`;
};

const moveAll = async (
  deps: Deps,
  run: Run,
  plan: RetirementPlan,
  confirm: () => Promise<void>,
): Promise<void> => {
  const { clusterId, nodeIds, dataMoves = [] } = plan;
  // The first child proves that an earlier process has paused the nodes.
  if (dataMoves[0] && !(await deps.operations().findChild(run.operation, toMoveKey(dataMoves[0]))))
    await pauseNodes(deps, run, plan);
  for (const move of dataMoves) await runMove(run, dataMoves, move);
  if (run.cancel.aborted) return;
  await retryRead(run, async () =>
    assertNoDataStays(deps, plan, requireNodes(await deps.change.readForChange(clusterId), nodeIds)),
  );
  await confirm();
};

export const createDataMover = (deps: Deps): DataMover => {
  return {
    validate: (plan, nodes, actor) => planDataMoves(deps, plan, nodes, actor),
    execute: async (run, plan: RetirementPlan, confirm) => {
      if (!plan.dataFailure) {
        const failure = await moveAll(deps, run, plan, confirm).catch(catchFailure);
        if (!failure && !run.cancel.aborted) return;
        if (failure) plan.dataFailure = toFailureInfo(failure);
        await run.persist();
      }
      const restored = await restoreNodes(deps, run, plan).catch(catchFailure);
      const state =
        restored instanceof Failure ? `the nodes could not be restored: ${restored.message}` : restored;
      if (plan.dataFailure)
        throw extendFailure(plan.dataFailure, (text) => `${text}; ${toSingleLine(state)}`);
      for (const target of run.operation.targets) skipTarget(target, `cancelled; ${state}`);
    },
  };
};
