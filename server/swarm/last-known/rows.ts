// The rows that hold a cluster's last known services and tasks. Their contents are encrypted.
import { createHash } from 'node:crypto';
import type { Network } from '../../../protocol/results/networks.ts';
import type { AnnotatedService } from '../../../protocol/results/services.ts';
import { redactFields } from '../../../shared/redact.ts';
import type { Database } from '../../platform/database/database.ts';
import type { Seal } from '../../platform/seal.ts';
import { mapInSlices, yieldToEventLoop } from '../../platform/time-slices.ts';
import { restartsAfterSuccess } from '../services/kinds/service-kind.ts';
import { getServiceFingerprint } from '../services/service-marks.ts';
import { createSwarmState, type SwarmState } from '../services/state.ts';
import { engineServiceSchema, type Service } from '../services/swarm-service.ts';
import type { Task } from '../tasks/tasks.ts';

export type RowDeps = { db: Database; seal: Seal };
/** A row is written only if its `mark` differs from the stored one. */
export type RowDraft = { key: string; mark: string; getContent: () => unknown };

/** This row is written last, so it also shows that a cluster's rows are complete. */
export const observedAtKey = 'observedAt';
export const networksKey = 'networks';
/** Ends the mark of a row that has the values of environment variables and driver options. */
export const valuesSuffix = ' values';
/** Ends the mark of a row with tasks whose observed times may decide the kind of their service. */
const timedSuffix = ' timed';
/** Small rows and transactions keep other callers from waiting. */
const maxTasksPerRow = 500;
const maxRowsPerBatch = 100;
const maxBatchLength = 512 * 1024;

const upsertSql =
  'INSERT INTO "LastKnownObject" ("clusterId", "key", "mark", "contentSealed") VALUES (?, ?, ?, ?) ON CONFLICT ("clusterId", "key") DO UPDATE SET "mark" = excluded."mark", "contentSealed" = excluded."contentSealed"';
const deleteSql = 'DELETE FROM "LastKnownObject" WHERE "clusterId" = ? AND "key" = ?';

export const toServiceKey = (id: string): string => `service ${id}`;
const toTasksKey = (serviceId: string, index: number): string => `tasks ${serviceId} ${index}`;
export const parseKey = (key: string): { kind: string; serviceId: string } => {
  const [kind = '', serviceId = ''] = key.split(' ');
  return { kind, serviceId };
};
export const toSealContext = (clusterId: string, key: string): string => `last known ${clusterId} ${key}`;

export const toServiceRow = (service: Service, raw: AnnotatedService, withValues: boolean): RowDraft => {
  const mark = getServiceFingerprint(service);
  return {
    key: toServiceKey(service.id),
    mark: withValues ? `${mark}${valuesSuffix}` : mark,
    getContent: () => (withValues ? raw : redactFields(raw, '')),
  };
};

/** The watcher's own rows lack the driver options, which may be secret. A network does not change once it has a driver. */
export const toNetworksRow = (networks: readonly Network[], withValues: boolean): RowDraft => {
  const states = networks.map(({ id, driver, driverOptions }) => `${id} ${driver} ${!driverOptions}`).sort();
  const mark = createHash('sha256').update(states.join()).digest('base64url').slice(0, 16);
  return {
    key: networksKey,
    mark: withValues ? `${mark}${valuesSuffix}` : mark,
    getContent: () => (withValues ? networks : networks.map(({ driverOptions: _, ...network }) => network)),
  };
};

/** A task's spec is left out, because only the scheduler needs it. */
export const toTaskRows = (service: Service, tasks: readonly Task[]): Promise<RowDraft[]> =>
  mapInSlices(Array(Math.ceil(tasks.length / maxTasksPerRow)).keys(), (index) => {
    const part = tasks.slice(index * maxTasksPerRow, (index + 1) * maxTasksPerRow);
    const versions = part.map(({ id, version }) => `${id} ${version}`).join();
    return {
      key: toTasksKey(service.id, index),
      mark:
        createHash('sha256').update(versions).digest('base64url').slice(0, 16) +
        (restartsAfterSuccess(service) ? '' : timedSuffix),
      getContent: () => part.map((task) => ({ ...task, spec: {} })),
    };
  });

/** @param marks the stored marks by key. They are updated after each transaction. */
export const writeRows = async (
  { db, seal }: RowDeps,
  clusterId: string,
  marks: Map<string, string>,
  { changed, removedKeys }: { changed: readonly RowDraft[]; removedKeys: readonly string[] },
): Promise<void> => {
  for (let offset = 0; offset < removedKeys.length; offset += maxRowsPerBatch) {
    const keys = removedKeys.slice(offset, offset + maxRowsPerBatch);
    await db.write(async (tx) => {
      for (const key of keys) tx.$sql.run(deleteSql, [clusterId, key]);
    });
    for (const key of keys) marks.delete(key);
  }
  let batch: { key: string; mark: string; sealed: string }[] = [];
  let batchLength = 0;
  for (const [index, { key, mark, getContent }] of changed.entries()) {
    const sealed = seal.encrypt(JSON.stringify(getContent()), toSealContext(clusterId, key));
    batch.push({ key, mark, sealed });
    batchLength += sealed.length;
    if (index < changed.length - 1 && batch.length < maxRowsPerBatch && batchLength < maxBatchLength)
      continue;
    const rows = batch;
    await db.write(async (tx) => {
      for (const row of rows) tx.$sql.run(upsertSql, [clusterId, row.key, row.mark, row.sealed]);
    });
    for (const row of rows) marks.set(row.key, row.mark);
    [batch, batchLength] = [[], 0];
    await yieldToEventLoop();
  }
};

export const readMarks = async ({ db }: RowDeps, clusterId: string): Promise<Map<string, string>> => {
  const rows = await db.read.lastKnownObject.findMany({
    where: { clusterId },
    select: { key: true, mark: true },
  });
  return new Map(rows.map(({ key, mark }) => [key, mark]));
};

/** Omits rows that were encrypted with another server key. */
export const readContents = async <Content>(
  { db, seal }: RowDeps,
  clusterId: string,
  keys: readonly string[],
): Promise<{ key: string; mark: string; content: Content }[]> => {
  const contents: { key: string; mark: string; content: Content }[] = [];
  // A row of tasks has up to 300 KB.
  for (let offset = 0; offset < keys.length; offset += 25) {
    const where = { clusterId, key: { in: keys.slice(offset, offset + 25) } };
    await mapInSlices(await db.read.lastKnownObject.findMany({ where }), ({ key, mark, contentSealed }) => {
      const text = seal.decrypt(contentSealed, toSealContext(clusterId, key));
      if (text !== null) contents.push({ key, mark, content: JSON.parse(text) });
    });
    await yieldToEventLoop();
  }
  return contents;
};

/** Returns the stored tasks of the services that are not restarted after exit code 0. */
export const loadTimedTasks = async (deps: RowDeps, clusterId: string): Promise<Task[]> => {
  const where = { clusterId, mark: { endsWith: timedSuffix } };
  const rows = await deps.db.read.lastKnownObject.findMany({ where, select: { key: true } });
  const keys = rows.map(({ key }) => key);
  return (await readContents<Task[]>(deps, clusterId, keys)).flatMap(({ content }) => content);
};

/** Returns a state with only this cluster, or null if none is stored. */
export const loadState = async (deps: RowDeps, clusterId: string): Promise<SwarmState | null> => {
  const [observed] = await readContents<string>(deps, clusterId, [observedAtKey]);
  if (!observed) return null;
  const at = new Date(observed.content);
  const keys = [...(await readMarks(deps, clusterId)).keys()];
  const listKeys = (kind: string): string[] => keys.filter((key) => parseKey(key).kind === kind);
  const found = await mapInSlices(await readContents(deps, clusterId, listKeys('service')), ({ content }) =>
    engineServiceSchema.parse(content),
  );
  const tasksByService = new Map(found.map(({ id }) => [id, new Map<string, Task>()]));
  await mapInSlices(await readContents<Task[]>(deps, clusterId, listKeys('tasks')), ({ key, content }) => {
    for (const task of content) tasksByService.get(parseKey(key).serviceId)?.set(task.id, task);
  });
  const state = createSwarmState();
  state.keepServices(clusterId, { found, gone: [], at, isWhole: true });
  await mapInSlices(tasksByService, ([id, tasks]) =>
    state.keepTasks(clusterId, { found: [...tasks.values()], of: new Map([[id, [...tasks.keys()]]]), at }),
  );
  state.hasAllTasks(clusterId, at);
  return state;
};
