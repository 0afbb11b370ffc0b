// Finds the access that was revoked, deleted or disabled after a backup, by comparing it with the data that it replaces.
import type { Sqlite } from '../../../platform/database/open-sqlite.ts';
import type { Manifest } from './manifest.ts';
import {
  type PendingRevocations,
  type Revocation,
  readPendingRevocations,
  writePendingRevocations,
} from './pending-revocations.ts';
import { readReplacedData, withDatabase } from './replaced-data.ts';

/** The databases of earlier versions lack some tables and columns. */
type Row = { id: string; name: string; clusterId: string; stack: string } & Record<string, string | null>;
type Rows = ReadonlyMap<string, Row>;
/** A row of the backup, and the same row in the replaced data. `isDeleted` is false if that is unknown. */
type Comparison = { row: Row; later: Row | undefined; isDeleted: boolean };
type Compare = (table: string) => Comparison[];

const readRows = (db: Sqlite, table: string): Rows => {
  const exists = db.prepare('SELECT 1 FROM sqlite_master WHERE name = ?').get(table) !== undefined;
  const rows = exists ? db.prepare<Row>(`SELECT * FROM "${table}"`).all() : [];
  return new Map(rows.map((row) => [row.id, row]));
};

const revokeHost = ({ id, name }: Row): Revocation => ({
  mutation: 'revokeHost',
  input: { id },
  description: `revoke the host ${name}`,
});

/** @param isLater whether a time of the replaced data is after the backup. Only what can be enabled again needs it. */
const listRevocations = (
  compare: Compare,
  replaced: Sqlite,
  isLater: (time: string | null | undefined) => boolean,
): Revocation[] => {
  const formerHosts = readRows(replaced, 'FormerHost');
  const clusters = readRows(replaced, 'Cluster');
  // What was deleted only together with its cluster returns with that cluster.
  const listDeletedInCluster = (table: string): Row[] =>
    compare(table).flatMap(({ row, isDeleted }) => (isDeleted && clusters.has(row.clusterId) ? row : []));
  return [
    ...compare('ApiKey').flatMap(({ row: { id, name, revokedAt }, later }): Revocation | [] =>
      later?.revokedAt && !revokedAt
        ? { mutation: 'revokeApiKey', input: { id }, description: `revoke the API key ${name}` }
        : [],
    ),
    ...compare('Account').flatMap(({ row: { id, name, disabledAt }, later, isDeleted }): Revocation | [] => {
      if (isDeleted)
        return {
          mutation: 'deleteAccount',
          input: { account: id },
          description: `delete the account ${name}`,
        };
      if (disabledAt || !isLater(later?.disabledAt)) return [];
      const input = { account: id, disabled: true };
      return { mutation: 'updateAccount', input, description: `disable the account ${name}` };
    }),
    ...compare('Host').flatMap(({ row, later, isDeleted }): Revocation | [] => {
      if (later?.revokedAt && !row.revokedAt) return revokeHost(row);
      // An ephemeral host that Skep has removed may return.
      if (!isDeleted || formerHosts.get(row.id)?.returnJson) return [];
      return { mutation: 'forgetHost', input: { id: row.id }, description: `forget the host ${row.name}` };
    }),
    ...compare('FormerHost').flatMap(({ row, later }) => {
      const hasReturned = !later && readRows(replaced, 'Host').get(row.id)?.revokedAt;
      return row.returnJson && (later?.returnJson === null || hasReturned) ? revokeHost(row) : [];
    }),
    ...compare('Webhook').flatMap(({ row, later, isDeleted }): Revocation | [] => {
      const { id, name, channelJson, disabledAt } = row;
      const type = channelJson ? 'NotificationChannel' : 'Webhook';
      const subject = `the ${channelJson ? 'notification channel' : 'webhook'} ${name}`;
      if (isDeleted) return { mutation: `delete${type}`, input: { id }, description: `delete ${subject}` };
      if (disabledAt || later?.disabledReason !== 'BY_OPERATOR' || !isLater(later.disabledAt)) return [];
      return { mutation: `update${type}`, input: { id, enabled: false }, description: `disable ${subject}` };
    }),
    ...listDeletedInCluster('GitSource').map(
      ({ clusterId: cluster, stack }): Revocation => ({
        mutation: 'unfollowStack',
        input: { cluster, stack },
        description: `unfollow the stack ${stack}`,
      }),
    ),
    ...listDeletedInCluster('Repository').map(
      ({ id, clusterId: cluster, name }): Revocation => ({
        mutation: 'removeRepository',
        input: { cluster, repository: id },
        description: `remove the repository ${name}`,
      }),
    ),
    ...listDeletedInCluster('Approval').map(
      ({ id, clusterId: cluster, stack, name }): Revocation => ({
        mutation: 'revokeStackApprovals',
        input: { cluster, stack, ids: [id] },
        description: `revoke the approval of ${name} for the stack ${stack}`,
      }),
    ),
  ];
};

const reviewedColumns = [
  ['Account', 'totpAddedAt', 'the second factor of'],
  ['Account', 'passwordSetAt', 'the password of'],
  ['Account', 'grantsJson', 'the grants of'],
  ['ApiKey', 'grantsJson', 'the grants of the API key'],
] as const;

const listChanges = (compare: Compare): string[] =>
  reviewedColumns.flatMap(([table, column, subject]) =>
    compare(table).flatMap(({ row, later }) => {
      if (!later || later.revokedAt || later.disabledAt) return [];
      // A backup from before grants has them in other columns.
      if (column === 'grantsJson' && row[column] === undefined) return [];
      return (row[column] ?? null) === (later[column] ?? null) ? [] : `${subject} ${row.name}`;
    }),
  );

/** Writes into the unpacked backup what its server has to revoke again. */
export const carryOverAccess = (data: string, unpacked: string, manifest: Manifest): PendingRevocations => {
  // No server has started since an earlier restore, if that has left its file.
  const earlier = readPendingRevocations(data);
  const found = withDatabase(unpacked, (backup) =>
    readReplacedData(data, manifest, ({ db, continuesBackup, isCurrent }): PendingRevocations => {
      const compare: Compare = (table) => {
        const laterRows = readRows(db, table);
        return [...readRows(backup, table).values()].map((row) => {
          const later = laterRows.get(row.id);
          return { row, later, isDeleted: continuesBackup && !later };
        });
      };
      const isLater = (time: string | null | undefined): boolean =>
        !!time && (continuesBackup || Date.parse(time) > Date.parse(manifest.madeAt));
      return {
        revocations: listRevocations(compare, db, isLater),
        changes: continuesBackup ? listChanges(compare) : [],
        isComplete: continuesBackup && (isCurrent || earlier?.isComplete === true),
      };
    }),
  );
  const revocations = [found, earlier].flatMap((each) => each?.revocations ?? []);
  const pending = {
    revocations: [...new Map(revocations.map((each) => [JSON.stringify(each), each])).values()],
    changes: [...new Set([found, earlier].flatMap((each) => each?.changes ?? []))],
    isComplete: found?.isComplete ?? false,
  };
  writePendingRevocations(unpacked, pending);
  return pending;
};
