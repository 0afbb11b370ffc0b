// Lets a queued operation cancel the earlier operations that it must not wait for, unless it would be refused
// itself.
import type { Clock } from '../../shared/clock.ts';
import type { Failure } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';

const pollIntervalMs = 1_000;

/** @returns a function that stops polling and resolves once a validation in progress has finished. */
export const interruptBlockers = <Blocker>({
  listBlockers,
  cancelBlocker,
  canValidate,
  validate,
  refuse,
  clock,
  log,
}: {
  listBlockers: () => readonly Blocker[];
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
    if (!refusal) listBlockers().forEach(cancelBlocker);
    // Refuse only on the second failure in a row: the blocker may be in the middle of writing what this
    // operation needs.
    else if (wasRefused) refuse(refusal);
    wasRefused = refusal !== null;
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
