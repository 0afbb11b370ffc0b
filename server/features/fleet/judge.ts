// Whether a fleet document can be carried out: what is never changed in place, and what the steps that can be judged now say.
import type { ValidationResult } from '../../operations/action.ts';
import { type Guard, guardNames, type Operation, type Warning } from '../../operations/operation.ts';
import type { Operations } from '../../operations/operations.ts';
import { together } from '../../operations/verdict.ts';
import { Failure } from '../../platform/failure.ts';
import { requesterOf } from './child.ts';
import type { Difference, FleetPlan, Step } from './fleet-plan.ts';

const shown = (value: unknown): string => (value === null ? 'nothing' : JSON.stringify(value));
export const describeDifference = ({ kind, name, path, declared, actual }: Difference): string =>
  `${[kind, name, path].filter((part) => part !== '').join(' ')} is ${shown(actual)}, but should be ${shown(declared)}`;

const maxTold = 10;
/** The first ten in words, and how many more. */
export const describeAll = (differences: readonly Difference[]): string => {
  const more = differences.length - maxTold;
  return (
    differences.slice(0, maxTold).map(describeDifference).join('; ') + (more > 0 ? `; and ${more} more` : '')
  );
};

/** Who is a member, and as what: later steps are about what these make. */
const makesMembers: ReadonlySet<string> = new Set([
  'initCluster',
  'joinHosts',
  'promoteNodes',
  'demoteNodes',
]);

/** Whether nothing before it changes what it would be judged by. */
const isJudgedNow = (step: Step, steps: readonly Step[]): boolean =>
  step.ready &&
  !steps.some(
    ({ stage, mutation }) =>
      stage < step.stage &&
      (makesMembers.has(mutation) || (step.kind !== 'NODE' && mutation === 'createNetwork')),
  );

const writesServices: ReadonlySet<string> = new Set(['createService', 'updateService', 'deployStack']);

/**
 * Host access does not depend on the networks that earlier steps create, so a step that has to wait for them is refused
 * before any change. New managers may allow more than today's, but the caller's permissions stay the same.
 */
const isDeniedForGood = (code: string, steps: readonly Step[]): boolean =>
  code === 'FORBIDDEN' ||
  (code === 'NOT_ALLOWED' && !steps.some(({ mutation }) => makesMembers.has(mutation)));

/**
 * Judges by the rules of the mutations that the steps use, on what is now. A step that depends on an earlier one is
 * judged when its turn comes: then it may be refused still.
 */
export const judgeSteps = async (
  operations: Operations,
  { steps, unchangeable }: FleetPlan,
  operation: Operation,
): Promise<Required<Pick<ValidationResult, 'guards' | 'warnings'>>> => {
  if (unchangeable.length > 0)
    throw new Failure(
      'FLEET_UNCHANGEABLE',
      describeAll(unchangeable),
      'change the document, or remove the object and apply the document again',
    );
  const guards: Guard[] = [];
  const warnings: Warning[] = [];
  let refusal: Failure | null = null;
  // Together, so that they share what they read.
  const judged = await Promise.all(
    steps
      .filter((one) => isJudgedNow(one, steps) || (one.ready && writesServices.has(one.mutation)))
      .map(async (step) => {
        const dryRun = { dryRun: true, override: operation.overrides, reason: operation.reason };
        const input = { ...step.input, ...dryRun };
        return { step, child: await operations.perform(requesterOf(operation), step.mutation, input) };
      }),
  );
  for (const {
    step,
    child: { operation: child },
  } of judged) {
    const { failure } = child;
    if (isJudgedNow(step, steps)) {
      guards.push(...child.guards);
      warnings.push(...child.warnings);
    } else if (!failure || !isDeniedForGood(failure.code, steps)) continue;
    if (failure && !guardNames.some((name) => name === failure.code))
      refusal ??= new Failure(
        failure.code,
        `${step.mutation} ${step.name}: ${failure.message}`,
        failure.hint,
      );
  }
  const verdict = { guards: together(guards), warnings };
  if (refusal === null) return verdict;
  // The operation tells all of it, although it is refused.
  Object.assign(operation, verdict);
  throw refusal;
};
