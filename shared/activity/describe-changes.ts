// Describes the changes of nodes and the scale of services in prose, without field names: `removed the label disk=ssd from w-1 and w-2`.
import { formatList, plural } from '../wording.ts';
import { conjugate } from './conjugate.ts';
import { formatTargetNames, type Target } from './phrase.ts';
import { availabilityVerbs } from './special-phrases.ts';
import { summarizeValues, type Verbosity } from './summarize-values.ts';
import { type CompletedAction, type FieldChange, toFieldChanges } from './target-changes.ts';
import type { Change } from './value-changes.ts';
import { describeRequest } from './verbs.ts';

/** `values` has the old and new values that `text` does not state. It can be empty. */
export type Description = { text: string; values: string };

/** Groups the targets whose changes have the same description. */
const groupTargetsByText = (
  fieldChanges: readonly FieldChange[],
  describe: (change: FieldChange) => string | null,
): Map<string, Target[]> => {
  const groups = new Map<string, Target[]>();
  for (const change of fieldChanges) {
    const text = describe(change);
    if (text === null || !change.target) continue;
    if (!groups.has(text)) groups.set(text, []);
    groups.get(text)?.push(change.target);
  }
  return groups;
};

export const formatLabel = (key: string, value: unknown): string =>
  value === '' ? key : `${key}=${String(value)}`;
const isNullish = (value: unknown): boolean => value === null || value === undefined;

/** Labels that were added to or removed from the same targets are combined into one phrase. */
const describeLabelChanges = (fieldChanges: readonly FieldChange[]): string[] => {
  const labels = fieldChanges.flatMap(({ field, ...change }) =>
    field.startsWith('labels.') ? [{ ...change, field, key: field.slice('labels.'.length) }] : [],
  );
  const describeGroup = (
    labelChanges: readonly (typeof labels)[number][],
    template: string,
    pick: (change: FieldChange) => unknown,
  ) => {
    const byLabel = groupTargetsByText(labelChanges, (change) =>
      formatLabel(change.field.slice('labels.'.length), pick(change)),
    );
    const byNames = new Map<string, string[]>();
    for (const [label, targets] of byLabel) {
      const names = formatTargetNames(targets);
      byNames.set(names, [...(byNames.get(names) ?? []), label]);
    }
    return [...byNames].map(
      ([names, labelTexts]) =>
        template.replace(
          '{}',
          () => `${labelTexts.length > 1 ? 'labels' : 'label'} ${formatList(labelTexts)}`,
        ) + names,
    );
  };
  return [
    ...describeGroup(
      labels.filter(({ old }) => isNullish(old)),
      'added the {} to ',
      (change) => change.new,
    ),
    ...describeGroup(
      labels.filter((change) => isNullish(change.new)),
      'removed the {} from ',
      ({ old }) => old,
    ),
    ...[
      ...groupTargetsByText(
        labels.filter((change) => !isNullish(change.old) && !isNullish(change.new)),
        ({ field, old, new: newValue }) =>
          `changed the label ${field.slice('labels.'.length)} from ${String(old) || '""'} to ${String(newValue) || '""'} on `,
      ),
    ].map(([text, targets]) => text + formatTargetNames(targets)),
  ];
};

const describeValueChange = (change: FieldChange): string | null => {
  const { field, old, new: newValue } = change;
  // The target was removed along with all its values.
  if (isNullish(newValue)) return null;
  const verb = field === 'availability' && availabilityVerbs.get(newValue);
  if (verb) return `${conjugate(verb, 'done')} {}`;
  if (field === 'role') return newValue === 'MANAGER' ? 'promoted {} to manager' : 'demoted {} to worker';
  if (field === 'replicas' && typeof newValue === 'number' && old !== null)
    return `scaled {} from ${String(old)} to ${plural(newValue, 'task')}`;
  return null;
};

/** A graceful drain pauses its node first, which is a step of the drain and not a change of its own. */
export const mergeDrainSteps = (changes: CompletedAction['changes']): CompletedAction['changes'] => {
  const merged: Change[] = [];
  const lastIndexByPath = new Map<string, number>();
  for (const change of changes) {
    const isDrain = /(^|\.)availability$/.test(change.path) && change.new === 'DRAIN';
    const index = (isDrain ? lastIndexByPath.get(change.path) : undefined) ?? -1;
    const previous = merged[index];
    if (previous?.new === 'PAUSE') merged[index] = { ...change, old: previous.old };
    else lastIndexByPath.set(change.path, merged.push(change) - 1);
  }
  return merged;
};

const listPhrases = (fieldChanges: readonly FieldChange[]): string[] => [
  ...[...groupTargetsByText(fieldChanges, describeValueChange)].map(([text, owners]) =>
    text.replace('{}', () => formatTargetNames(owners)),
  ),
  ...describeLabelChanges(fieldChanges),
];

/** Describes one change of a node's role, availability or labels. */
export const describeNodeChange = (name: string, change: Change): string =>
  listPhrases([{ ...change, field: change.path, target: { kind: 'NODE', id: '', name } }])[0] ??
  `changed ${name}`;

/** Describes an action that succeeded by what it changed. More than two different changes become values. */
export const describeChanges = (recorded: CompletedAction, verbosity: Verbosity): Description => {
  const completed = { ...recorded, changes: mergeDrainSteps(recorded.changes) };
  const { changes } = completed;
  const fieldChanges = toFieldChanges(completed);
  const phrases = listPhrases(fieldChanges);
  if (phrases.length === 0 || phrases.length > 2)
    return { text: describeRequest(completed, 'done'), values: summarizeValues(completed, verbosity) };
  // `drained w-1` does not state the availability before.
  const isStated = fieldChanges.map(
    (change) =>
      change.field.startsWith('labels.') ||
      (describeValueChange(change) !== null && (verbosity === 'brief' || change.field === 'replicas')),
  );
  const others = changes.filter((_, index) => !isStated[index]);
  return {
    text: phrases.join(' and '),
    values: summarizeValues({ ...completed, changes: others }, verbosity),
  };
};
