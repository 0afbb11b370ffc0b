// Resends a request that got no response, if that is safe.
import { type DocumentNode, Kind, OperationTypeNode, parse } from 'graphql';
import { getRetryDelayMs, sleep } from './backoff.ts';
import { SkepError, SkepUnreachable } from './errors.ts';
import type { Send } from './request.ts';

const hasIdempotencyKey = (variables: object | undefined): boolean => {
  const input: unknown = variables && 'input' in variables ? variables.input : null;
  return typeof input === 'object' && input !== null && 'idempotencyKey' in input && !!input.idempotencyKey;
};

/** A mutation may already have been accepted, so it is safe to resend only with an idempotency key. */
const isSafeToResend = (query: string, variables: object | undefined): boolean => {
  let document: DocumentNode;
  try {
    document = parse(query, { noLocation: true });
  } catch {
    return false;
  }
  const isMutation = document.definitions.some(
    (definition) =>
      definition.kind === Kind.OPERATION_DEFINITION && definition.operation === OperationTypeNode.MUTATION,
  );
  return !isMutation || hasIdempotencyKey(variables);
};

/** Only the `fetch` of `skep` reports `isRequestIncomplete`. The standard one does not tell how much it has sent. */
const isRequestIncomplete = ({ status, cause }: SkepUnreachable): boolean =>
  status === 408 ||
  (cause instanceof Error && 'isRequestIncomplete' in cause && cause.isRequestIncomplete === true);

/** With delays of at most this length, another server has taken over within `takeoverResends` attempts. */
const maxRetryDelayMs = 2_000;
export const takeoverResends = 25;

/**
 * @param maxResends how many times one request is resent
 * @param onWait called when the outage lasts longer than a broken connection would
 */
export const createResend =
  (send: Send, maxResends: number, onWait: () => void): Send =>
  async (query, variables, signal) => {
    for (let attempt = 0; ; attempt += 1) {
      try {
        return await send(query, variables, signal);
      } catch (error) {
        // An error without a cause is a timeout or a response from something other than Skep, which would
        // only happen again.
        const isConnectionError = error instanceof SkepUnreachable && error.cause !== undefined;
        // A standby server executed nothing, and it or another server is about to take over.
        const isStandby = error instanceof SkepError && error.code === 'STANDBY';
        // The server executes nothing of a request that it did not receive completely.
        const isIncomplete = error instanceof SkepUnreachable && isRequestIncomplete(error);
        const shouldResend =
          isStandby || isIncomplete || (isConnectionError && isSafeToResend(query, variables));
        if (!shouldResend || attempt >= maxResends) throw error;
        if (attempt === 2) onWait();
        await sleep(Math.min(maxRetryDelayMs, getRetryDelayMs(attempt)), signal);
        signal?.throwIfAborted();
      }
    }
  };
