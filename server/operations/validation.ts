// Validates an operation and checks its guards.

import { formatNames } from '../../shared/format-names.ts';
import { catchFailure, Failure } from '../platform/failure.ts';
import { mergeFindings } from '../platform/finding.ts';
import { formatNextStep } from '../platform/next-step.ts';
import type { Trace } from '../platform/trace.ts';
import type { AnyAction, ValidationResult, ValidationWithEffect } from './action.ts';
import type { Guard, GuardName, Operation } from './operation.ts';
import { noEffect, toImpact, withEffectWarnings } from './task-effect.ts';

/** LOCAL_DATA also lifts stronger checks, so it implies PROTECTED_DATA, but not the reverse. */
export const overridesProtection = ({ overrides }: Pick<Operation, 'overrides'>): boolean =>
  overrides.includes('PROTECTED_DATA') || overrides.includes('LOCAL_DATA');

export const isProtectionGuard = ({ guard }: Pick<Guard, 'guard'>): boolean =>
  guard === 'PROTECTED_DATA' || guard === 'PROTECTED_SERVICE';

type OverrideState = Pick<Operation, 'overriddenChecks'> & { overrides: readonly GuardName[] };

/** Notes for the audit log that these safety checks have failed, and that the operation continues anyway. */
export const markOverridden = (operation: OverrideState, checks: readonly GuardName[]): void => {
  if (checks.length > 0)
    operation.overriddenChecks = [...new Set([...(operation.overriddenChecks ?? []), ...checks])];
};

/** Call this once a safety check has failed. @returns whether the operation may continue, which is then noted. */
export const tryOverride = (operation: OverrideState, check: GuardName): boolean => {
  if (!operation.overrides.includes(check)) return false;
  markOverridden(operation, [check]);
  return true;
};

/** @throws Failure if a safety check failed and is not overridden. */
export const checkGuards = ({ guards = [] }: ValidationResult, operation: OverrideState): void => {
  const blocking = guards.filter(({ guard }) => !operation.overrides.includes(guard));
  const first = blocking[0];
  if (!first) {
    const failed = guards.map(({ guard }) => guard);
    markOverridden(operation, failed);
    return;
  }
  const names = [...new Set(blocking.map(({ guard }) => guard))].join(', ');
  const { message, ...details } = mergeFindings(blocking);
  // A script may print only the hint, which must not suggest that giving up the data is the only way.
  const remedy = isProtectionGuard(first) && details.nextSteps?.[0];
  throw new Failure(
    // Clients know this refusal by the code that it had before it could be overridden.
    first.guard === 'MANAGER_OUTAGE' ? 'WOULD_LOSE_QUORUM' : first.guard,
    message,
    `${remedy ? `${formatNextStep(remedy)}; ` : ''}to do it anyway, use override: [${names}] with a reason`,
    { ...details, isRetryable: blocking.every(({ isTransient }) => isTransient) },
  );
};

/**
 * Validates against fresh state and sets the operation's guards, warnings and impact.
 * @returns the refusal, or null.
 */
export const validateOperation = (
  trace: Trace,
  action: AnyAction,
  operation: Operation,
  transient: object,
): Promise<Failure | null> =>
  trace('judge', {}, async (span) => {
    // An operation that interrupts others is validated more than once.
    operation.overriddenChecks = undefined;
    try {
      const {
        guards = [],
        warnings = [],
        impact,
        effect = noEffect,
      }: Partial<ValidationWithEffect> = (await action.validate?.(operation.plan, operation, transient)) ??
      {};
      Object.assign(operation, {
        guards: [...guards],
        warnings: withEffectWarnings(warnings, effect),
        impact: toImpact(effect, impact ?? null),
      });
      checkGuards({ guards }, operation);
      return null;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      span.fail(error.code);
      return error;
    }
  });

/** Like `validateOperation`, for an operation that ends with its validation. */
export const validateDryRun = async (
  trace: Trace,
  action: AnyAction,
  operation: Operation,
  transient: object,
): Promise<Failure | null> => {
  const release = await action.reserve?.(operation.plan, operation).catch(catchFailure);
  if (release instanceof Failure) return release;
  return validateOperation(trace, action, operation, transient).finally(() => release?.());
};

export const isDataGuard = ({ guard }: Pick<Guard, 'guard'>): boolean =>
  guard === 'LOCAL_DATA' || guard === 'PROTECTED_DATA';

/** Each service has a line of its own, so their titles are not repeated one after another. */
const mergeGroup = (guard: GuardName, group: readonly Guard[]): Guard => {
  const isTransient = group.every((each) => each.isTransient);
  const merged = { guard, ...mergeFindings(group), ...(isTransient && { isTransient }) };
  const { subjects = [] } = merged;
  const names = [...new Set(subjects.map(({ name }) => name))].sort();
  const hasOneTitle = new Set(group.map(({ title }) => title)).size === 1;
  if (hasOneTitle || names.length < 2 || !subjects.every(({ kind, detail }) => kind === 'SERVICE' && detail))
    return merged;
  const listed = formatNames(names, 3);
  if (guard === 'PROTECTED_SERVICE') return { ...merged, title: `${listed} would stop` };
  return {
    ...merged,
    title: isDataGuard({ guard }) ? `the data of ${listed} is at risk` : `${listed} are at risk`,
  };
};

/** Merges guards of the same name. Those without subjects stay apart, because clients may show only the subjects. */
export const mergeGuards = (guards: readonly Guard[]): Guard[] =>
  [...new Set(guards.map(({ guard }) => guard))].flatMap((guard) =>
    [true, false]
      .map((hasSubjects) =>
        guards.filter((other) => other.guard === guard && Boolean(other.subjects?.length) === hasSubjects),
      )
      .filter((group) => group.length > 0)
      .map((group) => mergeGroup(guard, group)),
  );

/** The failure for a requester who lost the permission while the operation was queued. */
export const permissionLost = (): Failure =>
  new Failure(
    'NOT_FOUND',
    'the object does not exist, or you may not see it',
    'your permissions changed while this was queued',
  );
