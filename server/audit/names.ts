// Indexes the names of actors and targets, because audit records are only indexed by their ids.
import { LRUCache } from 'lru-cache';
import type { PreparedRead, PreparedWrite } from '../platform/database/prepared-sql.ts';
import { mapInSlices } from '../platform/time-slices.ts';
import type { AuditIndexer, IndexedRecord } from './backfill.ts';

export const actorKind = 'ACTOR';
/** PostgreSQL limits the size of an index entry. No object of Skep or Docker has a longer name. */
const maxNameLength = 255;
export const maxMatches = 200;

export type NamedObject = { kind: string; id: string };
type NamedRecord = Pick<IndexedRecord, 'actorKind' | 'actorId' | 'actorName' | 'clusterId' | 'targetsJson'>;
type Target = { kind: string; id: string | null; name: string };
type NameRow = [name: string, kind: string, id: string, clusterId: string];

const isIndexable = (name: string): boolean =>
  name !== '' && name.length <= maxNameLength && !/\p{Surrogate}|\0/u.test(name);

const toNameRows = (record: NamedRecord): NameRow[] => {
  // Anyone can choose the name of an anonymous caller, and could make a user's name ambiguous with it.
  const actors =
    record.actorKind === 'ANONYMOUS' ? [] : [{ kind: actorKind, id: record.actorId, name: record.actorName }];
  return [...actors, ...(JSON.parse(record.targetsJson) as Target[])].flatMap(
    ({ kind, id, name }): NameRow[] =>
      id !== null && isIndexable(name) ? [[name.toLowerCase(), kind, id, record.clusterId ?? '']] : [],
  );
};

const insertName = (sql: PreparedWrite, row: NameRow): void =>
  sql.run(
    'INSERT INTO "AuditName" ("name", "kind", "id", "clusterId") VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING',
    row,
  );

export const indexNames = async (sql: PreparedWrite, record: NamedRecord): Promise<void> => {
  await mapInSlices(toNameRows(record), (row) => insertName(sql, row));
};

/** Most records repeat known names, so the indexer remembers what it has written. */
export const createNameIndexer = (): AuditIndexer => {
  const written = new LRUCache<string, true>({ max: 20_000 });
  return {
    index: async (sql, record) => {
      for (const row of toNameRows(record)) {
        const key = row.join('\n');
        if (!written.has(key)) insertName(sql, row);
        written.set(key, true);
      }
    },
  };
};

/**
 * Finds the objects that have or had this name, ignoring case.
 * @param scope the ids of the visible clusters. Null means all, including records of no cluster.
 */
export const findByName = async (
  sql: PreparedRead,
  name: string,
  scope: readonly string[] | null,
): Promise<NamedObject[]> => {
  if (!isIndexable(name) || scope?.length === 0) return [];
  const inScope = scope === null ? '' : `AND "clusterId" IN (${scope.map(() => '?').join()})`;
  return sql.all<NamedObject>(
    `SELECT DISTINCT "kind", "id" FROM "AuditName" WHERE "name" = ? ${inScope} ORDER BY "kind", "id" LIMIT ${maxMatches}`,
    [name.toLowerCase(), ...(scope ?? [])],
  );
};

/** Returns the name that an object has in the last record about it, so it also finds one that is gone. */
export const readRecordedName = async (sql: PreparedRead, id: string): Promise<string | undefined> => {
  const [record] = await sql.all<{ targetsJson: string }>(
    'SELECT "targetsJson" FROM "AuditRecord" WHERE "seq" = (SELECT MAX("seq") FROM "AuditTarget" WHERE "targetId" = ?)',
    [id],
  );
  return (JSON.parse(record?.targetsJson ?? '[]') as Target[]).find((target) => target.id === id)?.name;
};
