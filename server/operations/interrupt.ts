// While an operation is queued, it ends those before it that it must not wait for, unless it would be refused itself.
import type { Clock } from '../../shared/clock.ts';
import type { Failure } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';

const lookMs = 1_000;

/** @returns stops this, and resolves when the operation is not being judged any more. */
export const interrupt = <Other>({
  inTheWay,
  end,
  canValidate,
  validate,
  refuse,
  clock,
  log,
}: {
  inTheWay: () => readonly Other[];
  end: (other: Other) => void;
  canValidate: () => Promise<boolean>;
  validate: () => Promise<Failure | null>;
  refuse: (refusal: Failure) => void;
  clock: Clock;
  log: Log;
}): (() => Promise<void>) => {
  let wasRefused = false;
  const look = async (): Promise<void> => {
    if (inTheWay().length === 0 || !(await canValidate())) return;
    const refusal = await validate();
    if (!refusal) inTheWay().forEach(end);
    // The second time: the one in the way may just be writing what this one needs.
    else if (wasRefused) refuse(refusal);
    wasRefused = refusal !== null;
  };
  let looking: Promise<void> | null = null;
  const lookOnce = (): void => {
    looking ??= look()
      .catch((error: unknown) => log.warn({ err: error }, 'a queued operation could not be judged'))
      .finally(() => {
        looking = null;
      });
  };
  lookOnce();
  const stop = clock.every(lookMs, lookOnce);
  return async () => {
    stop();
    await looking;
  };
};
