// Stores where the local data of each replicated service is. Docker forgets that with a slot's old tasks.
import { isDeepStrictEqual } from 'node:util';
import { createConcurrencyLimit } from '../../platform/concurrency-limit.ts';
import type { Platform } from '../../platform/platform.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { createLatchedWakeSignal } from '../../platform/wake-signal.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { Clusters } from '../clusters/registry.ts';
import type { HostResources } from '../nodes/impact/local-data.ts';
import type { Task } from '../nodes/tasks.ts';
import type { WorkloadReader } from '../nodes/workload.ts';
import {
  type DataHome,
  findHomesInHistory,
  type HomeContext,
  isSamePlace,
  listCurrentPlaces,
  updateHomes,
} from './data-homes.ts';
import { toCachedImpactService, toImpactTasks } from './impact-state.ts';
import type { CachedService, SwarmState } from './state.ts';

export type DataTracker = Awaited<ReturnType<typeof createDataTracker>>;

const minIntervalMs = 200;
/** The interval for checking whether data that was left behind still exists. */
const recheckMs = 30_000;

const wasDeleted = ({ kind, source, isShared }: DataHome, resources: HostResources | undefined): boolean =>
  isShared !== null &&
  (kind === 'VOLUME' ? resources?.volumes.has(source) === false : resources?.paths.get(source) === 'MISSING');

const markAsPast = (home: DataHome): DataHome =>
  home.move ? { ...home, move: { ...home.move, isPast: true } } : home;

export const createDataTracker = async ({
  clusters,
  state,
  workload,
  db,
  clock,
  log,
}: Pick<Platform, 'db' | 'clock' | 'log'> & {
  clusters: Clusters;
  state: SwarmState;
  workload: Pick<WorkloadReader, 'readResources'>;
}) => {
  const homesByCluster = new Map<string, Map<string, readonly DataHome[]>>();
  const getHomes = (clusterId: string): Map<string, readonly DataHome[]> => {
    const homes = homesByCluster.get(clusterId) ?? new Map();
    homesByCluster.set(clusterId, homes);
    return homes;
  };
  for (const { clusterId, serviceId, homesJson } of await db.read.serviceData.findMany())
    getHomes(clusterId).set(serviceId, JSON.parse(homesJson));
  const examined = new WeakMap<CachedService, { tasks: readonly Task[]; atMs: number }>();
  const listeners: (() => void)[] = [];
  const exclusively = createConcurrencyLimit(1);
  const { wake, wait } = createLatchedWakeSignal(clock);
  const stopping = new AbortController();

  /** An empty list removes the service's row. */
  const save = async (clusterId: string, next: ReadonlyMap<string, readonly DataHome[]>): Promise<void> => {
    const stored = getHomes(clusterId);
    const changed = [...next].filter(([id, homes]) => !isDeepStrictEqual(stored.get(id) ?? [], homes));
    if (changed.length === 0) return;
    await db.write(async (tx) => {
      for (const [serviceId, homes] of changed) {
        await tx.serviceData.deleteMany({ where: { clusterId, serviceId } });
        if (homes.length > 0)
          await tx.serviceData.create({ data: { clusterId, serviceId, homesJson: JSON.stringify(homes) } });
      }
    });
    for (const [id, homes] of changed) homes.length > 0 ? stored.set(id, homes) : stored.delete(id);
    for (const listener of listeners) listener();
  };

  const toContext = ({ id, nodes }: Cluster, service: CachedService): HomeContext => {
    const tasks = state.tasks(id, service.id);
    return { service: toCachedImpactService(service, tasks), tasks, nodes, resources: new Map() };
  };

  /** Queries only the hosts of new places and of data that was left behind. */
  const readResources = (
    cluster: Cluster,
    items: readonly { context: HomeContext; homes: readonly DataHome[] }[],
  ) => {
    const nodeIds = new Set<string>();
    const asking = items.filter(({ context, homes }) => {
      const places = listCurrentPlaces(context);
      const unknown = [
        ...places.filter(
          (place) => !homes.some((home) => home.isShared !== null && isSamePlace(home, place, cluster.nodes)),
        ),
        ...homes.filter(({ move }) => move !== null),
      ];
      for (const { nodeId } of unknown) nodeIds.add(nodeId);
      return unknown.length > 0;
    });
    return workload.readResources(
      {
        nodes: [...nodeIds].flatMap((id) => cluster.nodes.get(id) ?? []),
        tasks: asking.flatMap(({ context }) => toImpactTasks(context.tasks)),
      },
      asking.map(({ context }) => ({ ...context.service, image: null })),
    );
  };

  const examineCluster = async (cluster: Cluster): Promise<void> => {
    const stored = getHomes(cluster.id);
    const [now, atMs] = [clock.now(), clock.monotonicMs()];
    const services = state.services(cluster.id);
    const isDue = (service: CachedService): boolean => {
      if (service.mode !== 'REPLICATED' || (service.mounts.length === 0 && !stored.has(service.id)))
        return false;
      const [last, tasks] = [examined.get(service), state.tasks(cluster.id, service.id)];
      if (tasks.length === 0 && service.replicas !== 0) return false;
      if (last?.tasks !== tasks) return true;
      return (
        atMs - last.atMs >= recheckMs && (stored.get(service.id) ?? []).some(({ move }) => move !== null)
      );
    };
    const items = await mapInSlices(services.filter(isDue), (service) => {
      const context = toContext(cluster, service);
      return { service, context, homes: stored.get(service.id) ?? findHomesInHistory(context, now) };
    });
    const resources = await readResources(cluster, items);
    const next = new Map<string, readonly DataHome[]>();
    await mapInSlices(items, ({ service, context, homes }) => {
      // Only tasks have the mounts' options, so a service that is scaled to zero keeps its homes as they are.
      if (context.tasks.length === 0)
        return next.set(
          service.id,
          homes.map((home) => ({ ...home, move: null })),
        );
      const existing = homes.filter((home) => !home.move || !wasDeleted(home, resources.get(home.nodeId)));
      const updated = updateHomes({ ...context, resources }, existing, now);
      return next.set(service.id, stored.has(service.id) ? updated : updated.map(markAsPast));
    });
    const ids = new Set(services.map(({ id }) => id));
    for (const id of stored.keys()) if (!ids.has(id)) next.set(id, []);
    await save(cluster.id, next);
    for (const { service, context } of items) examined.set(service, { tasks: context.tasks, atMs });
  };

  const examineAll = async (): Promise<void> => {
    for (const [clusterId, homes] of homesByCluster) {
      if (clusters.find(clusterId)) continue;
      await save(clusterId, new Map([...homes.keys()].map((id) => [id, []])));
      homesByCluster.delete(clusterId);
    }
    for (const cluster of clusters.list())
      if (!cluster.readError && state.readAt(cluster.id).tasks !== null) await examineCluster(cluster);
  };
  const unsubscribe = state.onChange(wake);
  clusters.onForgotten(wake);
  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      await exclusively(examineAll).catch((err: unknown) => {
        if (!stopping.signal.aborted) log.error({ err }, 'the locations of local data were not updated');
      });
      await clock.delay(minIntervalMs, stopping.signal);
      await wait(recheckMs, stopping.signal);
    }
  };
  let loop = Promise.resolve();

  return {
    /** Returns the homes by service id. */
    list: (clusterId: string): ReadonlyMap<string, readonly DataHome[]> =>
      homesByCluster.get(clusterId) ?? new Map(),
    /** Makes the places of the service's running tasks its homes, instead of those that they have left. */
    acceptMove: (cluster: Cluster, serviceId: string): Promise<void> =>
      exclusively(async () => {
        const service = state.service(cluster.id, serviceId);
        if (!service) return;
        const homes = (getHomes(cluster.id).get(serviceId) ?? []).map((home) =>
          home.move
            ? {
                ...home,
                nodeId: home.move.nodeId,
                hostname: home.move.hostname,
                source: home.move.source,
                isShared: null,
                move: null,
              }
            : home,
        );
        await save(cluster.id, new Map([[serviceId, homes]]));
        examined.delete(service);
        wake();
      }),
    onChange: (listener: () => void): void => void listeners.push(listener),
    start: (): void => {
      loop = run();
    },
    stop: async (): Promise<void> => {
      unsubscribe();
      stopping.abort();
      await loop;
    },
  };
};
