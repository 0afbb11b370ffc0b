// Formats the result of an operation for the terminal.

import { isOpen } from '../../shared/operation-states.ts';
import {
  formatAction,
  formatFailureMessage,
  formatHint,
  formatTargetName,
  toCliWording,
} from '../cli-wording.ts';
import type { OperationFieldsFragment } from '../generated/documents.ts';
import { formatServiceImpacts } from './format-impact.ts';
import { capitalize } from './print.ts';

/** Converts an enum value to its command-line form: `NO_FAULT_TOLERANCE` becomes `no-fault-tolerance`. */
export const toKebabCase = (word: string): string => word.toLowerCase().replaceAll('_', '-');

/** Whether the operation has a warning with this code for this target. */
export const hasWarning = ({ warnings }: OperationFieldsFragment, code: string, id: string | null): boolean =>
  warnings.some((warning) => warning.code === code && warning.target === id);

const formatImpactLines = ({ impact }: OperationFieldsFragment): string[] => {
  if (!impact) return [];
  const lines: string[] = [];
  const addChange = (label: string, before: number | null, after: number | null): void => {
    if (before !== null && after !== null) lines.push(`${label}: ${before} before, ${after} after`);
  };
  addChange('Managers', impact.managersBefore, impact.managersAfter);
  // The API's number is negative while the quorum is lost.
  const atLeastZero = (count: number | null): number | null => (count === null ? null : Math.max(count, 0));
  addChange(
    'Managers that can fail',
    atLeastZero(impact.toleratesBefore),
    atLeastZero(impact.toleratesAfter),
  );
  if (impact.tasksMoving !== null) lines.push(`Tasks to move: ${impact.tasksMoving}`);
  if (impact.servicesWithGap?.length)
    lines.push(`Services with downtime: ${impact.servicesWithGap.join(', ')}`);
  if (impact.unplaceable?.length)
    lines.push(`Tasks that no other node can run: ${impact.unplaceable.join(', ')}`);
  if (impact.standaloneContainers)
    lines.push(`Standalone containers (not moved): ${impact.standaloneContainers}`);
  if (impact.services?.length) lines.push('', formatServiceImpacts(impact.services));
  return lines;
};

/** Lists the resolved targets, because a short name can also be a prefix of another object's id. */
const formatTargetLines = ({ targets, action }: OperationFieldsFragment): string[] =>
  targets
    .filter(({ id }) => id !== null)
    .map(
      ({ kind, id, name }) =>
        `${capitalize(kind)}: ${name === id ? id : `${formatTargetName(name, action)} (${id})`}`,
    );

export const describeDryRun = (operation: OperationFieldsFragment): string =>
  [
    `Dry run: ${formatAction(operation.action)} would run. Nothing was changed.`,
    ...formatTargetLines(operation),
    ...formatImpactLines(operation),
  ].join('\n');

/** Describes an operation that did not succeed: its error code, message, hint, guards and failed targets. */
export const describeFailure = (operation: OperationFieldsFragment): string => {
  const { id, action, state, failure, guards, overrides, targets, dryRun } = operation;
  const blocking = guards.filter(({ guard }) => !overrides.includes(guard));
  const lines: string[] = [];
  if (failure) {
    const failed = targets.filter((target) => target.state === 'FAILED').length;
    // The message would repeat the first of the failures that are listed below.
    const isListed = failure.code === 'PARTIAL' && failed > 0 && failed < targets.length;
    const message = isListed ? `${failed} of ${targets.length} targets failed` : failure.message;
    lines.push(`Error: ${state} ${failure.code}: ${formatFailureMessage(message, action)}`);
    // For guards, the lines below show how to override them with CLI flags instead.
    if (failure.hint && blocking.length === 0) lines.push(...formatHint(failure.hint));
  } else lines.push(`${formatAction(action)} is ${state}`);
  for (const { guard, message } of blocking)
    lines.push(`Guard ${toKebabCase(guard)}: ${toCliWording(message)}`);
  if (blocking.length > 0) {
    lines.push(...formatImpactLines(operation));
    // The next call needs the earlier overrides too.
    const names = [...new Set(guards.map(({ guard }) => toKebabCase(guard)))].join(',');
    lines.push(`To do it anyway: --override ${names} --reason '…'`);
  }
  if (targets.length > 1 || !failure)
    for (const target of targets)
      if (target.failure)
        lines.push(
          `${formatTargetName(target.name, action)}: ${target.state} ${target.failure.code}: ${toCliWording(target.failure.message)}`,
        );
  if (dryRun) return lines.join('\n');
  if (isOpen(state))
    lines.push(`The operation continues. Follow it: skep op wait ${id}; cancel it: skep op cancel ${id}`);
  lines.push(`Operation: ${id}`);
  return lines.join('\n');
};
