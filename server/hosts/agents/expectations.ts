// Stores the changes that an operation is about to make.
import type { PreparedWrite } from '../../platform/database/prepared-sql.ts';

/**
 * A change that the watcher will observe when the command takes effect, and must not record as EXTERNAL
 * (swarm/clusters/changes/attribution.ts).
 */
export type Expectation = {
  clusterId: string;
  subjectId: string;
  path: string;
  value: unknown;
  details?: object | undefined;
};

export const insertExpectations = (
  sql: PreparedWrite,
  expectations: readonly Expectation[],
  origin: { operationId: string; commandId: string | null; createdAt: Date },
): void => {
  for (const { value, details, ...subject } of expectations)
    sql.insert('Expectation', {
      ...subject,
      ...origin,
      valueJson: JSON.stringify(value),
      detailsJson: details ? JSON.stringify(details) : null,
    });
};
