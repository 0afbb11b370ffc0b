// Reads versions from their rows, and selects the rows that retention deletes.
import type { Prisma, Version as Row } from '../../../prisma/generated/client.ts';
import { isOpen } from '../../../shared/operation-states.ts';
import type { Database, Transaction } from '../../platform/database/database.ts';
import {
  isGoodVersion,
  type Version,
  type VersionCause,
  type VersionOutcome,
  type VersionSubject,
} from './version.ts';

/** The columns that lists of versions omit. */
export const contentColumns = { contentSealed: true, filesJson: true } as const;
type MetadataRow = Omit<Row, keyof typeof contentColumns>;

export const toSubject = ({ clusterId, kind, name }: VersionSubject): VersionSubject => ({
  clusterId,
  kind,
  name,
});

export const fromRow = ({ actorJson, imagesJson, commitJson, ...row }: MetadataRow): Version => ({
  ...row,
  kind: row.kind as Version['kind'],
  cause: row.cause as VersionCause,
  outcome: row.outcome as VersionOutcome,
  actor: JSON.parse(actorJson),
  commit: JSON.parse(commitJson ?? 'null'),
  images: JSON.parse(imagesJson),
});

/** An operation can end without finishing its version, for example after a restart of the server. */
const inferOutcome = (state: string | undefined): VersionOutcome => {
  if (state !== undefined && isOpen(state)) return 'IN_PROGRESS';
  return state === 'FAILED' || state === 'CANCELLED' ? state : 'UNVERIFIED';
};

/** Returns the matching versions, highest number first. */
export const readVersions = async (
  client: Database['read'] | Transaction,
  where: Prisma.VersionWhereInput,
): Promise<Version[]> => {
  const rows = await client.version.findMany({
    where,
    omit: contentColumns,
    orderBy: { number: 'desc' },
  });
  const versions = rows.map(fromRow);
  const unfinished = versions.filter(({ outcome }) => outcome === 'IN_PROGRESS');
  if (unfinished.length === 0) return versions;
  const operations = await client.operation.findMany({
    where: { id: { in: unfinished.map(({ operationId }) => operationId) } },
    select: { id: true, state: true },
  });
  for (const version of unfinished)
    version.outcome = inferOutcome(operations.find(({ id }) => id === version.operationId)?.state);
  return versions;
};

/** Returns the size in bytes of the largest version with its files, without loading any. */
export const measureLargestVersion = async (
  sql: Database['sql'],
  { clusterId, kind, name }: VersionSubject,
): Promise<number> => {
  const readSizes = <SizeRow>(table: string, column: string) =>
    sql.all<SizeRow & { size: number }>(
      `SELECT "${column}", octet_length("contentSealed") AS "size" FROM "${table}" WHERE "clusterId" = ? AND "kind" = ? AND "name" = ?`,
      [clusterId, kind, name],
    );
  const files = await readSizes<{ digest: string }>('VersionFile', 'digest');
  const fileSizes = new Map(files.map(({ digest, size }) => [digest, size]));
  const sizes = (await readSizes<{ filesJson: string }>('Version', 'filesJson')).map(({ filesJson, size }) =>
    (JSON.parse(filesJson) as string[]).reduce((sum, digest) => sum + (fileSizes.get(digest) ?? 0), size),
  );
  // The ciphertext is stored in base64.
  return Math.ceil(Math.max(0, ...sizes) * 0.75);
};

/** SQLite limits the depth of a condition. */
const stacksPerQuery = 100;

/** Returns the two newest versions of each stack of a cluster, newest first, by its name. */
export const readLatestStackVersions = async (
  client: Database['read'],
  clusterId: string,
): Promise<Map<string, Version[]>> => {
  const where = { clusterId, kind: 'STACK' };
  const groups = await client.version.groupBy({ by: ['name'], where, _max: { number: true } });
  const keys = groups.map(({ name, _max }) => ({ name, number: { gte: (_max.number ?? 0) - 1 } }));
  const latest = new Map<string, Version[]>();
  while (keys.length > 0)
    for (const version of await readVersions(client, { ...where, OR: keys.splice(0, stacksPerQuery) }))
      latest.set(version.name, [...(latest.get(version.name) ?? []), version]);
  return latest;
};

/**
 * Returns the numbers beyond the limit. The last good version before the newest one is exempt, because a
 * rollback returns to it. So is the state before a removal, which an undo restores. A stack also keeps its last
 * files and its last write, with which outside changes are compared.
 * @param versions highest number first.
 */
export const listExpiredNumbers = (versions: readonly Version[], maxVersions: number): number[] => {
  const exempt = [
    versions.slice(1).find(isGoodVersion),
    versions[0]?.cause === 'REMOVE' && versions[1],
    versions.find(({ cause }) => cause === 'DEPLOY'),
    versions.find(({ kind, cause }) => kind === 'STACK' && cause !== 'OBSERVED'),
  ];
  return versions
    .slice(maxVersions)
    .filter((version) => !exempt.includes(version))
    .map(({ number }) => number);
};
