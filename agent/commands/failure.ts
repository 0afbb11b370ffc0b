// The error for a command that did not end as DONE, and its conversion to a completion.

import { type CommandBody, redactCommandError } from '../../protocol/commands.ts';
import type { FailureCode } from '../../protocol/messages.ts';
import type { RemoveResult } from '../../protocol/results/common.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import { redactText } from '../../shared/redact.ts';
import type { Completion } from './completion.ts';

/**
 * A command or an engine call did not succeed.
 * `outcome` is FAILED if the engine refused and nothing changed, and REFUSED if the engine was not called. It
 * is UNKNOWN if the change may have happened or may still happen: the response was missing or malformed, or
 * was swarmkit's error for a lost raft proposal.
 */
export class CommandFailure extends Error {
  readonly outcome: 'FAILED' | 'REFUSED' | 'UNKNOWN';
  readonly code: FailureCode;

  constructor(outcome: 'FAILED' | 'REFUSED' | 'UNKNOWN', code: FailureCode, message: string) {
    super(message);
    this.name = 'CommandFailure';
    this.outcome = outcome;
    this.code = code;
  }
}

export function hasCode(error: unknown, code: FailureCode): boolean {
  return error instanceof CommandFailure && error.code === code;
}

/** Runs a removal. A failure with `notFoundCode` counts as success, because the object is already gone. */
export async function removeIfExists(
  notFoundCode: FailureCode,
  remove: () => Promise<unknown>,
): Promise<RemoveResult> {
  await remove().catch((error: unknown) => {
    if (!hasCode(error, notFoundCode)) throw error;
  });
  return { removed: true };
}

const maxMessageLength = 2000;

/**
 * Converts what an executor threw into a completion, with the secrets of `command` redacted from the message.
 */
export function toFailedCompletion(error: unknown, command?: CommandBody): Completion {
  const failure =
    error instanceof CommandFailure
      ? error
      : new CommandFailure('UNKNOWN', 'ENGINE_ERROR', getErrorMessage(error));
  const redacted = command ? redactCommandError(failure.message, command) : redactText(failure.message);
  const message = redacted.slice(0, maxMessageLength);
  return { outcome: failure.outcome, failure: { code: failure.code, message } };
}

/**
 * Runs work that follows a write that the engine accepted. Its failures become UNKNOWN, because FAILED would
 * wrongly claim that nothing changed.
 */
export async function afterWrite<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof CommandFailure && error.outcome !== 'UNKNOWN') {
      throw new CommandFailure(
        'UNKNOWN',
        error.code,
        `done, but the result could not be read: ${error.message}`,
      );
    }
    throw error;
  }
}
