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
    const { db } = await createTemporaryDatabase();
    const sql = createExplainingSql(db.sql);
    for (const [first, firstFilter] of Object.entries(filters))
      for (const [second, secondFilter] of Object.entries(filters)) {
        await readHistoryRows(sql, { ...firstFilter, ...secondFilter }, range);
        const plan = sql.getLastPlan();
        const index = /^SEARCH NodeChange USING INDEX (\w+) \(\w+=\? AND at<\?\)$/.exec(plan)?.[1] ?? '';
        const columns = await db.sql.all<{ name: string }>('SELECT name FROM pragma_index_info(?)', [index]);
        const names = columns.map(({ name }) => name);
        // A label key implies the field.
        if (names.includes('labelKey')) names.push('field');
        expect(names, plan).toEqual(expect.arrayContaining([first, second]));
      }
  });
});
