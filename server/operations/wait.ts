// Waiting for a state of the world: asked again and again, since no engine tells when it is reached.
import type { Clock } from '../../shared/clock.ts';
import { type Failure, ignoreFailure } from '../platform/failure.ts';
import type { Run } from './action.ts';

/** When the time is over that callers give in seconds. Agents and engines have ten real ones (`Clock.patienceMs`). */
export const deadlineOf = (clock: Clock, from: Date, seconds: number): Date =>
  new Date(from.getTime() + clock.workTimeoutMs(seconds * 1_000));

/**
 * Asks until the answer is not null, or the time is over.
 * @param by whose clock it goes by, and whose signal ends it: a run, for one.
 * @param limit until when, or for how long: at least `timeoutMs`, see `Clock.patienceMs`. `intervalMs`: between the end of
 * one question and the next, by default 100.
 * @returns the answer, or null when time ran out.
 * @throws the signal's reason when it is aborted; whatever `ask` throws.
 */
export const waitFor = async <T>(
  { clock, signal }: { clock: Clock; signal?: AbortSignal },
  ask: () => Promise<T | null>,
  { intervalMs = 100, ...limit }: { intervalMs?: number } & ({ timeoutMs: number } | { deadline: Date }),
): Promise<T | null> => {
  const leftMs =
    'deadline' in limit
      ? limit.deadline.getTime() - clock.now().getTime()
      : clock.workTimeoutMs(limit.timeoutMs);
  const until = clock.monotonicMs() + leftMs;
  for (;;) {
    signal?.throwIfAborted();
    const answer = await ask();
    if (answer !== null) return answer;
    if (clock.monotonicMs() >= until) return null;
    await clock.delay(intervalMs, signal);
  }
};

/**
 * Waits until a look shows what the operation wanted, and records when that look began.
 * @param look answers nothing, or fails, while it is not so yet.
 * @param late the failure when the time is over.
 */
export const untilSeen = async <T>(
  run: Run,
  look: () => Promise<T | null | undefined | false | ''>,
  late: () => Failure,
  { timeoutMs = 30_000, intervalMs }: { timeoutMs?: number; intervalMs?: number } = {},
): Promise<T> => {
  let began = run.clock.now();
  const seen = await waitFor(
    run,
    async () => {
      began = run.clock.now();
      return (await look().catch(ignoreFailure)) || null;
    },
    { timeoutMs, intervalMs },
  );
  if (seen === null) throw late();
  run.setUnknown(false);
  run.observed(began);
  return seen;
};
