// Watches for drift: compares each declared cluster with its document and records the differences. It never
// changes the cluster.

import { systemActor } from '../../../audit/actor.ts';
import type { Operations } from '../../../operations/operations.ts';
import { Failure } from '../../../platform/failure.ts';
import { createLoop, type Loop } from '../../../platform/loop.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import type { Declarations } from './declarations.ts';
import { selectDrift } from './drift.ts';
import type { FleetPlanner } from './fleet-plan.ts';

export type DriftWatcher = {
  /** Resolves when all running checks have finished. */
  stop(): Promise<void>;
};

/** Changes arrive in bursts, and one check covers a whole burst. */
const debounceMs = 50;
const requester = { actor: systemActor, requestId: 'drift', sourceAddress: null };

/** Compares what a document can declare about nodes. An unchanged node keeps its object identity. */
const isSameSwarm = (a: Cluster, b: Cluster): boolean =>
  a.nodes.size === b.nodes.size &&
  a.name === b.name &&
  [...a.nodes].every(([id, node]) => b.nodes.get(id) === node) &&
  JSON.stringify(a.swarm) === JSON.stringify(b.swarm);

/** @param intervalMs the time between checks when no change is observed. */
export const createDriftWatcher = ({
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
  /** Subscribes to changes of a cluster's services, networks, secrets or configs. */
  onObjects: (listener: (clusterId: string) => void) => void;
  intervalMs: number;
}): DriftWatcher => {
  let isStopped = false;
  const loops = new Map<string, Loop>();
  const lastObserved = new Map<string, Cluster>();
  let queue: Promise<unknown> = Promise.resolve();

  /** While a new document is being applied, differences from the previous one are not drift. */
  const isBeingApplied = (clusterId: string): boolean =>
    operations
      .listOpen()
      .some(
        (operation) =>
          operation.action === 'applyFleet' &&
          operation.clusterId === clusterId &&
          operation.state !== 'QUEUED',
      );

  const checkDrift = async (clusterId: string): Promise<void> => {
    const declaration = declarations.find(clusterId);
    const cluster = clusters.find(clusterId);
    if (!declaration || isStopped) return;
    if (!cluster || cluster.dissolvedAt) return declarations.forget(clusterId, null);
    if (isBeingApplied(clusterId)) return;
    const startedAt = clock.now();
    try {
      // Use the id, because the cluster may have been renamed.
      const document = { ...(await planFleet.parse(declaration.document)), cluster: clusterId };
      const { differences } = await planFleet.plan(document, requester, null, { specsOnly: true });
      if (isStopped || isBeingApplied(clusterId)) return;
      const drift = selectDrift(differences, declaration.drift.differences);
      await declarations.recordDrift(clusterId, declaration.operationId, drift, startedAt);
    } catch (error) {
      if (isStopped) return;
      const failure = error instanceof Error ? error : new Error(String(error));
      if (!(error instanceof Failure))
        log.error({ err: error, cluster: clusterId }, 'drift could not be seen');
      declarations.recordFailure(clusterId, failure);
    }
  };

  /** Checks run one at a time across all clusters, because each reads a whole cluster from its managers. */
  const enqueueCheck = (clusterId: string): Promise<void> => {
    const check = queue.then(() => checkDrift(clusterId));
    queue = check.catch(() => undefined);
    return check;
  };

  const startWatching = (clusterId: string): void => {
    const existing = loops.get(clusterId);
    existing?.wake();
    if (existing || isStopped) return;
    const loop = createLoop({
      intervalMs,
      isFixedRate: true,
      debounceMs,
      onError: (err) => log.error({ err, cluster: clusterId }, 'drift could not be kept'),
      clock,
    });
    loops.set(clusterId, loop);
    loop.start(() => {
      if (declarations.find(clusterId)) return enqueueCheck(clusterId);
      loops.delete(clusterId);
      return void loop.stop();
    });
  };

  for (const { clusterId } of declarations.list()) startWatching(clusterId);
  declarations.onDeclared(startWatching);
  onObjects((id) => loops.get(id)?.wake());
  clusters.onForgotten((id) => loops.get(id)?.wake());
  clusters.onChange((cluster) => {
    const loop = loops.get(cluster.id);
    if (!loop) return;
    const before = lastObserved.get(cluster.id);
    lastObserved.set(cluster.id, cluster);
    if (!before || before.dissolvedAt !== cluster.dissolvedAt || !isSameSwarm(before, cluster)) loop.wake();
  });

  return {
    stop: async () => {
      isStopped = true;
      await Promise.all([...loops.values()].map((loop) => loop.stop()));
    },
  };
};
