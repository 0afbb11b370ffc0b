// Checks whether services have changed since they were read. All callers of a cluster share one check, whose responses
// contain only the changes.
import type { Clock } from '../../../shared/clock.ts';
import type { Task } from '../tasks/tasks.ts';
import { maxServicesById, type ReadChanges } from './read-changes.ts';
import type { SwarmState } from './state.ts';
import type { Service } from './swarm-service.ts';

type ServiceSnapshot = { service: Service; tasks: readonly Task[] };
type Waiter = { snapshot: ServiceSnapshot; signal: AbortSignal; resolve(confirmedAt: Date | null): void };

/** The engine lists all tasks of the checked services, so the interval grows with their number. */
const intervalMs = { min: 250, perService: 5, max: 1_000 };

export const isSameSnapshot = (a: ServiceSnapshot, b: ServiceSnapshot): boolean => {
  if (a.service.version !== b.service.version || a.tasks.length !== b.tasks.length) return false;
  if (a.service.updateStatus?.state !== b.service.updateStatus?.state) return false;
  const others = new Map(b.tasks.map((task) => [task.id, task]));
  // The explanation of a killed task changes its error without a new version.
  return a.tasks.every(({ id, version, error }) => {
    const other = others.get(id);
    return other?.version === version && other.error === error;
  });
};

/**
 * Returns a function that waits for the next check. It resolves to the time at which the service and its tasks were still
 * those of the snapshot. It resolves to null if the check fails, and as soon as any read finds a change or the signal is
 * aborted.
 */
export const createUnchangedCheck = ({
  state,
  changes,
  clock,
}: {
  state: Pick<SwarmState, 'service' | 'tasks' | 'onChange'>;
  changes: Pick<ReadChanges, 'services' | 'tasks'>;
  clock: Clock;
}) => {
  /** A cluster has an entry while its checks run. */
  const waitersByCluster = new Map<string, Set<Waiter>>();
  const observedSignals = new WeakSet<AbortSignal>();

  const release = (clusterId: string, isDue: (waiter: Waiter) => boolean, at: Date | null = null): void => {
    const waiters = waitersByCluster.get(clusterId);
    for (const waiter of waiters ?? []) {
      if (!isDue(waiter)) continue;
      waiters?.delete(waiter);
      waiter.resolve(at);
    }
  };

  /** Returns the cached service if it equals the snapshot. Later comparisons with that are by identity. */
  const findEqualCached = (clusterId: string, snapshot: ServiceSnapshot): ServiceSnapshot | null => {
    const { id } = snapshot.service;
    const [service, tasks] = [state.service(clusterId, id), state.tasks(clusterId, id)];
    if (service === snapshot.service && tasks === snapshot.tasks) return snapshot;
    return service && isSameSnapshot(snapshot, { service, tasks }) ? { service, tasks } : null;
  };
  state.onChange((clusterId) => release(clusterId, ({ snapshot }) => !findEqualCached(clusterId, snapshot)));

  const check = async (clusterId: string, waiters: ReadonlySet<Waiter>): Promise<void> => {
    const startedAt = clock.now();
    const ids = [...new Set([...waiters].map(({ snapshot }) => snapshot.service.id))];
    const results = await Promise.allSettled([
      changes.services(clusterId, ids.length > maxServicesById ? null : ids),
      changes.tasks(clusterId, ids),
    ]);
    // After a failure, each caller reads its service itself, and handles the error of that read.
    const hasFailed = results.some(({ status }) => status === 'rejected');
    release(clusterId, (waiter) => waiters.has(waiter), hasFailed ? null : startedAt);
  };

  const runChecks = async (clusterId: string, waiters: ReadonlySet<Waiter>): Promise<void> => {
    for (let count = waiters.size; count > 0;) {
      await clock.delay(Math.max(intervalMs.min, Math.min(intervalMs.max, count * intervalMs.perService)));
      count = waiters.size;
      if (count > 0) await check(clusterId, new Set(waiters));
      count = Math.max(count, waiters.size);
    }
    waitersByCluster.delete(clusterId);
  };

  /** Thousands of waiters share a signal, and each new listener is compared with all others. */
  const releaseOnAbort = (signal: AbortSignal): void => {
    if (observedSignals.has(signal)) return;
    observedSignals.add(signal);
    signal.addEventListener('abort', () => {
      for (const clusterId of waitersByCluster.keys())
        release(clusterId, (waiter) => waiter.signal === signal);
    });
  };

  return (clusterId: string, read: ServiceSnapshot, signal: AbortSignal): Promise<Date | null> => {
    const snapshot = findEqualCached(clusterId, read);
    if (!snapshot || signal.aborted) return Promise.resolve(null);
    releaseOnAbort(signal);
    return new Promise((resolve) => {
      const running = waitersByCluster.get(clusterId);
      const waiters = (running ?? new Set<Waiter>()).add({ snapshot, signal, resolve });
      if (running) return;
      waitersByCluster.set(clusterId, waiters);
      void runChecks(clusterId, waiters);
    });
  };
};
