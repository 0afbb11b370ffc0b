// The one error that says why a command did not end as DONE, and how it becomes a completion.

import { type CommandBody, redactCommandError } from '../../protocol/commands.ts';
import type { FailureCode } from '../../protocol/messages.ts';
import type { RemoveResult } from '../../protocol/results/common.ts';
import { redactText } from '../../shared/redact.ts';
import type { Completion } from './completion.ts';

/**
 * A command, or a call to the engine, did not succeed.
 *
 * `outcome`: FAILED, the engine said no and nothing changed; REFUSED, nothing was sent; UNKNOWN, it was sent and may
 * have happened or still happen (no answer, a broken answer, or one that swarmkit gives for a lost raft proposal).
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

/** Answers a removal. What is gone already, as the failure `gone` says: done. */
export async function removed(gone: FailureCode, remove: () => Promise<unknown>): Promise<RemoveResult> {
  await remove().catch((error: unknown) => {
    if (!hasCode(error, gone)) throw error;
  });
  return { removed: true };
}

const maximumMessageLength = 2000;

/** The completion for what an executor threw; the message does not repeat the secrets of `command`. */
export function completionOf(error: unknown, command?: CommandBody): Completion {
  const failure =
    error instanceof CommandFailure
      ? error
      : new CommandFailure('UNKNOWN', 'ENGINE_ERROR', error instanceof Error ? error.message : String(error));
  const redacted = command ? redactCommandError(failure.message, command) : redactText(failure.message);
  const message = redacted.slice(0, maximumMessageLength);
  return { outcome: failure.outcome, failure: { code: failure.code, message } };
}

/**
 * Runs what follows a write that the engine accepted: whatever goes wrong there, the write happened, so a plain
 * failure would be a lie.
 */
export async function afterWrite<T>(follow: () => Promise<T>): Promise<T> {
  try {
    return await follow();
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
