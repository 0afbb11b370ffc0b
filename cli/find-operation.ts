// Finds the operation of a mutation whose response has not arrived yet.
import { maxUnbudgetedBytes } from '../shared/request-size.ts';
import { OperationByKeyDocument, type OperationFieldsFragment } from './generated/documents.ts';
import { lacksOperationByKey } from './older-server.ts';
import type { Session } from './session.ts';

/**
 * A small request is repeated, because the same idempotency key refers to the same operation. A large one is looked
 * up instead: its copy would take up the server's budget, and could overtake a request that waits for it.
 * @returns null if the server has not accepted the request yet.
 */
export const findOperation = async (
  session: Session,
  request: { query: string; variables: { input: { idempotencyKey?: string | null | undefined } } },
  resend: () => Promise<OperationFieldsFragment>,
): Promise<OperationFieldsFragment | null> => {
  const { idempotencyKey } = request.variables.input;
  const action = /\{\s*(\w+)\(input:/.exec(request.query)?.[1];
  if (!action || !idempotencyKey || Buffer.byteLength(JSON.stringify(request)) <= maxUnbudgetedBytes)
    return resend();
  try {
    return (await session.request(OperationByKeyDocument, { action, idempotencyKey })).operationByKey ?? null;
  } catch (error) {
    if (lacksOperationByKey(error)) return resend();
    throw error;
  }
};
