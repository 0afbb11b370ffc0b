// Publishes a read of a cluster's services, networks, secrets or configs as events and EXTERNAL audit
// records.

import { externalActor } from '../../audit/actor.ts';
import type { AuditDeps } from '../../audit/deps.ts';
import type { Transaction } from '../../platform/database/database.ts';
import { findCommonStack } from '../../platform/indexed-stack.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { loadAttribution } from '../clusters/changes/attribution.ts';
import type { Clusters } from '../clusters/registry.ts';
import { findChangeAuthor } from './change-author.ts';
import { compareObjects, type ObjectDifference } from './compare.ts';
import { getSnapshotStack, type ObjectKind, type ObjectSnapshot, objectKinds } from './object.ts';

/**
 * `began` and `ended` are when the request was sent and its response arrived; the data was true at some point
 * in between. `gone` lists the removed ids, or is null for all that are not in `seen`. `ids` lists the
 * objects that were read, or is null for all.
 */
type ObjectsRead = {
  clusterId: string;
  kind: ObjectKind;
  seen: readonly ObjectSnapshot[];
  gone: readonly string[] | null;
  ids: readonly string[] | null;
  /** Lets lower versions win, which a swarm has that was restored from a copy. */
  acceptsOlder: boolean;
  began: Date;
  ended: Date;
};
/**
 * The first read of a cluster publishes nothing, because all of its objects existed before. `hasOlder` means
 * that an object was ignored for its lower version.
 */
export type PublishObjects = (read: ObjectsRead) => Promise<{ isPublished: boolean; hasOlder: boolean }>;

/**
 * The last observed objects. `at` is when the last full read started, or null if there was none. `readTimes`
 * covers the objects that were read individually since.
 */
type ObservedObjects = {
  at: Date | null;
  readTimes: ReadonlyMap<string, Date>;
  objects: ReadonlyMap<string, ObjectSnapshot>;
};

/** For this long after a cluster is registered, its managers may still be creating the default objects. */
const newClusterMs = 120_000;
const actionSuffixes = { ADDED: 'Added', UPDATED: 'Changed', REMOVED: 'Removed' } as const;

const upsertObjectSql =
  'INSERT INTO "SwarmObject" ("clusterId", "kind", "id", "seenJson") VALUES (?, ?, ?, ?) ON CONFLICT ("clusterId", "kind", "id") DO UPDATE SET "seenJson" = excluded."seenJson"';
const deleteObjectSql = 'DELETE FROM "SwarmObject" WHERE "clusterId" = ? AND "kind" = ? AND "id" = ?';
const upsertReadTimeSql =
  'INSERT INTO "ObjectSight" ("clusterId", "kind", "at") VALUES (?, ?, ?) ON CONFLICT ("clusterId", "kind") DO UPDATE SET "at" = excluded."at"';

export const createPublishObjects = ({
  clusters,
  db,
  events,
  audit,
}: Omit<AuditDeps, 'clock' | 'log'> & {
  clusters: Clusters;
}): PublishObjects => {
  const cache = new Map<string, ObservedObjects>();
  clusters.onForgotten((id) => {
    for (const kind of objectKinds) cache.delete(`${id} ${kind}`);
  });

  const loadObserved = async (clusterId: string, kind: ObjectKind): Promise<ObservedObjects> => {
    const cached = cache.get(`${clusterId} ${kind}`);
    if (cached) return cached;
    const row = await db.read.objectSight.findUnique({ where: { clusterId_kind: { clusterId, kind } } });
    const rows = await db.read.swarmObject.findMany({ where: { clusterId, kind } });
    return {
      at: row?.at ?? null,
      readTimes: new Map(),
      objects: new Map(rows.map(({ id, seenJson }) => [id, JSON.parse(seenJson)])),
    };
  };

  const store = (tx: Transaction, read: ObjectsRead, differences: readonly ObjectDifference[]): void => {
    const { clusterId, kind, began, ids } = read;
    for (const { type, after } of differences)
      if (type === 'REMOVED') tx.$sql.run(deleteObjectSql, [clusterId, kind, after.id]);
      else tx.$sql.run(upsertObjectSql, [clusterId, kind, after.id, JSON.stringify(after)]);
    if (ids === null) tx.$sql.run(upsertReadTimeSql, [clusterId, kind, began]);
  };

  return async (read) => {
    const { clusterId, kind, seen, gone, ids, began, ended } = read;
    const previous = await loadObserved(clusterId, kind);
    // Nothing is published before the first full read.
    if (previous.at === null && ids !== null) return { isPublished: false, hasOlder: false };
    const { objects, differences } = await compareObjects(previous.objects, seen, gone, read.acceptsOlder);
    const hasOlder = seen.some(({ id, version }) => version < (objects.get(id)?.version ?? 0));
    const readTimes = ids === null ? [] : [...previous.readTimes, ...ids.map((id) => [id, began] as const)];
    const next = { at: ids === null ? began : previous.at, readTimes: new Map(readTimes), objects };
    const key = `${clusterId} ${kind}`;
    if (previous.at !== null && differences.length === 0) {
      cache.set(key, next);
      return { isPublished: false, hasOlder };
    }
    const cluster = clusters.find(clusterId);
    if (!cluster || cluster.dissolvedAt) return { isPublished: false, hasOlder };
    const clusterIsNew = began.getTime() - cluster.createdAt.getTime() < newClusterMs;
    await events.transact(
      async (tx, emit) => {
        store(tx, read, differences);
        if (previous.at === null) return;
        const attribution = await loadAttribution(
          tx,
          clusterId,
          previous.at,
          read,
          'OBJECTS',
          previous.readTimes,
        );
        await mapInSlices(differences, async (difference) => {
          const { type, before, after, changes } = difference;
          const author = findChangeAuthor(kind, difference, attribution, clusterIsNew);
          const stack = findCommonStack([before ?? after, after].map(getSnapshotStack));
          await emit({
            topic: kind,
            kind: type,
            clusterId,
            stack,
            subjectId: after.id,
            before,
            after,
            changes: type === 'UPDATED' ? changes : [],
            operationId: author.operationId,
          });
          const recorded = author.rollback ?? author.external;
          if (recorded === null) return;
          await audit.append(tx, emit, {
            phase: 'OBSERVED',
            action: author.rollback ? 'updateRolledBack' : `${kind.toLowerCase()}${actionSuffixes[type]}`,
            actor: externalActor,
            clusterId,
            stack,
            targets: [{ kind, id: after.id, name: after.name }],
            changes: recorded,
            input: {
              observedBetween: { from: previous.readTimes.get(after.id) ?? previous.at, to: ended },
              versions: { from: before?.version ?? null, to: after.version },
            },
          });
        });
        attribution.settle();
      },
      () => cache.set(key, next),
    );
    return { isPublished: previous.at !== null, hasOlder };
  };
};
