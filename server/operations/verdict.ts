// What stands in the way of an operation.
import { Failure } from '../platform/failure.ts';
import type { Trace } from '../platform/trace.ts';
import type { AnyAction, ValidationResult } from './action.ts';
import type { Guard, GuardName, Operation } from './operation.ts';

/** @throws Failure for the safety checks that failed and are not overridden. */
export const checkGuards = (
  { guards = [] }: ValidationResult,
  { overrides }: { overrides: readonly GuardName[] },
): void => {
  const standing = guards.filter(({ guard }) => !overrides.includes(guard));
  const first = standing[0];
  if (!first) return;
  const names = [...new Set(standing.map(({ guard }) => guard))].join(', ');
  throw new Failure(
    first.guard,
    standing.map(({ message }) => message).join('; '),
    `to do it anyway, use override: [${names}] with a reason`,
  );
};

/** Judges on fresh state; the operation carries the guards, warnings and impact. @returns why it is refused, or null. */
export const judged = (trace: Trace, action: AnyAction, operation: Operation): Promise<Failure | null> =>
  trace('judge', {}, async (span) => {
    try {
      const {
        guards = [],
        warnings = [],
        impact = null,
      } = (await action.validate?.(operation.plan, operation)) ?? {};
      Object.assign(operation, { guards: [...guards], warnings: [...warnings], impact });
      checkGuards({ guards }, operation);
      return null;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      span.fail(error.code);
      return error;
    }
  });

/** Each guard once, with what it says each time that it trips. */
export const together = (guards: readonly Guard[]): Guard[] =>
  [...new Set(guards.map(({ guard }) => guard))].map((guard) => ({
    guard,
    message: [...new Set(guards.filter((each) => each.guard === guard).map(({ message }) => message))].join(
      '; ',
    ),
  }));

/** For one whose requester could do this when it was queued. */
export const rightsLost = (): Failure =>
  new Failure(
    'NOT_FOUND',
    'the object does not exist, or you may not see it',
    'your permissions changed while this was queued',
  );
