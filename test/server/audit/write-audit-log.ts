// Writes a long, valid audit log with plain SQL.

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { chainStart, hashRecord } from '../../../server/audit/chain.ts';
import { blockSize, insertBlockSql } from '../../../server/audit/time-blocks.ts';
import { applyMigrations } from '../../../server/platform/database/apply-migrations.ts';
import { openSqlite } from '../../../server/platform/database/open-sqlite.ts';
import { formatTimestamp } from '../../../server/platform/database/sqlite-queries.ts';
import type { Change } from '../../../server/platform/events/event.ts';

/**
 * The values that the records use. Tests can filter by them, for example `key-07`, `node-0042`, `cluster-1`
 * or `promoteNodes`.
 */
const seeded = {
  actors: Array.from({ length: 50 }, (_, index) => `key-${String(index).padStart(2, '0')}`),
  nodes: Array.from({ length: 1_000 }, (_, index) => `node-${String(index).padStart(4, '0')}`),
  clusters: ['cluster-0', 'cluster-1', 'cluster-2'],
  actions: [
    ...['updateNodeLabels', 'setNodeAvailability', 'drainNodes', 'promoteNodes', 'demoteNodes', 'joinHosts'],
    ...[
      'leaveSwarm',
      'removeNodes',
      'decommissionNodes',
      'rotateJoinToken',
      'revealJoinToken',
      'updateCluster',
    ],
    ...['renameHost', 'createEnrolment', 'createApiKey', 'revokeApiKey', 'rotateUnlockKey', 'renameCluster'],
    ...['cancelOperation', 'rotateCA'],
  ],
} as const;

const migrations = fileURLToPath(new URL('../../../prisma/migrations', import.meta.url));

/** A xorshift32 generator with a fixed seed, so that every run writes the same records. */
const createRandom = (): ((limit: number) => number) => {
  let state = 0x9e3779b9;
  return (limit) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % limit;
  };
};

/** Favours small numbers, because a few actors and actions account for most of any audit log. */
const randomSkewed = (randomBelow: (limit: number) => number, limit: number): number =>
  Math.min(randomBelow(limit), randomBelow(limit));

const startMs = Date.UTC(2026, 0, 1);
const columns = [
  ...[
    'seq',
    'at',
    'phase',
    'action',
    'outcome',
    'actorKind',
    'actorId',
    'actorName',
    'clusterId',
    'targetsJson',
  ],
  ...[
    'reason',
    'inputJson',
    'changesJson',
    'failureJson',
    'durationMs',
    'requestId',
    'sourceAddress',
    'operationId',
  ],
  ...['previousHash', 'hash'],
] as const;

/** Returns what an operation changed on each of its nodes. */
export type CreateChange = (operation: { action: string | undefined; actor: number; seq: number }) => Change;

const createDefaultChange: CreateChange = ({ action }) =>
  action === 'drainNodes'
    ? { path: 'availability', old: 'ACTIVE', new: 'DRAIN' }
    : { path: 'labels.zone', old: null, new: 'z1' };

/** What the records are about. */
type Subjects = {
  nodes: readonly string[];
  clusters: readonly string[];
  createChange?: CreateChange;
  /** Selects the failed operations that were refused. */
  isRefused?: (operation: { actor: number; seq: number }) => boolean;
};

/** Yields pairs of INTENT and OUTCOME records. Each pair targets one to three nodes. */
function* generateRecords(count: number, subjects: Subjects) {
  const { createChange = createDefaultChange } = subjects;
  const randomBelow = createRandom();
  let previousHash = chainStart;
  for (let first = 1; first <= count; first += 2) {
    const actor = randomSkewed(randomBelow, seeded.actors.length);
    const targets = Array.from({ length: 1 + randomSkewed(randomBelow, 3) }, () =>
      randomBelow(subjects.nodes.length),
    )
      .filter((node, index, all) => all.indexOf(node) === index)
      .map((node) => ({ kind: 'NODE', id: subjects.nodes[node], name: `worker-${node}` }));
    const nodes = targets.map(({ id }) => id);
    const failed = randomBelow(20) === 0;
    const common = {
      action: seeded.actions[randomSkewed(randomBelow, seeded.actions.length)],
      actorKind: 'API_KEY',
      actorId: seeded.actors[actor],
      actorName: `key-${actor}`,
      clusterId: subjects.clusters[randomSkewed(randomBelow, subjects.clusters.length)],
      targetsJson: JSON.stringify(targets),
      reason: randomBelow(3) === 0 ? `change ${randomBelow(10_000)}` : null,
      inputJson: JSON.stringify({ nodes, set: [{ key: 'zone', value: `z${randomBelow(9)}` }] }),
      requestId: `request-${first}`,
      sourceAddress: '10.0.0.1',
      operationId: `operation-${first}`,
    };
    const failure = {
      code: 'NOT_OBSERVED',
      message: 'not seen in time',
      hint: 'look again',
      retryable: true,
    };
    const change = createChange({ action: common.action, actor, seq: first });
    const changes = nodes.map((node) => ({ ...change, path: `${node}.${change.path}` }));
    const failedState = subjects.isRefused?.({ actor, seq: first }) ? 'REFUSED' : 'FAILED';
    const phases = [
      { phase: 'INTENT', outcome: null, changesJson: '[]', failureJson: null, durationMs: null },
      {
        phase: 'OUTCOME',
        outcome: failed ? failedState : 'SUCCEEDED',
        changesJson: JSON.stringify(failed ? [] : changes),
        failureJson: failed ? JSON.stringify(failure) : null,
        durationMs: 20 + randomBelow(5_000),
      },
    ];
    for (const [index, phase] of phases.entries()) {
      const seq = first + index;
      if (seq > count) return;
      const content = { ...common, ...phase, seq, at: new Date(startMs + seq * 20_000), previousHash };
      previousHash = hashRecord(content);
      yield { row: { ...content, hash: previousHash }, nodes };
    }
  }
}

/** @param folder the server's data folder. It must exist and be empty. */
export const writeAuditLog = async (
  folder: string,
  count: number,
  subjects: Subjects = seeded,
): Promise<void> => {
  const file = join(folder, 'skep.db');
  await applyMigrations({ file, folder: migrations });
  const db = openSqlite(file);
  // Durability and sharing are not needed: no other process reads the database, and an incomplete one is
  // discarded.
  db.pragma('synchronous = OFF');
  db.pragma('locking_mode = EXCLUSIVE');
  db.pragma('cache_size = -200000');
  // Rebuilding the indexes at the end is several times faster than updating them row by row.
  const indexes = db
    .prepare(
      `SELECT name, sql FROM sqlite_schema WHERE type = 'index' AND tbl_name LIKE 'Audit%' AND sql NOT NULL`,
    )
    .all() as { name: string; sql: string }[];
  for (const { name } of indexes) db.exec(`DROP INDEX "${name}"`);
  const placeholders = columns.map(() => '?').join(', ');
  const insertRecord = db.prepare(
    `INSERT INTO "AuditRecord" ("${columns.join('", "')}") VALUES (${placeholders})`,
  );
  const insertTarget = db.prepare('INSERT INTO "AuditTarget" ("seq", "kind", "targetId") VALUES (?, ?, ?)');
  const insertBlock = db.prepare(insertBlockSql);
  db.exec('BEGIN');
  for (const { row, nodes } of generateRecords(count, subjects)) {
    // The timestamp has the format that Prisma's adapter writes.
    const values = { ...row, at: formatTimestamp(row.at) };
    insertRecord.run(...columns.map((column) => values[column] ?? null));
    for (const node of nodes) insertTarget.run(row.seq, 'NODE', node ?? null);
    if (row.seq % blockSize === 0) insertBlock.run(row.seq - blockSize);
    if (row.seq % 50_000 === 0) db.exec('COMMIT; BEGIN');
  }
  db.exec('COMMIT');
  for (const { sql } of indexes) db.exec(sql);
  db.pragma('wal_checkpoint(TRUNCATE)');
  db.close();
};
