// A page of the nodes' history has the rows of its filter, and is read in the order of an index.
import { describe, expect, it } from 'vitest';
import {
  externalCause,
  insertHistoryEntry,
} from '../../../../server/swarm/clusters/changes/history-entry.ts';
import { type HistoryFilter, readHistoryRows } from '../../../../server/swarm/nodes/history-query.ts';
import { postgresLacks } from '../../../support/database.ts';
import { createExplainingSql } from '../../platform/explaining-sql.ts';
import { createTemporaryDatabase } from '../../platform/temporary-database.ts';

const filters = {
  newValue: { newValues: ['z1'] },
  actorId: { actorIds: ['key-1'] },
  labelKey: { labelKeys: ['zone'] },
  field: { fields: ['LABELS'] },
  clusterId: { clusterIds: ['cluster-1'] },
} satisfies Record<string, HistoryFilter>;
const range = { above: null, below: { at: new Date(), id: 1 }, order: 'desc', take: 50 } as const;

/** Each change is the id of a key, a path and a new value. They are one second apart. */
const createHistory = async (changes: [string, string, string][]) => {
  const { db } = await createTemporaryDatabase();
  const entry = { nodeId: 'node-1', clusterId: 'cluster-1', hostId: null, machineName: 'web', version: 0 };
  await db.write(async ({ $sql }) => {
    for (const [index, [id, path, value]] of changes.entries())
      insertHistoryEntry($sql, {
        ...entry,
        at: new Date(index * 1_000),
        change: { path, old: null, new: value },
        cause: { ...externalCause, actor: { kind: 'API_KEY', id, name: id } },
      });
  });
  return db;
};

it('merges the changes of several fields in the order of time', async () => {
  const db = await createHistory([
    ['key-1', 'availability', 'DRAIN'],
    ['key-1', 'labels.state', 'drain'],
    ['key-2', 'availability', 'DRAIN'],
    ['key-1', 'role', 'MANAGER'],
    ['key-1', 'availability', 'DRAIN'],
  ]);
  const read = async (filter: HistoryFilter, take = 50) =>
    (await readHistoryRows(db.sql, filter, { ...range, take })).map(({ seq }) => seq);
  expect(await read({ actorIds: ['key-1'] }, 3)).toEqual([5, 4, 2]);
  expect(await read({ actorIds: ['key-1'], newValues: ['drain'] })).toEqual([5, 2, 1]);
  expect(await read({ newValues: ['drain'], fields: ['AVAILABILITY', 'ROLE'] })).toEqual([5, 3, 1]);
  expect(await read({ newValues: ['drain'], labelKeys: ['state'] })).toEqual([2]);
  expect(await read({ actorIds: ['key-2'], newValues: ['manager'] })).toEqual([]);
});

it('leaves out that the copy of a machine left its node', async () => {
  const { db } = await createTemporaryDatabase();
  const entry = { nodeId: 'node-1', clusterId: 'cluster-1', machineName: 'web', version: 0, at: new Date(0) };
  await db.write(async ({ $sql }) => {
    for (const hostId of ['original', 'copy', null])
      insertHistoryEntry($sql, { ...entry, hostId, change: 'LEFT', cause: externalCause });
    insertHistoryEntry($sql, { ...entry, hostId: 'copy', change: 'REMOVED', cause: externalCause });
  });
  const rows = await readHistoryRows(db.sql, { machineIds: ['original', 'node-1'] }, range);
  expect(rows.map(({ field, hostId }) => `${field} ${hostId}`)).toEqual([
    'REMOVED copy',
    'LEFT null',
    'LEFT original',
  ]);
});

describe.skipIf(postgresLacks('EXPLAIN QUERY PLAN'))('a page of the history', () => {
  it('needs only one index for any two filters, and no sorting', async () => {
    const db = await createHistory([['key-1', 'labels.zone', 'z1']]);
    const sql = createExplainingSql(db.sql);
    for (const [first, firstFilter] of Object.entries(filters))
      for (const [second, secondFilter] of Object.entries(filters)) {
        await readHistoryRows(sql, { ...firstFilter, ...secondFilter }, range);
        const plan = sql.getLastPlan();
        const index = /^SEARCH NodeChange USING INDEX (\w+) \((?:\w+=\? AND )+at<\?\)$/.exec(plan)?.[1] ?? '';
        const columns = await db.sql.all<{ name: string }>('SELECT name FROM pragma_index_info(?)', [index]);
        const names = columns.map(({ name }) => name);
        // A label key implies the field.
        if (names.includes('labelKey')) names.push('field');
        expect(names, plan).toEqual(expect.arrayContaining([first, second]));
      }
  });
});
