// What a deployment would do, as a table, with what is wrong below it.
import type { PlanStackQuery, StackStepFieldsFragment } from './generated/documents.ts';
import { shownValue, tableOf } from './print.ts';
import { inOneLine } from './printable.ts';

type Plan = NonNullable<PlanStackQuery['planStack']>;

const placeOf = ({ file, line }: StackStepFieldsFragment): string => (file === null ? '' : `${file}:${line}`);

const nameIn = (item: unknown): unknown => {
  const { SecretName, ConfigName, Target } = Object(item);
  return SecretName ?? ConfigName ?? Target;
};

/** Of a list of secrets, mounts and the like only what differs, by name where that says it. */
const shownChange = (old: unknown, now: unknown): string => {
  const missingIn = (list: unknown, other: unknown): unknown[] => {
    const known = new Set(Array.isArray(other) ? other.map((item) => JSON.stringify(item)) : []);
    return Array.isArray(list) ? list.filter((item) => !known.has(JSON.stringify(item))) : [];
  };
  const sides = [missingIn(old, now), missingIn(now, old)];
  const names = sides.map((items) => items.map(nameIn).join(', '));
  const areNamed = sides.flat().length > 0 && sides.flat().every((item) => typeof nameIn(item) === 'string');
  if (!areNamed || names[0] === names[1]) return `${shownValue(old)} → ${shownValue(now)}`;
  return names.map((name) => name || 'none').join(' → ');
};

const changesOf = ({ changes, restarts, action }: StackStepFieldsFragment): string =>
  [
    ...(action === 'UPDATE' || action === 'CREATE'
      ? changes.map(({ path, old, new: now }) =>
          old === 'hidden' || now === 'hidden' ? path : `${path}: ${shownChange(old, now)}`,
        )
      : []),
    ...(restarts > 0
      ? [`${restarts} ${restarts === 1 ? 'task' : 'tasks'} to ${action === 'REMOVE' ? 'end' : 'restart'}`]
      : []),
  ].join('; ');

const troublesOf = (step: StackStepFieldsFragment): string[] => [
  ...step.problems.map((text) => `Error: ${placeOf(step)}: ${text}`),
  ...(step.waits === null ? [] : [`Warning: ${placeOf(step)}: ${step.name}: ${step.waits}`]),
];

export const isDoable = ({ steps }: Plan): boolean => steps.every(({ problems }) => problems.length === 0);

export const planPage = ({ steps }: Plan): string => {
  const rows = steps.map((step) => [
    step.action.toLowerCase(),
    step.kind.toLowerCase(),
    step.name,
    placeOf(step),
    changesOf(step),
  ]);
  const troubles = steps.flatMap(troublesOf).map(inOneLine);
  return [
    tableOf(['ACTION', 'KIND', 'NAME', 'LINE', 'CHANGES'], rows),
    ...(troubles.length > 0 ? ['', ...troubles] : []),
  ].join('\n');
};

export const warningLines = ({ warnings }: Pick<Plan, 'warnings'>): string[] =>
  warnings.map(({ file, line, path, message }) => inOneLine(`Warning: ${file}:${line}: ${path}: ${message}`));
