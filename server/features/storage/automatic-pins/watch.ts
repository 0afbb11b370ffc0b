// Keeps the pins of fully protected clusters up to date, whoever changes their services.

import { getHostClusterId, type Host } from '../../../hosts/host.ts';
import type { Operation } from '../../../operations/operation.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Platform } from '../../../platform/platform.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { isHomeRecord } from '../../../swarm/services/data/locate-data.ts';
import { confirmOwnWrites } from '../../../swarm/services/data/pins/outside-spec.ts';
import { mayNeedPin } from '../../../swarm/services/data/pins/unpinned.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import type { Stop } from '../../deps.ts';
import { hasLeftData, planPinChange } from './plan.ts';
import { reconcilePin } from './reconcile.ts';
import { toPinKey } from './state.ts';
import { recordChangedTie } from './tied-services.ts';
import type { AutomaticPinDeps } from './validate.ts';

const intervalMs = 10_000;
const minIntervalMs = 500;
/** Each change reads the cluster, so more would only delay other callers. */
const maxConcurrent = 4;

/** An open operation on a service or on its stack pins the service when it ends. */
const isBusy = (operations: readonly Operation[], name: string): boolean =>
  operations.some(
    ({ traits, targets }) =>
      traits?.wholeCluster !== undefined ||
      targets.some((target) => target.kind === 'SERVICE' && target.name.toLowerCase() === name.toLowerCase()),
  );

/** A reinstalled agent may now confirm its folders, and the inventory asks for them after a read of their service. */
const recheckFolders = async (
  { clusters, dataTracker, services }: AutomaticPinDeps,
  host: Host,
): Promise<void> => {
  const cluster = clusters.find(getHostClusterId(host) ?? '');
  if (cluster?.protection !== 'FULL') return;
  const serviceIds = dataTracker
    .listInCluster(cluster.id)
    .filter((record) => isHomeRecord(record) && record.hostId === host.id)
    .flatMap(({ kind, isShared, serviceId }) => (kind === 'BIND' && isShared === null && serviceId) || []);
  for (const id of new Set(serviceIds)) await services.one(cluster.id, id).catch(ignoreFailure);
};

export const startAutomaticPins = (deps: AutomaticPinDeps & Pick<Platform, 'log'>): Stop => {
  const { clusters, state, pins, automaticPins, clock, log } = deps;
  const onError = (err: unknown): void => log.warn({ err }, 'the automatic pins were not updated');
  const loop = createLoop({ intervalMs, minIntervalMs, onError, clock });
  /** By `toPinKey`. */
  const running = new Set<string>();
  const wake = (): void => {
    if (clusters.list().some(({ protection }) => protection === 'FULL')) loop.wake();
  };

  const start = (clusterId: string, name: string, service: CachedService | null): void => {
    const key = toPinKey(clusterId, name);
    const delay = automaticPins.delays.get(key);
    const isDelayed =
      delay?.serviceVersion === (service?.version ?? 0) && clock.monotonicMs() < delay.retryAtMs;
    if (isDelayed || running.has(key) || running.size >= maxConcurrent || loop.signal.aborted) return;
    running.add(key);
    void reconcilePin(deps, clusterId, name)
      .then((result) => result !== null && wake())
      .catch((err: unknown) => loop.signal.aborted || onError(err))
      .finally(() => running.delete(key));
  };

  /** @returns the keys of the pins that need a change. */
  const sweep = async (cluster: Cluster): Promise<string[]> => {
    const { id: clusterId } = cluster;
    const services = new Map(
      state.services(clusterId).map((service) => [service.name.toLowerCase(), service]),
    );
    for (const serviceName of pins.listOptOuts(clusterId))
      if (!services.has(serviceName) && !hasLeftData(deps, clusterId, serviceName))
        await pins.save({ clusterId, serviceName, hostIds: [] });
    for (const { serviceName, tie } of pins.list(clusterId)) {
      const service = tie === undefined ? undefined : services.get(serviceName);
      if (service) await recordChangedTie(deps, cluster, service);
    }
    for (const { serviceName, outsideSpec } of pins.list(clusterId)) {
      const service = outsideSpec?.hasOwnWrites && services.get(serviceName);
      if (service) await confirmOwnWrites(deps, service, () => deps.operations().listOpen());
    }
    const names = new Set([
      ...pins.list(clusterId).map(({ serviceName }) => serviceName),
      ...[...services].flatMap(([name, service]) => (mayNeedPin(service) ? name : [])),
    ]);
    const keys = await mapInSlices([...names], (name) => {
      const service = services.get(name) ?? null;
      if (!planPinChange(deps, cluster, name, service)) return [];
      const open = deps.operations().listOpen();
      if (
        !isBusy(
          open.filter((operation) => operation.clusterId === clusterId),
          name,
        )
      )
        start(clusterId, service?.name ?? name, service);
      return toPinKey(clusterId, name);
    });
    return keys.flat();
  };

  const run = async (): Promise<void> => {
    const dueKeys = new Set<string>();
    for (const cluster of clusters.list()) {
      const { id, protection, adoptedAt, dissolvedAt, readError, split } = cluster;
      if (protection !== 'FULL' || !adoptedAt || dissolvedAt || readError || split) continue;
      if (state.readAt(id).tasks !== null) for (const key of await sweep(cluster)) dueKeys.add(key);
    }
    for (const key of automaticPins.delays.keys()) if (!dueKeys.has(key)) automaticPins.delays.delete(key);
    automaticPins.retainServices((id) => clusters.list().some((cluster) => state.hasService(cluster.id, id)));
  };

  const unsubscribers = [state.onChange(wake), pins.onChange(wake)];
  clusters.onChange(wake);
  deps.dataTracker.onChange(wake);
  deps.hosts.onChange((host, before) => {
    if (host.status === 'CONNECTED' && before?.status !== 'CONNECTED')
      recheckFolders(deps, host).catch(onError);
  });
  loop.start(run);
  return () => {
    for (const unsubscribe of unsubscribers) unsubscribe();
    return loop.stop();
  };
};
