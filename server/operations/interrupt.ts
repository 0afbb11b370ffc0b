// Lets a queued operation cancel the earlier operations that it must not wait for, unless it would be refused
// itself.
import type { Clock } from '../../shared/clock.ts';
import type { Failure } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';

const pollIntervalMs = 1_000;

/** @returns a function that stops polling and resolves once a validation in progress has finished. */
export const interruptBlockers = <Blocker>({
  listBlockers,
  recordIntent,
  cancelBlocker,
  canValidate,
  validate,
  refuse,
  clock,
  log,
}: {
  listBlockers: () => readonly Blocker[];
  /** A cancellation is a change, so the intent must be in the audit log first. */
  recordIntent: () => Promise<void>;
  cancelBlocker: (blocker: Blocker) => void;
  canValidate: () => Promise<boolean>;
  validate: () => Promise<Failure | null>;
  refuse: (refusal: Failure) => void;
  clock: Clock;
  log: Log;
}): (() => Promise<void>) => {
  let wasRefused = false;
  const poll = async (): Promise<void> => {
    if (listBlockers().length === 0 || !(await canValidate())) return;
    const refusal = await validate();
    // Refuse only on the second failure in a row: the blocker may be in the middle of writing what this
    // operation needs.
    if (refusal && wasRefused) refuse(refusal);
    wasRefused = refusal !== null;
    if (refusal) return;
    await recordIntent();
    listBlockers().forEach(cancelBlocker);
  };
  let pendingPoll: Promise<void> | null = null;
  const pollIfIdle = (): void => {
    pendingPoll ??= poll()
      .catch((error: unknown) => log.warn({ err: error }, 'a queued operation could not be judged'))
      .finally(() => {
        pendingPoll = null;
      });
  };
  pollIfIdle();
  const stop = clock.every(pollIntervalMs, pollIfIdle);
  return async () => {
    stop();
    await pendingPoll;
  };
};
