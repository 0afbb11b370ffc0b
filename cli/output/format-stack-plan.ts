// Formats a stack deployment plan as a table, followed by its problems.

import { formatValueChange, toValueChanges } from '../../shared/activity/value-changes.ts';
import { joinNames } from '../../shared/format-names.ts';
import { groupBy } from '../../shared/group-by.ts';
import { toSingleLine } from '../../shared/printable.ts';
import type { PlanStackQuery, StackStepFieldsFragment } from '../generated/documents.ts';
import { formatHint } from './format-finding.ts';
import { formatTable } from './print.ts';

type Plan = NonNullable<PlanStackQuery['planStack']>;

const formatLocation = ({ file, line }: StackStepFieldsFragment): string =>
  file === null ? '' : `${file}:${line}`;

const formatPrefix = (step: StackStepFieldsFragment): string =>
  step.file === null ? '' : `${formatLocation(step)}: `;

const formatTaskCount = (count: number, verb: string): string[] =>
  count > 0 ? [`${count} ${count === 1 ? 'task' : 'tasks'} to ${verb}`] : [];

const formatChanges = ({
  changes,
  restarts,
  stops = 0,
  note = null,
  action,
}: StackStepFieldsFragment): string =>
  [
    ...(action === 'UPDATE' || action === 'CREATE' ? toValueChanges(changes).map(formatValueChange) : []),
    ...(note === null ? [] : [note]),
    ...formatTaskCount(restarts - stops, 'restart'),
    ...formatTaskCount(stops, 'end'),
  ].join('; ');

const formatProblems = (step: StackStepFieldsFragment): string[] =>
  step.problems.map((text) => `Error: ${formatPrefix(step)}${text}`);

/** Services that wait for the same reason share one line. */
const formatWaits = (steps: readonly StackStepFieldsFragment[]): string[] =>
  [...groupBy(steps, ({ waits }) => waits)].flatMap(([waits, group]) => {
    const [first] = group;
    if (!waits || !first) return [];
    return group.length === 1
      ? `Warning: ${formatPrefix(first)}${first.name}: ${waits}`
      : `Warning: for each of ${group.length} services, ${waits}. Services: ${joinNames(group)}`;
  });

export const isDeployable = ({ steps }: Plan): boolean =>
  steps.every(({ problems }) => problems.length === 0);

export const formatStackPlan = ({ steps, refusalHint }: Pick<Plan, 'steps'> & Partial<Plan>): string => {
  const hasLines = steps.some(({ file }) => file !== null);
  const rows = steps.map((step) => [
    step.action.toLowerCase(),
    step.kind.toLowerCase(),
    step.name,
    ...(hasLines ? [formatLocation(step)] : []),
    formatChanges(step),
  ]);
  const problemLines = [
    ...steps.flatMap(formatProblems),
    ...formatWaits(steps),
    ...(refusalHint ? formatHint(refusalHint) : []),
  ].map(toSingleLine);
  return [
    formatTable(['ACTION', 'KIND', 'NAME', ...(hasLines ? ['LINE'] : []), 'CHANGES'], rows),
    ...(problemLines.length > 0 ? ['', ...problemLines] : []),
  ].join('\n');
};

export const formatStackWarnings = ({ warnings }: Pick<Plan, 'warnings'>): string[] =>
  warnings.map(({ file, line, path, message }) =>
    toSingleLine(`Warning: ${file}:${line}: ${path}: ${message}`),
  );
