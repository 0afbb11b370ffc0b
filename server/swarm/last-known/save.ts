// Saves the services and tasks that the server has observed, so that they outlive both the managers and a
// restart. Changes are collected, and only the rows that differ are written.
import type { Network } from '../../../protocol/results/networks.ts';
import type { AnnotatedService } from '../../../protocol/results/services.ts';
import { createConcurrencyLimit } from '../../platform/concurrency-limit.ts';
import type { Platform } from '../../platform/platform.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import type { Clusters } from '../clusters/registry.ts';
import type { SwarmState } from '../services/state.ts';
import type { Service } from '../services/swarm-service.ts';
import type { Task } from '../tasks/tasks.ts';
import {
  networksKey,
  observedAtKey,
  parseKey,
  type RowDeps,
  type RowDraft,
  readContents,
  readMarks,
  toNetworksRow,
  toServiceRow,
  toTaskRows,
  valuesSuffix,
  writeRows,
} from './rows.ts';

/** `withValues` is false if the values of environment variables and driver options must not be stored. */
export type SaveDeps = RowDeps &
  Pick<Platform, 'clock' | 'log'> & { clusters: Clusters; state: SwarmState; withValues: boolean };

/** A deployment is a burst of changes. */
const debounceMs = 5_000;
const minIntervalMs = 30_000;

type ClusterRows = {
  /** The services that were read since the last save. The state has no complete specs. */
  unsaved: Map<string, { service: Service; raw: AnnotatedService }>;
  /** Null until they are read. */
  networks: RowDraft | null;
  /** Null until they are loaded. */
  marks: Map<string, string> | null;
  savedAtMs: number;
  cancelTimer: (() => void) | null;
};

export const createSaver = async (deps: SaveDeps) => {
  const { db, clusters, state, withValues, clock, log } = deps;
  if (!withValues) {
    const where = { mark: { endsWith: valuesSuffix } };
    for (const { clusterId } of await db.read.lastKnownObject.groupBy({ by: ['clusterId'], where }))
      await db.write((tx) => tx.lastKnownObject.deleteMany({ where: { clusterId } }));
  }
  const byCluster = new Map<string, ClusterRows>();
  /** The state replaces a service's list of tasks when it changes. */
  const savedTaskLists = new WeakSet<readonly Task[]>();
  const exclusively = createConcurrencyLimit(1);
  let isStopped = false;

  const getRows = (clusterId: string): ClusterRows => {
    const rows = byCluster.get(clusterId) ?? {
      unsaved: new Map(),
      networks: null,
      marks: null,
      savedAtMs: Number.NEGATIVE_INFINITY,
      cancelTimer: null,
    };
    byCluster.set(clusterId, rows);
    return rows;
  };

  /** Rows that were encrypted with another server key get no mark, so that they are written again. */
  const loadMarks = async (clusterId: string): Promise<Map<string, string>> => {
    const marks = await readMarks(deps, clusterId);
    const isReadable = (await readContents(deps, clusterId, [observedAtKey])).length > 0;
    return isReadable ? marks : new Map([...marks.keys()].map((key) => [key, '']));
  };

  const save = async (clusterId: string, rows: ClusterRows): Promise<void> => {
    const observedAt = state.readAt(clusterId).services?.toISOString();
    if (observedAt === undefined || !clusters.find(clusterId)) return;
    rows.marks ??= await loadMarks(clusterId);
    const { marks } = rows;
    const ids = new Set(state.services(clusterId).map(({ id }) => id));
    const unsaved = [...rows.unsaved];
    const drafts: RowDraft[] = unsaved
      .filter(([id]) => ids.has(id))
      .map(([, { service, raw }]) => toServiceRow(service, raw, withValues));
    if (rows.networks) drafts.push(rows.networks);
    const taskLists = new Map<string, readonly Task[]>();
    await mapInSlices(state.services(clusterId), async (service) => {
      const { id } = service;
      const tasks = state.tasks(clusterId, id);
      if (!state.knowsTasks(clusterId, id) || savedTaskLists.has(tasks)) return;
      taskLists.set(id, tasks);
      drafts.push(...(await toTaskRows(service, tasks)));
    });
    const draftKeys = new Set(drafts.map(({ key }) => key));
    const removedKeys = [...marks.keys()].filter((key) => {
      const { kind, serviceId } = parseKey(key);
      if (key === observedAtKey || key === networksKey || draftKeys.has(key)) return false;
      return !ids.has(serviceId) || (kind === 'tasks' && taskLists.has(serviceId));
    });
    const changed = drafts.filter(({ key, mark }) => marks.get(key) !== mark);
    // The time alone is worth a write only if no further read may follow.
    const isLast = isStopped || state.hasFailed(clusterId);
    if (changed.length + removedKeys.length > 0 || (isLast && marks.get(observedAtKey) !== observedAt))
      changed.push({ key: observedAtKey, mark: observedAt, getContent: () => observedAt });
    await writeRows(deps, clusterId, marks, { changed, removedKeys });
    for (const tasks of taskLists.values()) savedTaskLists.add(tasks);
    for (const [id, entry] of unsaved) if (rows.unsaved.get(id) === entry) rows.unsaved.delete(id);
  };

  const saveNow = (clusterId: string, rows: ClusterRows): Promise<void> => {
    rows.cancelTimer?.();
    rows.cancelTimer = null;
    rows.savedAtMs = clock.monotonicMs();
    return exclusively(() => save(clusterId, rows)).catch((err: unknown) => {
      log.warn({ err, cluster: clusterId }, 'the last known services were not saved');
      scheduleSave(clusterId);
    });
  };

  const scheduleSave = (clusterId: string): void => {
    if (isStopped || !clusters.find(clusterId)) return;
    const rows = getRows(clusterId);
    const delayMs = Math.max(debounceMs, rows.savedAtMs + minIntervalMs - clock.monotonicMs());
    rows.cancelTimer ??= clock.after(delayMs, () => void saveNow(clusterId, rows));
  };
  state.onChange(scheduleSave);

  clusters.onForgotten((clusterId) => {
    byCluster.get(clusterId)?.cancelTimer?.();
    byCluster.delete(clusterId);
    exclusively(() => db.write((tx) => tx.lastKnownObject.deleteMany({ where: { clusterId } }))).catch(
      (err: unknown) => log.error({ err, cluster: clusterId }, 'the last known services were not removed'),
    );
  });

  return {
    /** Records a service as the engine returned it, unless the state has a newer read. */
    noteService: (clusterId: string, service: Service, raw: AnnotatedService): void => {
      if (state.service(clusterId, service.id)?.version === service.version)
        getRows(clusterId).unsaved.set(service.id, { service, raw });
    },
    noteNetworks: (clusterId: string, networks: readonly Network[]): void => {
      if (!clusters.find(clusterId)) return;
      const [rows, row] = [getRows(clusterId), toNetworksRow(networks, withValues)];
      if (rows.networks?.mark === row.mark) return;
      rows.networks = row;
      scheduleSave(clusterId);
    },
    findNotedNetworks: (clusterId: string): Network[] | undefined =>
      byCluster.get(clusterId)?.networks?.getContent() as Network[] | undefined,
    findUnsaved: (clusterId: string, id: string): AnnotatedService | undefined =>
      byCluster.get(clusterId)?.unsaved.get(id)?.raw,
    /** Saves what is pending. */
    stop: async (): Promise<void> => {
      isStopped = true;
      await Promise.all([...byCluster].map(([clusterId, rows]) => saveNow(clusterId, rows)));
      await exclusively(async () => undefined);
    },
  };
};
