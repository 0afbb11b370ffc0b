// Records how SQLite executes the queries of the code under test.
import type { PreparedRead } from '../../../server/platform/database/prepared-sql.ts';

/** `getLastPlan` returns the steps of the last query, one on each line. */
export const createExplainingSql = (sql: PreparedRead): PreparedRead & { getLastPlan(): string } => {
  let plan = '';
  return {
    all: async (text, values) => {
      const steps = await sql.all<{ detail: string }>(`EXPLAIN QUERY PLAN ${text}`, values);
      plan = steps.map(({ detail }) => detail).join('\n');
      return sql.all(text, values);
    },
    getLastPlan: () => plan,
  };
};
