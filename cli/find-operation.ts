// Finds the operation of a mutation whose response has not arrived yet.
import { maxUnbudgetedBytes } from '../shared/request-size.ts';
import { OperationByKeyDocument, type OperationFieldsFragment } from './generated/documents.ts';
import { findUnknownCoordinate } from './older-server.ts';
import type { Session } from './session.ts';

/**
 * A small request is repeated, because the same idempotency key refers to the same operation. A large one is looked
 * up instead: its copy would take up the server's budget, and could overtake a request that waits for it.
 * @returns a function that returns the operation, or null if the server has not accepted the request yet.
 */
export const createOperationFinder = (
  session: Session,
  request: { query: string; variables: { input: { idempotencyKey?: string | null | undefined } } },
  resend: () => Promise<OperationFieldsFragment>,
): (() => Promise<OperationFieldsFragment | null>) => {
  const { idempotencyKey } = request.variables.input;
  const action = /\{\s*(\w+)\(input:/.exec(request.query)?.[1];
  let bytes: number | undefined;
  return async () => {
    // The caller polls, and serializing a large request each time would block the event loop during its upload.
    bytes ??= Buffer.byteLength(JSON.stringify(request));
    if (!action || !idempotencyKey || bytes <= maxUnbudgetedBytes) return resend();
    try {
      return (
        (await session.request(OperationByKeyDocument, { action, idempotencyKey })).operationByKey ?? null
      );
    } catch (error) {
      if (findUnknownCoordinate(error) === 'Query.operationByKey') return resend();
      throw error;
    }
  };
};
