// Validates planned child operations by a dry run of each step that does not depend on an earlier one.

import { describeAction } from '../../../shared/activity/verbs.ts';
import { formatNames } from '../../../shared/format-names.ts';
import { mutations } from '../../../shared/generated/mutations.ts';
import type { Permission } from '../../../shared/permissions.ts';
import { toSingleLine } from '../../../shared/printable.ts';
import type { ValidationWithEffect } from '../../operations/action.ts';
import { getRequester } from '../../operations/child.ts';
import { type Guard, guardNames, type Operation, type Warning } from '../../operations/operation.ts';
import { findForbiddenPlace, type OperationPrincipals } from '../../operations/operation-access.ts';
import type { Operations } from '../../operations/operations.ts';
import { mergeGuards } from '../../operations/validation.ts';
import { Failure } from '../../platform/failure.ts';
import { pickFindingDetails } from '../../platform/finding.ts';
import { type RefusalDeps, toAccessRefusal } from '../clusters/object-rules/access-refusal.ts';
import { checkAccess } from '../clusters/object-rules/host-access.ts';
import type { PlannedStep, StepPlan } from './step.ts';
import { isEffectWarning, predictStepsEffect, type StepsEffectDeps } from './steps-effect.ts';

const membershipPermissions: readonly Permission[] = [
  'cluster:init',
  'host:join',
  'node:promote',
  'node:demote',
];

/** Later steps depend on the result of a change of membership or roles. */
const changesMembership = ({ mutation }: PlannedStep): boolean =>
  membershipPermissions.includes(mutations[mutation].permission);

const mayUseNetwork = ({ kind, networks }: PlannedStep, earlier: PlannedStep): boolean =>
  kind !== 'NODE' &&
  earlier.kind === 'NETWORK' &&
  (networks?.some((name) => name.toLowerCase() === earlier.name.toLowerCase()) ?? true);

/** Whether no earlier step changes the state that this step is validated against. */
const canValidateNow = (step: PlannedStep, steps: readonly PlannedStep[]): boolean =>
  step.ready &&
  !step.needsEarlierStack &&
  !steps.some(
    (earlier) => earlier.stage < step.stage && (changesMembership(earlier) || mayUseNetwork(step, earlier)),
  );

/**
 * Host access does not depend on the networks that earlier steps create, so a step that has to wait for them is refused
 * before any change. New managers may allow more than today's, but the caller's permissions stay the same.
 */
const isPermanentDenial = (code: string, steps: readonly PlannedStep[]): boolean =>
  code === 'FORBIDDEN' || (code === 'NOT_ALLOWED' && !steps.some(changesMembership));

/** Without this warning, a dry run that succeeds would suggest that these steps have passed their checks. */
const warnAboutUncheckedSteps = (steps: readonly PlannedStep[]): Warning[] => {
  const names = steps
    .filter((step) => ['SERVICE', 'STACK'].includes(step.kind) && !canValidateNow(step, steps))
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const message = `Skep can check ${formatNames(names, 3)} only after the earlier steps have run, so the change may still be refused then`;
  return [{ code: 'PREVIEW_INCOMPLETE', message, target: null }];
};

export type StepValidationDeps = RefusalDeps &
  StepsEffectDeps & {
    /** A getter, because the operations are created from their actions, including this one. */
    operations: () => Operations;
    principals: OperationPrincipals;
  };

/**
 * Validates the steps against the current state, by the rules of their mutations. A step that depends on an
 * earlier one is validated when it runs, and may still be refused then.
 * @param namesStep whether a refusal starts with the step that was refused.
 * @param checksPermissions whether one refusal names all missing permissions. Otherwise each step checks its own.
 * @param isObsolete selects the guards and warnings of a dry run that the other steps make untrue.
 */
export const validateSteps = async (
  deps: StepValidationDeps,
  { clusterId, steps }: StepPlan,
  operation: Operation,
  {
    namesStep = true,
    checksPermissions = true,
    isObsolete = () => false,
  }: {
    namesStep?: boolean;
    checksPermissions?: boolean;
    isObsolete?: (finding: Guard | Warning) => boolean;
  } = {},
): Promise<Required<Omit<ValidationWithEffect, 'impact'>>> => {
  const guards: Guard[] = [];
  const warnings: Warning[] = [];
  let refusal: Failure | null = null;
  const hasPermission = (permission: string): boolean =>
    !findForbiddenPlace(deps.principals, operation.actor, permission, {
      clusterId,
      stacks: operation.stacks,
    });
  const listPermissions = ({ mutation, additionalPermissions = [] }: PlannedStep): string[] =>
    checksPermissions ? [mutations[mutation].permission, ...additionalPermissions] : [];
  const permissions = [...new Set(steps.flatMap(listPermissions))];
  const { denial } = checkAccess([], hasPermission, { subject: 'this change', needs: [], permissions });
  const denials = denial ? [denial] : [];
  // The dry runs are concurrent, so that they share their reads.
  const dryRuns = await Promise.all(
    steps
      .filter((step) => canValidateNow(step, steps) || (step.ready && step.mayNeedHostAccess))
      .filter((step) => listPermissions(step).every(hasPermission))
      .map(async (step) => {
        const dryRun = { dryRun: true, override: operation.overrides, reason: operation.reason };
        const input = { ...step.input, ...dryRun };
        return {
          step,
          child: await deps.operations().perform(getRequester(operation), step.mutation, input),
        };
      }),
  );
  // A service that one step would stop may run on because of another, so the rule checks all steps together.
  const isWaived = ({ guard }: Guard): boolean =>
    guard === 'PROTECTED_SERVICE' ||
    (guard === 'PROTECTED_DATA' && operation.traits?.checksDataItself === true);
  for (const {
    step,
    child: { operation: child },
  } of dryRuns) {
    const { failure } = child;
    if (canValidateNow(step, steps)) {
      guards.push(...child.guards.filter((guard) => !isObsolete(guard) && !isWaived(guard)));
      warnings.push(...child.warnings.filter((warning) => !isObsolete(warning)));
    } else if (!failure || !isPermanentDenial(failure.code, steps)) continue;
    if (!failure || guardNames.some((name) => name === failure.code)) continue;
    const { code, hint, missingAccess } = failure;
    const cause = failure.title ?? failure.message;
    const message = namesStep
      ? `${step.mutation} ${toSingleLine(step.name)}: ${failure.message}`
      : failure.message;
    const title = namesStep ? `cannot ${describeAction(step.mutation, [step], 'base')}: ${cause}` : cause;
    if (missingAccess) denials.push({ code, message, title, missingAccess });
    else refusal ??= new Failure(code, message, hint, { ...pickFindingDetails(failure), title });
  }
  if (denials.length > 0)
    refusal = toAccessRefusal(deps, operation.actor, { cluster: clusterId, stack: operation.stack }, denials);
  const result = { guards: mergeGuards(guards), warnings };
  if (refusal === null)
    return {
      guards: result.guards,
      warnings: [
        ...warnings.filter((warning) => !isEffectWarning(warning)),
        ...(operation.dryRun ? warnAboutUncheckedSteps(steps) : []),
      ],
      effect: await predictStepsEffect(deps, { clusterId, steps }, dryRuns),
    };
  // A refused operation still reports all guards and warnings.
  Object.assign(operation, result);
  throw refusal;
};
