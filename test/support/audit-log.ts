// Reads the audit log and the operations through the API, for the tests of Skep's promises.
import type { GraphQLRequester } from '../../lab/client.ts';

export type AuditRecord = {
  seq: number;
  at: string;
  phase: string;
  action: string;
  outcome: string | null;
  actor: { kind: string };
  operationId: string | null;
  targets: { kind: string; id: string | null; name: string }[];
  changes: { path: string; old: unknown; new: unknown }[];
  input: any;
  failure: { code: string } | null;
};

const recordFields =
  'seq at phase action outcome actor { kind } operationId targets { kind id name } changes { path old new } input failure { code }';

/** Pages through all matching records and returns them oldest first. */
export const readAudit = async (
  graphql: GraphQLRequester,
  filter: Record<string, unknown> = {},
): Promise<AuditRecord[]> => {
  const records: AuditRecord[] = [];
  let after: string | null = null;
  do {
    const { auditLog }: Record<string, any> = await graphql(
      `query($filter: AuditFilter, $after: String) { auditLog(filter: $filter, first: 100, after: $after) { edges { node { ${recordFields} } } pageInfo { hasNextPage endCursor } } }`,
      { filter, after },
    );
    records.push(...auditLog.edges.map(({ node }: { node: AuditRecord }) => node));
    after = auditLog.pageInfo.hasNextPage ? auditLog.pageInfo.endCursor : null;
  } while (after !== null);
  return records.reverse();
};

/** Returns the changes that were made outside Skep, oldest first. */
export const readExternalChanges = async (graphql: GraphQLRequester, afterSeq = 0): Promise<AuditRecord[]> =>
  (await readAudit(graphql, { phase: ['OBSERVED'] })).filter(
    ({ actor, action, seq }) => actor.kind === 'EXTERNAL' && action !== 'clusterDiscovered' && seq > afterSeq,
  );

/** Returns the sequence number of the newest record. */
export const readAuditHead = async (graphql: GraphQLRequester): Promise<number> =>
  (await graphql('{ verifyAudit { ok checked head { seq } fault { seq message } } }')).verifyAudit.head
    ?.seq ?? 0;

/**
 * Describes each inconsistency in the audit log. An empty list means that the chain is intact and that each
 * intent has exactly one outcome, which equals its operation's final state.
 */
export const findAuditFaults = async (graphql: GraphQLRequester): Promise<string[]> => {
  const { verifyAudit } = await graphql('{ verifyAudit { ok checked fault { seq message } } }');
  const faults: string[] = verifyAudit.ok ? [] : [`the chain breaks: ${JSON.stringify(verifyAudit.fault)}`];
  const records = await readAudit(graphql);
  records.forEach(({ seq }, index) => {
    if (seq !== index + 1) faults.push(`record ${index + 1} has number ${seq}`);
  });
  const intents = records.filter(({ phase }) => phase === 'INTENT');
  const outcomes = records.filter(({ phase }) => phase === 'OUTCOME');
  for (const { operationId, action } of intents) {
    const matching = outcomes.filter((outcome) => outcome.operationId === operationId);
    if (matching.length !== 1) faults.push(`${action} ${operationId} has ${matching.length} outcomes`);
    const { operation } = await graphql('query($id: ID!) { operation(id: $id) { state endedAt } }', {
      id: operationId,
    });
    if (operation.state !== matching[0]?.outcome)
      faults.push(`${action} ${operationId} is ${operation.state}, its outcome says ${matching[0]?.outcome}`);
  }
  for (const { operationId, action } of outcomes)
    if (!intents.some((intent) => intent.operationId === operationId))
      faults.push(`${action} ${operationId} has an outcome and no intent`);
  return faults;
};
