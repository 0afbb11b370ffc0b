// Removes the temporary changes that outlived their operation, as soon as that is safe: an affinity whose node has
// returned, or a constraint that a rollback with docker brought back. Each removal is an audited operation.

import * as z from 'zod';
import { isFinal } from '../../../shared/operation-states.ts';
import { isInEffect, listTemporaryChanges, type TemporaryChange } from '../../../shared/temporary-changes.ts';
import { systemActor } from '../../audit/actor.ts';
import { defineAction } from '../../operations/action.ts';
import type { Operations } from '../../operations/operations.ts';
import { noEffect } from '../../operations/task-effect.ts';
import { writesTargetServices } from '../../operations/writes.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import { uuidv7 } from '../../platform/ids.ts';
import { createLoop } from '../../platform/loop.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import type { ClusterReader } from '../clusters/observe/read.ts';
import { getServiceLock, resolveService, type ServicesDeps } from '../services/deps.ts';
import type { ServiceRead } from '../services/read.ts';
import { getRolloutStatus } from '../services/rollout/rollout-status.ts';
import type { SwarmState } from '../services/state.ts';
import { canRemoveNow, removeTemporary } from '../services/temporary/write-temporary.ts';
import { canRelease, keepsData } from './affinities.ts';
import { stableAfterFailureMs } from './await-workload.ts';

const actionName = 'removeTemporaryChanges';
const intervalMs = 5_000;
/** Keeps a removal that always fails from filling the audit log. */
const retryAfterFailureMs = 600_000;

type CleanUpDeps = Pick<ServicesDeps, 'clusters' | 'services'> &
  Pick<ClusterDeps, 'clock'> & { operations: () => Operations };

/** While a task does not run, or runs only between two crashes, Swarm could remove a healthy one instead. */
const isSafeToScaleDown = (read: ServiceRead, now: Date): boolean => {
  const running = read.tasks.filter(({ state }) => state === 'RUNNING');
  return (
    getRolloutStatus(read).isReached &&
    running.every(({ stateAt }) => now.getTime() - Date.parse(stateAt) >= stableAfterFailureMs)
  );
};

/** An unknown operation may belong to another Skep server, so its changes stay. */
const listRemovable = async (
  { clusters, operations, clock }: CleanUpDeps,
  clusterId: string,
  read: ServiceRead,
): Promise<TemporaryChange[]> => {
  const removable: TemporaryChange[] = [];
  const changes = listTemporaryChanges(read.service.labels);
  // Only the move that stopped a service knows on which node its data is.
  if (changes.some((change) => change.kind === 'STOP' && isInEffect(read.stored.spec, change))) return [];
  for (const change of changes) {
    const owner = await operations().find(change.operationId);
    if (!owner || !isFinal(owner.state) || owner.clusterId !== clusterId || !canRemoveNow(read, change))
      continue;
    if (
      change.kind === 'REPLICA' &&
      isInEffect(read.stored.spec, change) &&
      !isSafeToScaleDown(read, clock.now())
    )
      continue;
    if (!keepsData(change) || canRelease(clusters, clusterId, change, read)) removable.push(change);
  }
  return removable;
};

/** Only the server starts this action. It has no mutation. */
export const removeTemporaryChangesAction = (deps: ServicesDeps & CleanUpDeps & { read: ClusterReader }) =>
  defineAction({
    name: actionName,
    permission: 'service:write',
    implies: [],
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    input: z.object({ cluster: z.string(), service: z.string() }),
    resolve: (input, requester) => resolveService(deps, input, requester, {}),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: writesTargetServices,
    validate: async () => ({ effect: noEffect }),
    execute: (run, { clusterId, serviceId }) =>
      run.forEachTarget(async () => {
        const read = await deps.services.one(clusterId, serviceId);
        // After a manager outage, the cache may still list a node as Ready that has yet to reconnect.
        await deps.read.fresh(clusterId);
        for (const change of read ? await listRemovable(deps, clusterId, read) : [])
          await removeTemporary(deps, run, { clusterId, serviceId, change, deadline: run.clock.now() });
      }),
  });

/** @returns a function that stops it. */
export const startCleanUp = (
  deps: CleanUpDeps & Pick<ClusterDeps, 'log'> & { state: SwarmState },
): (() => Promise<void>) => {
  const { clusters, state, operations, clock, log } = deps;
  const retryAtMs = new Map<string, number>();
  const loop = createLoop({
    intervalMs,
    isFixedRate: true,
    onError: (err) => log.warn({ err }, 'temporary changes could not be removed'),
    clock,
  });

  const cleanUpService = async (cluster: string, service: string): Promise<void> => {
    const read = await deps.services.one(cluster, service).catch(ignoreFailure);
    if (!read || (await listRemovable(deps, cluster, read)).length === 0 || loop.signal.aborted) return;
    retryAtMs.set(service, clock.monotonicMs() + retryAfterFailureMs);
    const requester = { actor: systemActor, requestId: uuidv7(), sourceAddress: null };
    const { operation } = await operations().perform(requester, actionName, { cluster, service });
    if (operation.state === 'SUCCEEDED' || operation.failure?.retryable) retryAtMs.delete(service);
  };

  const sweep = async (): Promise<void> => {
    for (const [id, atMs] of retryAtMs) if (atMs <= clock.monotonicMs()) retryAtMs.delete(id);
    const open = operations().listOpen();
    const isOrphan = ({ operationId }: TemporaryChange): boolean =>
      !open.some(({ id }) => id === operationId);
    for (const cluster of clusters.list().filter(({ adoptedAt }) => adoptedAt !== null))
      for (const { id, labels } of state.services(cluster.id)) {
        if (loop.signal.aborted || retryAtMs.has(id) || !listTemporaryChanges(labels).some(isOrphan))
          continue;
        if (!open.some(({ locks }) => locks.includes(getServiceLock(id))))
          await cleanUpService(cluster.id, id);
      }
  };

  loop.start(sweep, { delayMs: intervalMs });
  return loop.stop;
};
