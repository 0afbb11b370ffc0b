// Ends a move: before the switch it puts everything back, after it it goes forward. Every step can be repeated.

import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import {
  addTemporaryChange,
  listTemporaryChanges,
  stripTemporaryChanges,
} from '../../../../shared/temporary-changes.ts';
import type { Run } from '../../../operations/action.ts';
import { computeDeadline, waitFor } from '../../../operations/wait.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { catchFailure, Failure, ignoreFailure } from '../../../platform/failure.ts';
import { canRelease } from '../../../swarm/drain/affinities.ts';
import { writePinLabels } from '../../../swarm/services/data/pins/labels.ts';
import {
  getPinSpecChange,
  toPinAccessRequest,
  withPin,
} from '../../../swarm/services/data/pins/write-spec.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import { hasFailed } from '../../../swarm/services/rollout/rollout-status.ts';
import { retryRead } from '../../../swarm/services/temporary/remove-temporary.ts';
import { removeTemporary } from '../../../swarm/services/temporary/write-temporary.ts';
import { writeSpec } from '../../../swarm/services/write-housekeeping.ts';
import { hasNotEnded, isRunning } from '../../../swarm/tasks/tasks.ts';
import { confirmSource } from './confirm-source.ts';
import { waitForAgents } from './copy-data.ts';
import type { MoveDeps } from './deps.ts';
import { removeConstraints } from './host-constraints.ts';
import { keepStoppedIfLost, recordLostCopies } from './lost-volumes.ts';
import type { MovedService, MoveNode } from './plan.ts';
import { readMovedService, toSourceAffinity, unpauseNode, writeMoveParts } from './quiesce.ts';
import { releaseHolders } from './release-holders.ts';
import { readIdleServices } from './source-writes.ts';
import { hasPartialCopy, type MovePart, type MoveRecord } from './store.ts';
import { scanStrayNodes } from './stray-data.ts';
import { inspectVolumes, removeVolumeCopy } from './transfer/volume-commands.ts';

/** After this time the constraint alone keeps a task with its data, and problems say why it does not run. */
const startTimeoutMs = 120_000;
const unpinTimeoutSeconds = 20;

type Placement = {
  home: MoveNode;
  /** Returns the spec that keeps a service on `home`, with its replicas. */
  toDesired(spec: ServiceSpec, service: MovedService): ServiceSpec;
};

const markDone = ({ moves }: MoveDeps, { operationId }: MoveRecord, part: MovePart): Promise<void> =>
  moves.update(operationId, { pending: moves.get(operationId).pending.filter((other) => other !== part) });

const isPending = ({ moves }: MoveDeps, { operationId }: MoveRecord, part: MovePart): boolean =>
  moves.get(operationId).pending.includes(part);

const restoreNode = async (deps: MoveDeps, run: Run, move: MoveRecord, part: MovePart): Promise<void> => {
  if (!isPending(deps, move, part)) return;
  await unpauseNode(deps, run, move, part === 'SOURCE' ? move.source : move.target);
  await markDone(deps, move, part);
};

/** @returns the reads of the services, or null if one of them had to be written. */
const placeServices = async (
  deps: MoveDeps,
  run: Run,
  move: MoveRecord,
  { toDesired }: Placement,
): Promise<ServiceRead[] | null> => {
  const reads: ServiceRead[] = [];
  let isWritten = false;
  for (const service of move.services) {
    const read = await readMovedService(deps, run, move.operationId, service);
    if (!read) continue;
    reads.push(read);
    if (await writeMoveParts(deps, run, move.clusterId, read, toDesired(read.stored.spec, service)))
      isWritten = true;
  }
  return isWritten ? null : reads;
};

const hasStarted = (
  { clusters }: MoveDeps,
  { service, tasks }: ServiceRead,
  { nodeId }: MoveNode,
  move: MoveRecord,
): boolean => {
  const atHome = tasks.filter((task) => task.nodeId === nodeId);
  // A node that is down never reports the end of its tasks.
  const isUp = (id: string | null): boolean =>
    clusters.find(move.clusterId)?.nodes.get(id ?? '')?.status.state === 'READY';
  if (tasks.some((task) => task.nodeId !== nodeId && hasNotEnded(task) && isUp(task.nodeId))) return false;
  return (
    atHome.filter(isRunning).length >= (service.replicas ?? 0) ||
    atHome.some((task) => hasFailed(task) && !move.knownTaskIds.includes(task.id))
  );
};

/** The managers list a node as Ready for some seconds after its engine has died. */
const isEngineDown = async (deps: MoveDeps, { hostId }: MoveNode): Promise<boolean> => {
  const result = await inspectVolumes(deps, hostId, { volumes: [] }).catch(catchFailure);
  return result instanceof Failure && ['ENGINE_UNREACHABLE', 'ENGINE_TIMEOUT'].includes(result.code);
};

/**
 * Writes the placement again whenever a deployment with docker drops it, until the tasks have started.
 * @throws Failure NOT_OBSERVED unless the services have that placement in the end.
 */
const waitForStart = async (
  deps: MoveDeps,
  run: Run,
  move: MoveRecord,
  placement: Placement,
): Promise<readonly ServiceRead[]> => {
  const { home } = placement;
  let placed: ServiceRead[] | null = null;
  const poll = async (): Promise<ServiceRead[] | null> => {
    placed = await placeServices(deps, run, move, placement);
    const node = deps.clusters.find(move.clusterId)?.nodes.get(home.nodeId);
    const canStart = node?.availability === 'ACTIVE' && node.status.state === 'READY';
    if (!canStart) return placed;
    const isStarted = placed?.every((read) => hasStarted(deps, read, home, move));
    return isStarted && !(await isEngineDown(deps, home)) ? placed : null;
  };
  const reads = (await waitFor(run, poll, { timeoutMs: startTimeoutMs, intervalMs: 250 })) ?? placed;
  if (reads) return reads;
  throw new Failure('NOT_OBSERVED', `the constraint for ${home.hostname} did not stay in the services`);
};

/** Refuses if a copy may hold data that exists nowhere else. */
const removeCopies = async (deps: MoveDeps, run: Run, move: MoveRecord): Promise<void> => {
  const { operationId, source, target, volumes } = move;
  const found = await inspectVolumes(deps, target.hostId, { volumes: volumes.map(({ name }) => name) });
  const copies = found.volumes.filter(({ copiedBy }) => copiedBy === operationId);
  if (copies.some(({ containers }) => containers.length > 0))
    await deps.moves.update(operationId, { isCopyUsed: true });
  if (copies.length > 0 && deps.moves.get(operationId).isCopyUsed)
    throw new Failure('IN_USE', `a container has used the unfinished copy on ${target.hostname}`);
  if (copies.length > 0 && !(await confirmSource(deps, operationId, run.signal))) {
    await deps.moves.update(operationId, {
      sourceDoubt: deps.moves.get(operationId).sourceDoubt ?? 'UNREACHABLE',
    });
    throw new Failure(
      'IN_USE',
      `the copy on ${target.hostname} is kept, because ${source.hostname} has not confirmed that its data is unchanged`,
    );
  }
  // This also ends an import that is still running, and so is needed for the volumes that were not found.
  for (const { name: volume } of volumes)
    await removeVolumeCopy(deps, { hostId: target.hostId, volume, operationId });
};

const putBack = async (deps: MoveDeps, run: Run, move: MoveRecord): Promise<void> => {
  const { clusterId, source, target } = move;
  const pin = toSourceAffinity(move);
  if (isPending(deps, move, 'SERVICES')) {
    // This comes first, because it ends a task that a deployment with docker has started on a third node.
    await placeServices(deps, run, move, {
      home: source,
      toDesired: (spec) => addTemporaryChange(spec, pin),
    });
    await confirmSource(deps, move.operationId, run.signal);
    const placement: Placement = {
      home: source,
      toDesired: (spec) =>
        keepStoppedIfLost(deps, move, addTemporaryChange(stripTemporaryChanges(spec), pin)),
    };
    await placeServices(deps, run, move, placement);
    await failpoint('move.reverting');
    await restoreNode(deps, run, move, 'SOURCE');
    const reads = await run.step('restart', null, () => waitForStart(deps, run, move, placement));
    await markDone(deps, move, 'SERVICES');
    // A constraint that has to stay is removed by swarm/drain/clean-up.ts as soon as the service runs.
    for (const { service } of reads.filter((read) => canRelease(deps.clusters, clusterId, pin, read))) {
      const deadline = computeDeadline(run.clock, run.clock.now(), unpinTimeoutSeconds);
      const write = { clusterId, serviceId: service.id, change: pin, deadline };
      await removeTemporary(deps, run, write).catch(ignoreFailure);
    }
    if (hasPartialCopy(move))
      await deps.moves.update(move.operationId, { idleServices: await readIdleServices(deps, run, move) });
  }
  await failpoint('move.restarted');
  if (hasPartialCopy(move)) await run.step('remove copy', target.nodeId, () => removeCopies(deps, run, move));
  await failpoint('move.copyRemoved');
  await restoreNode(deps, run, move, 'TARGET');
};

const goForward = async (deps: MoveDeps, run: Run, move: MoveRecord): Promise<void> => {
  const { clusterId, target, services } = move;
  if (isPending(deps, move, 'SERVICES')) {
    for (const { name } of services) await retryRead(run, () => writePinLabels(deps, run, clusterId, name));
    await failpoint('move.labelled');
    if (run.resumed) await waitForAgents(deps, run, [target]);
    await recordLostCopies(deps, move);
    const placement: Placement = {
      home: target,
      toDesired: (spec, { replacedConstraints }) =>
        keepStoppedIfLost(
          deps,
          move,
          withPin(removeConstraints(stripTemporaryChanges(spec), replacedConstraints), 1),
        ),
    };
    await placeServices(deps, run, move, placement);
    await failpoint('move.pinned');
    await restoreNode(deps, run, move, 'TARGET');
    // The source stays paused meanwhile, so that no deployment with docker can start a task on the stale copy.
    const reads = await run.step('start', null, () => waitForStart(deps, run, move, placement));
    await failpoint('move.started');
    // `docker service rollback` would return to the stopped service on the source.
    for (const read of reads) {
      const { previous } = read.stored;
      if (previous && (listTemporaryChanges(previous.Labels).length > 0 || getPinSpecChange(previous, 1)))
        await writeSpec(deps, run, clusterId, read, {}, {}, false, toPinAccessRequest(read));
    }
    await waitForStart(deps, run, move, placement);
    await markDone(deps, move, 'SERVICES');
  }
  await restoreNode(deps, run, move, 'SOURCE');
};

/**
 * The caller holds the locks of the move. A cancellation does not end it.
 * @returns what keeps it from finishing now, or null. finish.ts then tries again later.
 */
export const settleMove = async (deps: MoveDeps, run: Run, moveId: string): Promise<Failure | null> => {
  const move = deps.moves.get(moveId);
  const settle = move.phase === 'SWITCHED' ? goForward : putBack;
  const obstacle = (await settle(deps, run, move).catch(catchFailure)) ?? null;
  run.setUnknown(false);
  await scanStrayNodes(deps, deps.moves.get(moveId));
  if (!obstacle && deps.moves.get(moveId).lostVolumes.length === 0) await releaseHolders(deps, moveId);
  if (obstacle) await deps.moves.update(moveId, { obstacle: obstacle.message });
  return obstacle;
};
