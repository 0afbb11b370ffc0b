// Cross-checks the responses to clients, the operations, the audit records and the commands. Each check
// returns its faults.
import type { GraphQLRequester } from '../../../lab/client.ts';
import type { Call } from './clients.ts';
import type { StoredState } from './database.ts';

const finalStates = new Set(['SUCCEEDED', 'FAILED', 'REFUSED', 'CANCELLED', 'UNRESOLVED']);

/**
 * The chain is intact and has no gap, and each intent has one outcome, which is its operation's state
 * (promises 1, 2 and 8).
 */
export const checkAudit = async (
  graphql: GraphQLRequester,
  { records, operations }: StoredState,
): Promise<string[]> => {
  const faults: string[] = [];
  const { verifyAudit } = await graphql('{ verifyAudit { ok fault { seq message } } }');
  if (!verifyAudit.ok) faults.push(`the audit chain breaks: ${JSON.stringify(verifyAudit.fault)}`);
  records.forEach(({ seq }, index) => {
    if (seq !== index + 1) faults.push(`audit record ${index + 1} has number ${seq}`);
  });
  const intents = new Map<string, number>();
  const outcomes = new Map<string, string[]>();
  for (const { phase, operationId, outcome } of records) {
    if (operationId === null) continue;
    if (phase === 'INTENT') intents.set(operationId, (intents.get(operationId) ?? 0) + 1);
    if (phase === 'OUTCOME') outcomes.set(operationId, [...(outcomes.get(operationId) ?? []), `${outcome}`]);
  }
  for (const { id, action, state } of operations) {
    if (intents.get(id) !== 1) faults.push(`${action} ${id} has ${intents.get(id) ?? 0} intents on record`);
    const recordedOutcomes = outcomes.get(id) ?? [];
    if (finalStates.has(state) && (recordedOutcomes.length !== 1 || recordedOutcomes[0] !== state))
      faults.push(`${action} ${id} is ${state}, its outcomes on record are [${recordedOutcomes.join(', ')}]`);
    if (!finalStates.has(state) && recordedOutcomes.length > 0)
      faults.push(`${action} ${id} is ${state} and has an outcome`);
  }
  const operationIds = new Set(operations.map(({ id }) => id));
  for (const id of [...intents.keys(), ...outcomes.keys()])
    if (!operationIds.has(id)) faults.push(`a record speaks of operation ${id}, which does not exist`);
  return faults;
};

/**
 * Every response that a client received matches the stored records, and each intent was one operation
 * (promises 1 and 2).
 */
export const checkResponses = (calls: readonly Call[], { operations, records }: StoredState): string[] => {
  const faults: string[] = [];
  const byId = new Map(operations.map((operation) => [operation.id, operation]));
  const recorded = new Set(records.map(({ operationId, phase }) => `${phase} ${operationId}`));
  for (const { mutation, input, operation, error, until } of calls) {
    if (until === 0) continue;
    const label = `${mutation} (${input.idempotencyKey})`;
    if (error?.code === 'INTERNAL') faults.push(`${label} was answered INTERNAL: ${error.message}`);
    if (!operation) {
      if (!error) faults.push(`${label} was never answered`);
      continue;
    }
    const stored = byId.get(operation.id);
    if (!stored || !recorded.has(`INTENT ${operation.id}`)) {
      faults.push(`${label} was answered with operation ${operation.id}, which is not on record`);
      continue;
    }
    if (finalStates.has(operation.state) && stored.state !== operation.state)
      faults.push(`${label} received ${operation.state}, on record it is ${stored.state}`);
    if (stored.idempotencyKey !== input.idempotencyKey)
      faults.push(`${label} was answered with the operation of ${stored.idempotencyKey}`);
  }
  return faults;
};

/**
 * All operations have ended, a refused one has sent nothing, and one with an unknown effect reports that
 * (promises 2 and 4).
 */
export const checkOutcomes = ({ operations, commands }: StoredState): string[] => {
  const faults: string[] = [];
  const sent = new Set(commands.map(({ operationId }) => operationId));
  for (const { id, action, state, failure, targets } of operations) {
    const label = `${action} ${id}`;
    if (!finalStates.has(state)) faults.push(`${label} has not ended: ${state}`);
    if (state === 'REFUSED' && sent.has(id)) faults.push(`${label} is REFUSED and has sent a command`);
    if (failure?.code === 'INTERNAL') faults.push(`${label} ended ${state} by a defect: ${failure.message}`);
    if (state === 'SUCCEEDED')
      for (const target of targets)
        if (target.state !== 'SUCCEEDED' && target.state !== 'SKIPPED')
          faults.push(`${label} SUCCEEDED, its target ${target.name} is ${target.state}`);
    if (state === 'UNRESOLVED' && !targets.some((target) => target.state === 'UNKNOWN'))
      faults.push(`${label} is UNRESOLVED and names no target that is not known`);
  }
  return faults;
};
