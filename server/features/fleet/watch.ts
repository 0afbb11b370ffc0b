// The watch of drift: holds each declared cluster against its document, and tells what differs. It never changes anything.

import { system } from '../../audit/actor.ts';
import type { Operations } from '../../operations/operations.ts';
import { Failure } from '../../platform/failure.ts';
import { createWakeSignal, type WakeSignal } from '../../platform/wake-signal.ts';
import type { Cluster } from '../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import type { Declarations } from './declarations.ts';
import type { FleetPlanner } from './fleet-plan.ts';

export type WatchDrift = {
  /** Resolves when nothing of it is under way any more. */
  stop(): Promise<void>;
};

/** Changes come in bursts; one look answers them all. */
const debounceMs = 50;
const requester = { actor: system, requestId: 'drift', sourceAddress: null };

/** Of what a document can say about nodes; a node that is unchanged keeps its identity. */
const isSameSwarm = (a: Cluster, b: Cluster): boolean =>
  a.nodes.size === b.nodes.size &&
  a.name === b.name &&
  [...a.nodes].every(([id, node]) => b.nodes.get(id) === node) &&
  JSON.stringify(a.swarm) === JSON.stringify(b.swarm);

/** @param intervalMs between two looks without a change that was seen. */
export const createWatchDrift = ({
  declarations,
  clusters,
  operations,
  planFleet,
  onObjects,
  intervalMs,
  clock,
  log,
}: Pick<ClusterDeps, 'clusters' | 'clock' | 'log'> & {
  declarations: Declarations;
  operations: Operations;
  planFleet: FleetPlanner;
  /** Tells of clusters whose services, networks, secrets or configs changed. */
  onObjects: (listener: (clusterId: string) => void) => void;
  intervalMs: number;
}): WatchDrift => {
  const stopping = new AbortController();
  const wakeSignals = new Map<string, WakeSignal>();
  const seen = new Map<string, Cluster>();
  const loops = new Set<Promise<void>>();
  let turn: Promise<unknown> = Promise.resolve();

  /** What is on its way to another document is no drift from the one before. */
  const isApplied = (clusterId: string): boolean =>
    operations
      .listOpen()
      .some((one) => one.action === 'applyFleet' && one.clusterId === clusterId && one.state !== 'QUEUED');

  const look = async (clusterId: string): Promise<void> => {
    const declaration = declarations.find(clusterId);
    const cluster = clusters.find(clusterId);
    if (!declaration || stopping.signal.aborted) return;
    if (!cluster || cluster.dissolvedAt) return declarations.forget(clusterId, null);
    if (isApplied(clusterId)) return;
    const began = clock.now();
    try {
      // By its id: somebody may have renamed it since.
      const document = { ...(await planFleet.parse(declaration.document)), cluster: clusterId };
      const { differences } = await planFleet.plan(document, requester);
      if (stopping.signal.aborted || isApplied(clusterId)) return;
      await declarations.recordDrift(clusterId, declaration.operationId, differences, began);
    } catch (error) {
      if (stopping.signal.aborted) return;
      const failure = error instanceof Error ? error : new Error(String(error));
      if (!(error instanceof Failure))
        log.error({ err: error, cluster: clusterId }, 'drift could not be seen');
      declarations.recordFailure(clusterId, failure);
    }
  };

  /** One at a time over all clusters: each reads all of one from its managers. */
  const lookInTurn = (clusterId: string): Promise<void> => {
    const mine = turn.then(() => look(clusterId));
    turn = mine.catch(() => undefined);
    return mine;
  };

  const watch = async (clusterId: string, wakeSignal: WakeSignal): Promise<void> => {
    while (!stopping.signal.aborted && declarations.find(clusterId)) {
      // Listening before looking: what changes meanwhile is looked at again.
      const hint = wakeSignal.wait(intervalMs, stopping.signal);
      await lookInTurn(clusterId).catch((error: unknown) =>
        log.error({ err: error, cluster: clusterId }, 'drift could not be kept'),
      );
      if ((await hint) === 'woken') await clock.delay(debounceMs);
    }
  };

  const begin = (clusterId: string): void => {
    const known = wakeSignals.get(clusterId);
    known?.wake();
    if (known || stopping.signal.aborted) return;
    const wakeSignal = createWakeSignal(clock);
    wakeSignals.set(clusterId, wakeSignal);
    const loop = watch(clusterId, wakeSignal).finally(() => {
      wakeSignals.delete(clusterId);
      loops.delete(loop);
      // Declared again in the moment in which it ended.
      if (declarations.find(clusterId)) begin(clusterId);
    });
    loops.add(loop);
  };

  for (const { clusterId } of declarations.list()) begin(clusterId);
  declarations.onDeclared(begin);
  onObjects((id) => wakeSignals.get(id)?.wake());
  clusters.onForgotten((id) => wakeSignals.get(id)?.wake());
  clusters.onChange((cluster) => {
    const wakeSignal = wakeSignals.get(cluster.id);
    if (!wakeSignal) return;
    const before = seen.get(cluster.id);
    seen.set(cluster.id, cluster);
    if (!before || before.dissolvedAt !== cluster.dissolvedAt || !isSameSwarm(before, cluster))
      wakeSignal.wake();
  });

  return {
    stop: async () => {
      stopping.abort();
      await Promise.allSettled([...loops]);
    },
  };
};
