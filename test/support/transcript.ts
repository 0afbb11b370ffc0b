// Records the operations of a test and their outcomes, for comparison with the audit log.
import { expect } from 'vitest';
import type { GraphQLRequester } from '../../lab/client.ts';
import type { Perform, PerformResult } from './perform.ts';

type TranscriptEntry = {
  action: string;
  reason: string;
  targets: (string | null)[];
  outcome: string;
  failure: { code: string } | null;
};

export type Transcript = {
  readonly entries: readonly TranscriptEntry[];
  /** Runs a mutation with a unique reason, and asserts its outcome. */
  perform(
    mutation: string,
    input: Record<string, unknown>,
    expected: { targets: (string | null)[]; outcome?: string; code?: string },
  ): Promise<PerformResult>;
};

export const createTranscript = (perform: Perform): Transcript => {
  const entries: TranscriptEntry[] = [];
  return {
    entries,
    perform: async (mutation, input, { targets, outcome = 'SUCCEEDED', code }) => {
      const reason = `step ${entries.length + 1}`;
      const failure = code === undefined ? null : { code };
      entries.push({ action: mutation, reason, targets, outcome, failure });
      const result = await perform(mutation, { ...input, reason });
      expect(result, `${mutation} ended otherwise`).toMatchObject({ state: outcome, failure, reason });
      return result;
    },
  };
};

const recordFields =
  'seq at phase action outcome actor { kind id name } cluster { id } targets { kind id name } reason failure { code message } durationMs operationId requestId sourceAddress changes { path old new } input hash previousHash';

/** Returns the matching audit records, oldest first; at most 10,000. */
export const readAuditRecords = async (
  graphql: GraphQLRequester,
  filter: Record<string, unknown> = {},
): Promise<Record<string, any>[]> => {
  const records: Record<string, any>[] = [];
  let after: string | null = null;
  for (let page = 0; page < 100; page += 1) {
    const { auditLog }: Record<string, any> = await graphql(
      `query($filter: AuditFilter, $after: String) { auditLog(filter: $filter, first: 100, after: $after) { edges { node { ${recordFields} } } pageInfo { hasNextPage endCursor } } }`,
      { filter, after },
    );
    records.push(...auditLog.edges.map(({ node }: { node: Record<string, any> }) => node));
    if (!auditLog.pageInfo.hasNextPage) break;
    after = auditLog.pageInfo.endCursor;
  }
  return records.reverse();
};
