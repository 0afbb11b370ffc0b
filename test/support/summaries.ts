// Reads the sentences of the audit log, and finds those that a person could not read.
import type { GraphQLRequester } from '../../lab/client.ts';

type SummarizedRecord = {
  phase: string;
  action: string;
  operationId: string | null;
  parentOperationId: string | null;
  summary: string;
  summaryParts: { allValues: string };
};

/** Returns all matching records, oldest first. */
export const readSummaries = async (
  graphql: GraphQLRequester,
  filter: Record<string, unknown> = {},
): Promise<SummarizedRecord[]> => {
  const records: SummarizedRecord[] = [];
  let after: string | null = null;
  do {
    const { auditLog }: Record<string, any> = await graphql(
      'query($filter: AuditFilter, $after: String) { auditLog(filter: $filter, first: 100, after: $after) { edges { node { phase action operationId parentOperationId summary summaryParts { allValues } } } pageInfo { hasNextPage endCursor } } }',
      { filter, after },
    );
    records.push(...auditLog.edges.map(({ node }: { node: SummarizedRecord }) => node));
    after = auditLog.pageInfo.hasNextPage ? auditLog.pageInfo.endCursor : null;
  } while (after !== null);
  return records.reverse();
};

/** Ids, digests, paths such as `Spec.Name`, and the traces of a missing value. */
const unreadablePattern =
  /[\da-z]{25}|[\da-f]{8}-[\da-f]{4}-|host_[\da-f]|person_|\b[A-Z][a-z]\w+\.\w|undefined|\[object| {2}| $/;

export const findUnreadableSummaries = (records: readonly SummarizedRecord[]): string[] =>
  records
    .filter(
      ({ action, summary, summaryParts: { allValues } }) =>
        [summary, allValues].some((text) => unreadablePattern.test(text)) ||
        (/[A-Z]/.test(action) && summary.includes(action)),
    )
    .map(({ action, summary, summaryParts }) => `${action}: ${summary} | ${summaryParts.allValues}`);
