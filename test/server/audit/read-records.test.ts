// A page of the audit log has exactly the records that match the filter, also after the clock has jumped, and
// is read in batches through an index.
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readRecordPages } from '../../../server/audit/export.ts';
import { type RecordQuery, readRecords } from '../../../server/audit/read-records.ts';
import { createAudit } from '../../../server/audit/record.ts';
import { batchSize } from '../../../server/audit/record-batches.ts';
import type { PreparedRead } from '../../../server/platform/database/prepared-sql.ts';
import { createEvents } from '../../../server/platform/events/events.ts';
import { createClock } from '../../../shared/clock.ts';
import { isInStackScope } from '../../../shared/grants.ts';
import { postgresLacks } from '../../support/database.ts';
import { createExplainingSql } from '../platform/explaining-sql.ts';
import { createTemporaryDatabase } from '../platform/temporary-database.ts';

const all: RecordQuery = { filter: {}, scope: null, above: null, below: null, order: 'desc', take: 50 };
const [actors, actions, things, clusters] = [
  ['key-1', 'key-2', 'key-3'],
  ['drainNodes', 'joinHosts'],
  ['node-1', 'node-2', 'cluster-1'],
  ['cluster-1', 'cluster-2'],
] as const;
const phases = ['INTENT', 'OUTCOME', 'DENIED'] as const;
const startMs = Date.UTC(2026, 0, 1);
const at = (minute: number): Date => new Date(startMs + minute * 60_000);

const recordCount = 7_300;
const stacks = ['shop-eu', 'shop-us', 'shop-eu_old', 'shop-us', null];

/**
 * Each record is a minute after the one before. The clock is far ahead for one record, far behind for the last one of
 * a block and the first one of another, and later jumps back for good.
 */
const getMinute = (seq: number): number =>
  ({ 1500: 20_000, 3000: -5, 4001: -9 })[seq] ?? (seq > 5_400 ? seq - 4_000 : seq);

const checks = ['LOCAL_DATA', 'HOSTS_SKEP', 'PORT_BLOCKED'];
const getOverrides = (seq: number): string[] =>
  checks.filter((_, index) => seq % (index * 40 + 1) === 0 && seq % 5 > 0);

/** Appends records of all sorts. Some values are in most records, and some in very few. */
const withHistory = async () => {
  const { db } = await createTemporaryDatabase();
  let minute = 0;
  const clock = { ...createClock(), now: () => at(minute) };
  const events = await createEvents({ db, clock, generation: 'g' });
  const audit = createAudit({ clock });
  for (let first = 1; first <= recordCount; first += 100)
    await events.transact(async (tx) => {
      for (let seq = first; seq < first + 100; seq += 1) {
        minute = getMinute(seq);
        const pick = <T>(list: readonly T[], step: number): T =>
          list[Math.floor(seq / step) % list.length] as T;
        await audit.append(tx, async () => undefined, {
          phase: pick(phases, 2),
          action: pick(actions, 3),
          outcome: seq % 4 === 0 ? 'FAILED' : seq % 1_000 === 1 ? 'CANCELLED' : null,
          actor: { kind: 'API_KEY', id: pick(actors, 1), name: '' },
          clusterId: seq % 7 === 0 ? null : pick(clusters, 5),
          stack: seq % 97 === 0 ? 'blog' : pick(stacks, 11),
          // One id as two kinds of thing, and one that was not found.
          targets: [
            { kind: 'NODE', id: seq % 89 === 0 ? 'node-rare' : pick(things, 1), name: '' },
            { kind: 'CLUSTER', id: pick(things, 4), name: '' },
            { kind: 'HOST', id: pick(things, 4), name: '' },
            { kind: 'HOST', id: null, name: 'nobody' },
          ],
          overrides: getOverrides(seq),
          operationId: `operation-${Math.floor(seq / 10)}`,
        });
      }
    });
  const records = await db.read.auditRecord.findMany({ orderBy: { seq: 'asc' } });
  const owners = new Map((await db.read.auditStack.findMany()).map(({ seq, stack }) => [seq, stack]));
  const rows = records.map((record) => ({
    record,
    stack: owners.get(record.seq) ?? null,
    targetIds: (JSON.parse(record.targetsJson) as { id: string }[]).map(({ id }) => id),
    overridden: record.phase === 'OUTCOME' ? getOverrides(record.seq) : [],
  }));
  return { db, rows };
};

type Rows = Awaited<ReturnType<typeof withHistory>>['rows'];

const findExpected = (rows: Rows, { filter, scope, above, below, order, take }: RecordQuery) => {
  const is = (requested: unknown, value: unknown): boolean => requested == null || requested === value;
  const matches = rows.filter(
    ({ record, stack, targetIds, overridden }) =>
      is(filter?.cluster, record.clusterId) &&
      (is(filter?.actor, record.actorId) || filter?.createdKeys?.includes(record.actorId)) &&
      is(filter?.isRefused, record.phase === 'DENIED') &&
      is(filter?.action, record.action) &&
      is(filter?.outcome, record.outcome) &&
      is(filter?.operation, record.operationId) &&
      is(filter?.hasOverride, overridden.length > 0) &&
      (filter?.overriddenChecks?.some((check) => overridden.includes(check)) ?? true) &&
      (filter?.actions == null || filter.actions.includes(record.action)) &&
      (filter?.phase == null || filter.phase.includes(record.phase)) &&
      (filter?.stack == null || isInStackScope([filter.stack], stack)) &&
      (filter?.target == null || [filter.target].flat().some((id) => targetIds.includes(id))) &&
      (filter?.from == null || record.at >= filter.from) &&
      (filter?.to == null || record.at < filter.to) &&
      (filter?.fromSeq == null || record.seq >= filter.fromSeq) &&
      (filter?.toSeq == null || record.seq < filter.toSeq) &&
      (scope === null ||
        scope.some((part) =>
          typeof part === 'string'
            ? part === record.clusterId
            : part.clusterIds.includes(record.clusterId ?? '') && isInStackScope([part.stack], stack),
        )) &&
      (above === null || record.seq > above) &&
      (below === null || record.seq < below),
  );
  return (order === 'asc' ? matches : matches.toReversed()).slice(0, take).map(({ record }) => record);
};

/** Most conditions are absent, or hardly any query would match a record. */
const rarely = <T>(value: fc.Arbitrary<T>) =>
  fc.oneof({ arbitrary: fc.constant(null), weight: 4 }, { arbitrary: value, weight: 1 });
const rarelyOneOf = <T>(list: readonly T[]) => rarely(fc.constantFrom(...list));
const anySeq = fc.integer({ min: -1, max: recordCount + 2 });
const stackFilters = ['shop-eu', 'shop-*', 'blog', 'b*', 'absent'];
const anyQuery: fc.Arbitrary<RecordQuery> = fc.record({
  filter: fc.record({
    cluster: rarelyOneOf(clusters),
    stack: rarelyOneOf(stackFilters),
    actor: rarelyOneOf(actors),
    createdKeys: fc.subarray(['key-3', 'key-idle']),
    isRefused: rarely(fc.boolean()),
    action: rarelyOneOf(actions),
    actions: rarely(fc.subarray([...actions])),
    outcome: rarelyOneOf(['FAILED', 'CANCELLED']),
    phase: rarely(fc.subarray([...phases])),
    target: rarelyOneOf([...things, 'node-rare', ['node-1', 'node-rare']]),
    operation: rarelyOneOf([null, 'operation-3', 'operation-600']),
    hasOverride: rarely(fc.boolean()),
    overriddenChecks: rarely(fc.subarray(checks)),
    from: rarely(anySeq.map(at)),
    to: rarely(anySeq.map(at)),
    fromSeq: rarely(anySeq),
    toSeq: rarely(anySeq),
  }),
  scope: rarely(
    fc.subarray([...clusters, ...stackFilters.map((stack) => ({ stack, clusterIds: ['cluster-2'] }))]),
  ),
  above: rarely(anySeq),
  below: rarely(anySeq),
  order: fc.constantFrom('asc', 'desc'),
  take: fc.oneof(fc.integer({ min: 1, max: 60 }), fc.constant(recordCount)),
});

/** Counts the statements that read records. */
const countBatches = async (sql: PreparedRead, query: RecordQuery): Promise<number> => {
  let count = 0;
  const all: PreparedRead['all'] = (text, values) => {
    if (text.startsWith('SELECT * ')) count += 1;
    return sql.all(text, values);
  };
  await readRecords({ all }, query);
  return count;
};

it('has the records that match the whole filter, within scope and bounds, complete and in order', async () => {
  const { db, rows } = await withHistory();
  expect(await readRecords(db.sql, all)).toEqual(findExpected(rows, all));
  await fc.assert(
    fc.asyncProperty(anyQuery, async (query) => {
      const found = await readRecords(db.sql, query);
      expect(found.map(({ seq }) => seq).join()).toBe(
        findExpected(rows, query)
          .map(({ seq }) => seq)
          .join(),
      );
    }),
    { numRuns: 500 },
  );

  // An export merges the pages of several filters, which overlap and advance at different speeds.
  const filters = [
    { actor: 'key-1' },
    { target: 'node-rare' },
    { action: 'drainNodes' },
    { actor: 'key-idle' },
  ];
  const exported: number[] = [];
  for await (const page of readRecordPages(db, { filters, scope: null, afterSeq: 10, toSeq: 7_000 }))
    exported.push(...page.map(({ seq }) => seq));
  const matches = filters.flatMap((filter) =>
    findExpected(rows, { ...all, filter, above: 10, below: 7_001, take: recordCount }),
  );
  expect(exported).toEqual([...new Set(matches.map(({ seq }) => seq))].sort((a, b) => a - b));
});

it('finds the records of a period after the clock has jumped, and reads only the blocks that may have one', async () => {
  const { db } = await withHistory();
  const findSeqs = async (from: number | null, to: number | null): Promise<number[]> => {
    const filter = { from: from === null ? null : at(from), to: to === null ? null : at(to) };
    return (await readRecords(db.sql, { ...all, filter })).map(({ seq }) => seq);
  };
  expect(await findSeqs(2_000, 2_002)).toEqual([6_001, 6_000, 2_001, 2_000]);
  expect(await findSeqs(3_300, 3_301)).toEqual([7_300, 3_300]);
  expect(await findSeqs(20_000, null)).toEqual([1_500]);
  expect(await findSeqs(null, 2)).toEqual([4_001, 3_000, 1]);
  expect(await findSeqs(null, -5)).toEqual([4_001]);
  // Only the newest records, which have no block yet, are read.
  expect(await countBatches(db.sql, { ...all, filter: { from: at(20_001) } })).toBe(1);
  // No index helps here, so every record is read, but no more than a batch at once.
  expect(await countBatches(db.sql, { ...all, filter: { outcome: 'SUCCEEDED' } })).toBe(
    Math.ceil(recordCount / batchSize),
  );

  const blocks = await db.read.auditBlock.findMany({ orderBy: { seq: 'asc' } });
  expect(blocks).toHaveLength(7);
  // The migration gives the log of an earlier release the same blocks.
  for (const file of ['migration.sql', 'migration.postgres.sql']) {
    const url = new URL(`../../../prisma/migrations/20270102045339_audit_blocks/${file}`, import.meta.url);
    const script = readFileSync(url, 'utf8');
    await db.write(async (tx) => {
      await tx.auditBlock.deleteMany();
      tx.$sql.run(script.slice(script.indexOf('INSERT')).trim(), []);
    });
    expect(await db.read.auditBlock.findMany({ orderBy: { seq: 'asc' } })).toEqual(blocks);
  }
});

describe.skipIf(postgresLacks('EXPLAIN QUERY PLAN'))('a page is found by an index, without sorting', () => {
  it('that covers the most records with one batch', async () => {
    const { db } = await withHistory();
    const sql = createExplainingSql(db.sql);
    const plans: [RecordQuery['filter'], RegExp][] = [
      [{}, /^SEARCH record USING INTEGER PRIMARY KEY \(rowid>\? AND rowid<\?\)/],
      [{ target: 'node-1' }, /AuditTarget_targetId_seq_idx \(targetId=\? AND seq>\? AND seq<\?\)/],
      [{ isRefused: true }, /AuditTarget_targetId_seq_idx \(targetId=\? AND seq>/],
      [{ rotatedTokens: ['MANAGER'], actor: 'key-1' }, /AuditTarget_targetId_seq_idx \(targetId=\? AND seq>/],
      [{ actor: 'key-idle', createdKeys: ['key-2'] }, /AuditRecord_actorId_seq_idx \(actorId=\? AND seq>/],
      [{ hasOverride: true }, /AuditTarget_targetId_seq_idx \(targetId=\? AND seq>/],
      [
        { overriddenChecks: ['PORT_BLOCKED'], actor: 'key-1' },
        /AuditTarget_targetId_seq_idx \(targetId=\? AND seq>/,
      ],
      [{ actor: 'key-1' }, /AuditRecord_actorId_seq_idx \(actorId=\? AND seq>/],
      [{ action: 'drainNodes' }, /AuditRecord_action_seq_idx \(action=\? AND seq>/],
      [
        { actor: 'key-1', action: 'drainNodes' },
        /AuditRecord_actorId_action_seq_idx \(actorId=\? AND action=\?/,
      ],
      [{ cluster: 'cluster-1' }, /AuditRecord_clusterId_seq_idx \(clusterId=\? AND seq>/],
      [{ stack: 'b*' }, /AuditStack_stack_seq_idx \(stack>\? AND stack<\?\)/],
      [{ operation: 'operation-3', cluster: 'cluster-1' }, /AuditRecord_operationId_idx/],
      [{ target: 'node-1', action: 'initCluster' }, /AuditRecord_action_seq_idx \(action=\?/],
      [{ target: 'node-rare', action: 'drainNodes' }, /AuditTarget_targetId_seq_idx \(targetId=\? AND seq>/],
      [{ actor: 'key-1', cluster: 'cluster-3' }, /AuditRecord_clusterId_seq_idx/],
    ];
    for (const [filter, plan] of plans) {
      await readRecords(sql, { ...all, filter });
      expect(sql.getLastPlan()).toMatch(plan);
      expect(sql.getLastPlan()).not.toMatch(/TEMP B-TREE|SCAN/);
    }
  });
});
