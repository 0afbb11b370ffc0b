// Reads the server's database directly, while it runs, over a read-only connection.

import { join } from 'node:path';
import { openSqlite } from '../../../server/platform/database/open-sqlite.ts';
import { decodeBlock } from '../../support/event-rows.ts';
import type { Arena } from './arena.ts';

export type StoredOperation = {
  id: string;
  action: string;
  state: string;
  idempotencyKey: string | null;
  input: any;
  targets: {
    kind: string;
    id: string | null;
    name: string;
    state: string;
    failure: { code: string; message: string } | null;
  }[];
  warnings: { code: string; target: string | null }[];
  failure: { code: string; message: string } | null;
  startedAt: number;
  endedAt: number | null;
  observedAt: number | null;
};

type StoredRecord = {
  seq: number;
  at: number;
  phase: string;
  action: string;
  outcome: string | null;
  actorKind: string;
  operationId: string | null;
};

export type StoredState = {
  operations: StoredOperation[];
  records: StoredRecord[];
  commands: { id: string; operationId: string; hostId: string; kind: string; step: string; state: string }[];
  /** Returns the sequence numbers of a topic, in order. */
  events(topic: string): number[];
  /** The results of SQLite's own integrity and foreign key checks. */
  faults: string[];
};

const toEpochMs = (value: unknown): number =>
  typeof value === 'number' ? value : typeof value === 'bigint' ? Number(value) : Date.parse(String(value));

/** Reads one consistent snapshot. */
export const readStoredState = ({ system }: Arena): StoredState => {
  const db = openSqlite(join(system.dir, 'data', 'skep.db'), { readonly: true });
  try {
    db.exec('BEGIN');
    const queryAll = (sql: string): Record<string, any>[] => db.prepare(sql).all() as Record<string, any>[];
    const operations = queryAll('SELECT * FROM Operation ORDER BY id').map((row) => ({
      id: row.id,
      action: row.action,
      state: row.state,
      idempotencyKey: row.idempotencyKey,
      input: JSON.parse(row.inputJson),
      targets: JSON.parse(row.targetsJson),
      warnings: JSON.parse(row.warningsJson),
      failure: row.failureJson === null ? null : JSON.parse(row.failureJson),
      startedAt: toEpochMs(row.startedAt),
      endedAt: row.endedAt === null ? null : toEpochMs(row.endedAt),
      observedAt: row.observedAt === null ? null : toEpochMs(row.observedAt),
    }));
    const records = queryAll(
      'SELECT seq, at, phase, action, outcome, actorKind, operationId FROM AuditRecord ORDER BY seq',
    ).map((row) => ({ ...row, at: toEpochMs(row.at) })) as StoredRecord[];
    const commands = queryAll(
      'SELECT id, operationId, hostId, kind, step, state FROM Command ORDER BY id',
    ) as StoredState['commands'];
    const events = new Map<string, number[]>();
    const compacted = queryAll('SELECT firstSeq, content FROM EventBlock ORDER BY lastSeq').flatMap(
      decodeBlock,
    );
    for (const { topic, seq } of [...compacted, ...queryAll('SELECT topic, seq FROM Event ORDER BY seq')])
      events.set(topic, [...(events.get(topic) ?? []), seq]);
    const integrity = queryAll('PRAGMA integrity_check').map((row) => String(row.integrity_check));
    const foreignKeyFaults = queryAll('PRAGMA foreign_key_check').map(
      (row) => `foreign key: ${JSON.stringify(row)}`,
    );
    return {
      operations,
      records,
      commands,
      events: (topic) => events.get(topic) ?? [],
      faults: [...integrity.filter((line) => line !== 'ok'), ...foreignKeyFaults],
    };
  } finally {
    db.close();
  }
};
