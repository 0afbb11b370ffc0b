// A page of the nodes' history is read in the order of an index that has every column of the filter.
import { describe, expect, it } from 'vitest';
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
