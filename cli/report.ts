// How an operation ended, in words.
import { isOpen } from '../shared/operation-states.ts';
import type { OperationFieldsFragment } from './generated/documents.ts';
import { inOwnWords, targetInWords } from './own-words.ts';
import { capitalised } from './print.ts';
import type { Session } from './session.ts';

/** `NO_FAULT_TOLERANCE` as it is typed: `no-fault-tolerance`. */
export const kebab = (word: string): string => word.toLowerCase().replaceAll('_', '-');

export const printWarnings = (session: Session, { warnings }: OperationFieldsFragment): void => {
  if (session.quiet) return;
  for (const { code, message } of warnings) session.err(`Warning: ${inOwnWords(message)} (${code})`);
};

/** Whether a warning of this code speaks of this target. */
export const isWarned = ({ warnings }: OperationFieldsFragment, code: string, id: string | null): boolean =>
  warnings.some((warning) => warning.code === code && warning.target === id);

const impactLines = ({ impact }: OperationFieldsFragment): string[] => {
  if (!impact) return [];
  const lines: string[] = [];
  const change = (what: string, before: number | null, after: number | null): void => {
    if (before !== null && after !== null) lines.push(`${what}: ${before} before, ${after} after`);
  };
  change('Managers', impact.managersBefore, impact.managersAfter);
  change('Managers that can fail', impact.toleratesBefore, impact.toleratesAfter);
  if (impact.tasksMoving !== null) lines.push(`Tasks to move: ${impact.tasksMoving}`);
  if (impact.servicesWithGap?.length)
    lines.push(`Services with downtime: ${impact.servicesWithGap.join(', ')}`);
  if (impact.unplaceable?.length)
    lines.push(`Tasks that no other node can run: ${impact.unplaceable.join(', ')}`);
  if (impact.standaloneContainers)
    lines.push(`Standalone containers (not moved): ${impact.standaloneContainers}`);
  return lines;
};

/** Which things are meant: a short name may be the beginning of another one's id. */
const targetLines = ({ targets }: OperationFieldsFragment): string[] =>
  targets
    .filter(({ id }) => id !== null)
    .map(
      ({ kind, id, name }) => `${capitalised(kind)}: ${name === id ? id : `${targetInWords(name)} (${id})`}`,
    );

export const describeDryRun = (operation: OperationFieldsFragment): string =>
  [
    `Dry run: ${inOwnWords(operation.action)} would run. Nothing was changed.`,
    ...targetLines(operation),
    ...impactLines(operation),
  ].join('\n');

/** What to say of one that did not succeed: code, words, what to do, guards, targets. */
export const describeTrouble = (operation: OperationFieldsFragment): string => {
  const { id, action, state, failure, guards, targets, dryRun } = operation;
  const lines: string[] = [];
  if (failure) {
    const failed = targets.filter((target) => target.state === 'FAILED').length;
    // The message would repeat the first of the failures that are listed below.
    const isListed = failure.code === 'PARTIAL' && failed > 0 && failed < targets.length;
    const message = isListed ? `${failed} of ${targets.length} targets failed` : failure.message;
    lines.push(`Error: ${state} ${failure.code}: ${inOwnWords(message)}`);
    // Guards say below, in this command's words, how they are overridden.
    if (failure.hint && guards.length === 0) lines.push(`Hint: ${inOwnWords(failure.hint)}`);
  } else lines.push(`${inOwnWords(action)} is ${state}`);
  for (const { guard, message } of guards) lines.push(`Guard ${kebab(guard)}: ${inOwnWords(message)}`);
  if (guards.length > 0) {
    lines.push(...impactLines(operation));
    const names = [...new Set(guards.map(({ guard }) => kebab(guard)))].join(',');
    lines.push(`To do it anyway: --override ${names} --reason '…'`);
  }
  if (targets.length > 1 || !failure)
    for (const target of targets)
      if (target.failure)
        lines.push(
          `${targetInWords(target.name)}: ${target.state} ${target.failure.code}: ${inOwnWords(target.failure.message)}`,
        );
  if (dryRun) return lines.join('\n');
  if (isOpen(state))
    lines.push(`The operation continues. Follow it: skep op wait ${id}; cancel it: skep op cancel ${id}`);
  lines.push(`Operation: ${id}`);
  return lines.join('\n');
};
