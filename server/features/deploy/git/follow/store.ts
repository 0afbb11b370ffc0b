// Stores the git sources, one row each and cached in memory, and emits an event for each change.
import { isDeepStrictEqual } from 'node:util';
import type { GitSource as Row } from '../../../../../prisma/generated/client.ts';
import type { Emit, EventKind } from '../../../../platform/events/event.ts';
import { createKeyedMutex } from '../../../../platform/keyed-mutex.ts';
import type { Platform } from '../../../../platform/platform.ts';
import type { Seal } from '../../../../platform/seal.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Clusters } from '../../../../swarm/clusters/registry.ts';
import type { GitSource, SyncStatus } from './source.ts';
import { getSyncState, type SyncState } from './sync-state.ts';

export type GitSources = {
  get(id: string): GitSource | null;
  find(clusterId: string, stack: string): GitSource | null;
  /** Sorted by stack. Without a cluster, it lists all sources. */
  list(clusterId?: string): GitSource[];
  /** Adds or replaces sources in one transaction. `create` runs once all earlier changes are stored. */
  save(create: () => readonly GitSource[]): Promise<void>;
  /** Applies the change to the newest state of a source. It does nothing if the source is gone. */
  update(id: string, change: (source: GitSource) => Partial<GitSource>): Promise<void>;
  updateStatus(id: string, change: (status: SyncStatus) => Partial<SyncStatus>): Promise<void>;
  remove(id: string): Promise<void>;
  onChange(listener: () => void): void;
};

export type SourceEventPayload = Pick<GitSource, 'id' | 'clusterId' | 'stack'> & {
  state: SyncState;
  isPaused: boolean;
};

const toSealContext = (id: string): string => `git source ${id}`;

const toEventPayload = (source: GitSource): SourceEventPayload => ({
  id: source.id,
  clusterId: source.clusterId,
  stack: source.stack,
  state: getSyncState(source),
  isPaused: source.pause !== null,
});

const emitChange = (emit: Emit, kind: EventKind, source: GitSource, old: GitSource | null): Promise<void> => {
  const [before, after] = [old && toEventPayload(old), toEventPayload(source)];
  return emit({
    topic: 'GIT_SOURCE',
    kind,
    clusterId: source.clusterId,
    stack: source.stack,
    subjectId: source.id,
    before,
    after,
    changes: (['state', 'isPaused'] as const).flatMap((path) =>
      before && before[path] !== after[path] ? [{ path, old: before[path], new: after[path] }] : [],
    ),
    operationId: null,
  });
};

export const createGitSources = async ({
  db,
  events,
  clusters,
  seal,
  log,
}: Pick<Platform, 'db' | 'events' | 'log'> & {
  clusters: Pick<Clusters, 'find' | 'onForgotten'>;
  seal: Seal;
}): Promise<GitSources> => {
  const fromRow = ({ optionsSealed, permissionsJson, pauseJson, statusJson, ...row }: Row): GitSource => ({
    ...row,
    options: JSON.parse(seal.decrypt(optionsSealed, toSealContext(row.id)) ?? 'null'),
    permissions: JSON.parse(permissionsJson),
    pause: JSON.parse(pauseJson ?? 'null'),
    status: JSON.parse(statusJson),
  });
  const toRow = ({ options, permissions, pause, status, ...fields }: GitSource): Row => ({
    ...fields,
    optionsSealed: seal.encrypt(JSON.stringify(options), toSealContext(fields.id)),
    permissionsJson: JSON.stringify(permissions),
    pauseJson: pause && JSON.stringify(pause),
    statusJson: JSON.stringify(status),
  });
  const sources = new Map((await db.read.gitSource.findMany()).map((row) => [row.id, fromRow(row)]));
  const listeners: (() => void)[] = [];
  const runExclusive = createKeyedMutex();

  const write = (
    plan: () => { saved?: readonly GitSource[]; removed?: readonly GitSource[] },
  ): Promise<void> =>
    runExclusive('sources', async () => {
      const { saved = [], removed = [] } = plan();
      const changed = saved.filter((source) => !isDeepStrictEqual(source, sources.get(source.id)));
      if (changed.length + removed.length === 0) return;
      await events.transact(
        async (tx, emit) => {
          await mapInSlices(changed, async (source) => {
            const [old = null, row] = [sources.get(source.id), toRow(source)];
            // Options that cannot be decrypted stay, because the right key may come back.
            const { optionsSealed: _, ...withoutOptions } = row;
            const data = old?.options === source.options ? withoutOptions : row;
            if (old) await tx.gitSource.updateMany({ where: { id: source.id }, data });
            else await tx.gitSource.create({ data: row });
            await emitChange(emit, old ? 'UPDATED' : 'ADDED', source, old);
          });
          await mapInSlices(removed, async (source) => {
            await tx.gitSource.deleteMany({ where: { id: source.id } });
            await emitChange(emit, 'REMOVED', source, source);
          });
        },
        () => {
          for (const source of changed) sources.set(source.id, source);
          for (const { id } of removed) sources.delete(id);
        },
      );
      for (const listener of listeners) listener();
    });

  const list: GitSources['list'] = (clusterId) =>
    [...sources.values()]
      .filter((source) => source.clusterId === (clusterId ?? source.clusterId))
      .sort((a, b) => Number(a.stack > b.stack) - Number(a.stack < b.stack));

  const update: GitSources['update'] = (id, change) =>
    write(() => {
      const source = sources.get(id);
      return { saved: source ? [{ ...source, ...change(source) }] : [] };
    });

  const removeOrphans = (): Promise<void> =>
    write(() => ({ removed: list().filter(({ clusterId }) => !clusters.find(clusterId)) })).catch((err) =>
      log.error({ err }, 'git sources were not removed'),
    );
  await removeOrphans();
  clusters.onForgotten(() => void removeOrphans());

  return {
    get: (id) => sources.get(id) ?? null,
    find: (clusterId, stack) =>
      [...sources.values()].find((source) => source.clusterId === clusterId && source.stack === stack) ??
      null,
    list,
    save: (create) => write(() => ({ saved: create() })),
    update,
    updateStatus: (id, change) => update(id, ({ status }) => ({ status: { ...status, ...change(status) } })),
    remove: (id) => write(() => ({ removed: list().filter((source) => source.id === id) })),
    onChange: (listener) => void listeners.push(listener),
  };
};
