// Finishes the moves that their own operation could not, as soon as that is possible. Each attempt is an audited
// operation.

import * as z from 'zod';
import { computeRetryDelayMs } from '../../../../shared/retry-delay.ts';
import { listTemporaryChanges } from '../../../../shared/temporary-changes.ts';
import { systemActor } from '../../../audit/actor.ts';
import { defineAction } from '../../../operations/action.ts';
import { noEffect } from '../../../operations/task-effect.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { MoveDeps } from './deps.ts';
import { listMoveLocks, listMoveStacks, listMoveTargets, listMoveWrites } from './move.ts';
import { releaseHolders } from './release-holders.ts';
import { settleMove } from './settle.ts';
import { hasPartialCopy, type MoveRecord, mustKeepCopy } from './store.ts';
import { hasUnreadStray, listStrayData, scanStrayNodes } from './stray-data.ts';
import { inspectVolumes } from './transfer/volume-commands.ts';

const actionName = 'finishMove';
const intervalMs = 2_000;
/** The pause after a failed attempt doubles up to the maximum, so that attempts do not fill the audit log. */
const retryDelays = { firstMs: 5_000, maxMs: 600_000 };

type FinisherDeps = Pick<
  MoveDeps,
  'moves' | 'clusters' | 'hosts' | 'commands' | 'services' | 'state' | 'dataTracker' | 'operations'
> &
  Pick<Platform, 'clock' | 'log'>;

/** Only the server starts this action. It has no mutation. */
export const finishMoveAction = (deps: MoveDeps) =>
  defineAction({
    name: actionName,
    permission: 'volume:move',
    implies: ['node:availability', 'node:label', 'service:write'],
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    writesServerData: true,
    input: z.object({ moveId: z.string() }),
    resolve: async ({ moveId }) => {
      const move = deps.moves.find(moveId);
      if (!move) throw new Failure('NOT_FOUND', `the move of operation ${moveId} has finished`);
      const { clusterId } = move;
      // Once the services are settled, their deployments need not wait for the removal of a copy.
      const locks = move.pending.includes('SERVICES')
        ? listMoveLocks(move)
        : listMoveLocks(move).filter((lock) => lock.startsWith('node:'));
      return {
        clusterId,
        affectedStacks: listMoveStacks(move),
        plan: { clusterId, moveId },
        targets: listMoveTargets(move),
        locks,
      };
    },
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    // It completes or reverts a move, whose services must not stay stopped because of a clone.
    writes: ({ moveId }) => {
      const move = deps.moves.find(moveId);
      const writes = move && listMoveWrites(deps, move);
      return writes ? { ...writes, nodes: { ...writes.nodes, allowsClones: true } } : {};
    },
    validate: async () => ({ effect: noEffect }),
    execute: async (run, { moveId }) => {
      const obstacle = deps.moves.find(moveId) && (await settleMove(deps, run, moveId));
      if (obstacle) throw obstacle;
      await run.forEachTarget(async () => undefined);
    },
  });

/** Whether a person has set right what a move from a restored backup had changed. */
const isResolvedByHand = ({ clusters, state }: FinisherDeps, move: MoveRecord): boolean => {
  const { clusterId, operationId, source, target, services } = move;
  const isPaused = [source, target].some(
    ({ nodeId, availability }) =>
      availability === 'ACTIVE' && clusters.find(clusterId)?.nodes.get(nodeId)?.availability === 'PAUSE',
  );
  const isStopped = services.some(({ id }) =>
    listTemporaryChanges(state.service(clusterId, id)?.labels).some(
      (change) => change.kind === 'STOP' && change.operationId === operationId,
    ),
  );
  return state.readAt(clusterId).services !== null && !isPaused && !isStopped;
};

/** Whether a service that lost a volume during the move has been neither started nor removed since. */
const awaitsLostData = ({ state }: FinisherDeps, { clusterId, services, lostVolumes }: MoveRecord): boolean =>
  lostVolumes.length > 0 &&
  (state.readAt(clusterId).services === null ||
    services.some(({ id, replicas }) => replicas > 0 && state.service(clusterId, id)?.replicas === 0));

const isOver = (deps: FinisherDeps, move: MoveRecord): boolean => {
  const { clusterId, target, pending, isRestored } = move;
  const cluster = deps.clusters.find(clusterId);
  if (!cluster || cluster.dissolvedAt) return true;
  if (listStrayData(deps.dataTracker, move).length > 0 || hasUnreadStray(deps, move)) return false;
  if (awaitsLostData(deps, move)) return false;
  if (pending.length === 0) return true;
  if (isRestored) return isResolvedByHand(deps, move);
  const isTargetGone = !deps.hosts.find(target.hostId) && !cluster.nodes.has(target.nodeId);
  return isTargetGone && pending.every((part) => part === 'TARGET');
};

/** It only reads, so that an agent or a manager that stays away causes no operations. */
const canProceed = async (deps: FinisherDeps, move: MoveRecord): Promise<boolean> => {
  const { clusterId, operationId, source, target, volumes, pending, isRestored } = move;
  if (isRestored || pending.length === 0 || !(await deps.services.reachable(clusterId))) return false;
  if (pending.includes('SERVICES') || !hasPartialCopy(move)) return true;
  const names = volumes.map(({ name }) => name);
  const inspect = (hostId: string) => inspectVolumes(deps, hostId, { volumes: names }).catch(ignoreFailure);
  const found = await inspect(target.hostId);
  if (!found) return false;
  if (!found.volumes.some(({ copiedBy }) => copiedBy === operationId)) return true;
  return !mustKeepCopy(move) && (await inspect(source.hostId)) !== null;
};

/** @returns a function that stops it. */
export const startMoveFinisher = (deps: FinisherDeps): (() => Promise<void>) => {
  const { moves, operations, clock, log } = deps;
  const retries = new Map<string, { atMs: number; count: number }>();
  const loop = createLoop({
    intervalMs,
    onError: (err) => log.warn({ err }, 'a move could not be finished'),
    clock,
  });

  const isOpen = (moveId: string): boolean =>
    operations()
      .listOpen()
      .some(
        ({ id, action, plan }) => id === moveId || (action === actionName && Object(plan).moveId === moveId),
      );

  /** While a host with holders is away, the record stays, without anything that a problem would report. */
  const forget = async (move: MoveRecord): Promise<void> => {
    const { operationId: moveId, pending, lostVolumes, strays } = move;
    await scanStrayNodes(deps, move);
    if (moves.get(moveId) !== move || !isOver(deps, move)) return;
    retries.delete(moveId);
    if (pending.length + lostVolumes.length + strays.length > 0)
      await moves.update(moveId, { pending: [], lostVolumes: [], strays: [] });
    await releaseHolders(deps, moveId);
    if (moves.get(moveId).holderHostIds.length === 0) await moves.remove(moveId);
  };

  const finish = async (move: MoveRecord): Promise<void> => {
    const moveId = move.operationId;
    if (isOver(deps, move)) return forget(move);
    const retry = retries.get(moveId);
    if ((retry && retry.atMs > clock.monotonicMs()) || !(await canProceed(deps, move))) return;
    if (loop.signal.aborted) return;
    const requester = { actor: systemActor, requestId: uuidv7(), sourceAddress: null };
    const reason = `left over from the move of ${move.services[0]?.name} to ${move.target.hostname}`;
    await operations().perform(requester, actionName, { moveId, reason });
    const count = retry?.count ?? 0;
    retries.set(moveId, {
      atMs: clock.monotonicMs() + computeRetryDelayMs(retryDelays, count),
      count: count + 1,
    });
  };

  loop.start(async () => {
    for (const { operationId } of moves.list())
      if (!isOpen(operationId)) await finish(moves.get(operationId));
  });
  return loop.stop;
};
