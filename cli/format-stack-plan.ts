// Formats a stack deployment plan as a table, followed by its problems.

import { formatHint } from './cli-wording.ts';
import type { PlanStackQuery, StackStepFieldsFragment } from './generated/documents.ts';
import { formatTable, formatValue } from './print.ts';
import { toSingleLine } from './printable.ts';

type Plan = NonNullable<PlanStackQuery['planStack']>;

const formatLocation = ({ file, line }: StackStepFieldsFragment): string =>
  file === null ? '' : `${file}:${line}`;

const formatPrefix = (step: StackStepFieldsFragment): string =>
  step.file === null ? '' : `${formatLocation(step)}: `;

const getItemName = (item: unknown): unknown => {
  const { SecretName, ConfigName, Target } = Object(item);
  return SecretName ?? ConfigName ?? Target;
};

/**
 * For lists such as secrets and mounts, shows only the names of the items that differ, if the names identify
 * the change.
 */
const formatChange = (before: unknown, after: unknown): string => {
  const missingIn = (list: unknown, other: unknown): unknown[] => {
    const otherItems = new Set(Array.isArray(other) ? other.map((item) => JSON.stringify(item)) : []);
    return Array.isArray(list) ? list.filter((item) => !otherItems.has(JSON.stringify(item))) : [];
  };
  const sides = [missingIn(before, after), missingIn(after, before)];
  const names = sides.map((items) => items.map(getItemName).join(', '));
  const areNamed =
    sides.flat().length > 0 && sides.flat().every((item) => typeof getItemName(item) === 'string');
  if (!areNamed || names[0] === names[1]) return `${formatValue(before)} → ${formatValue(after)}`;
  return names.map((name) => name || 'none').join(' → ');
};

const formatTaskCount = (count: number, verb: string): string[] =>
  count > 0 ? [`${count} ${count === 1 ? 'task' : 'tasks'} to ${verb}`] : [];

const formatChanges = ({ changes, restarts, stops, note, action }: StackStepFieldsFragment): string =>
  [
    ...(action === 'UPDATE' || action === 'CREATE'
      ? changes.map(({ path, old, new: after }) =>
          old === 'hidden' || after === 'hidden' ? path : `${path}: ${formatChange(old, after)}`,
        )
      : []),
    ...(note === null ? [] : [note]),
    ...formatTaskCount(restarts - stops, 'restart'),
    ...formatTaskCount(stops, 'end'),
  ].join('; ');

const formatProblems = (step: StackStepFieldsFragment): string[] => [
  ...step.problems.map((text) => `Error: ${formatPrefix(step)}${text}`),
  ...(step.waits === null ? [] : [`Warning: ${formatPrefix(step)}${step.name}: ${step.waits}`]),
];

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
