// Follows the progress of an operation until it finishes.
import { setTimeout } from 'node:timers/promises';
import { isFinal } from '../shared/operation-states.ts';
import { notFoundError } from './cli-error.ts';
import {
  EventCursorDocument,
  OperationByIdDocument,
  OperationChangedDocument,
  type OperationFieldsFragment,
} from './generated/documents.ts';
import type { Session } from './session.ts';

const retryDelayMs = 1_000;

/** Whether the server is unreachable and a retry can help. The client's error is recognized by its name. */
export const isServerUnreachable = (error: unknown): boolean =>
  error instanceof Error &&
  error.name === 'SkepUnreachable' &&
  'retryable' in error &&
  error.retryable === true;

/** Waits until the next attempt, or until the signal aborts. */
export const waitBeforeRetry = (signal: AbortSignal): Promise<void> =>
  setTimeout(retryDelayMs, undefined, { signal }).catch(() => undefined);

/**
 * Yields the current operation, then again after each step, until it finishes or the signal aborts.
 * Operations survive a server restart, so this retries once it has received the operation.
 *
 * @throws CliError NOT_FOUND
 */
export async function* followOperation(
  session: Session,
  id: string,
  { signal, alreadyReceived = false }: { signal: AbortSignal; alreadyReceived?: boolean },
): AsyncGenerator<OperationFieldsFragment> {
  let wasReceived = alreadyReceived;
  for (;;) {
    try {
      for await (const update of watchOperation(session, id, signal)) {
        wasReceived = true;
        yield update;
      }
      return;
    } catch (error) {
      // Without WebSockets, each round of this loop reads the operation once, so the command still learns its end.
      const isPolling = error === session.transport.webSocketBlocked.reason;
      if (!isPolling && (!wasReceived || !isServerUnreachable(error))) throw error;
      await waitBeforeRetry(signal);
      if (signal.aborted) return;
    }
  }
}

async function* watchOperation(
  session: Session,
  id: string,
  signal: AbortSignal,
): AsyncGenerator<OperationFieldsFragment> {
  // The cursor is read before the operation, so that no step is missed in between.
  const { eventCursor } = await session.request(EventCursorDocument, {});
  const { operation } = await session.request(OperationByIdDocument, { id });
  if (!operation) throw notFoundError(`There is no operation ${id}.`, 'List operations: skep op ls');
  yield operation;
  if (isFinal(operation.state)) return;
  const events = session.subscribe(
    OperationChangedDocument,
    { filter: { action: operation.action } },
    {
      after: eventCursor,
      signal,
      onLine: (connected) => {
        if (!connected && !signal.aborted) session.err('Connection to the server lost; reconnecting');
      },
    },
  );
  for await (const { operationChanged } of events) {
    if (operationChanged.operation.id !== id) continue;
    yield operationChanged.operation;
    if (isFinal(operationChanged.operation.state)) return;
  }
}
