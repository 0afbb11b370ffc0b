// Describes an action's changes in prose, without field names: `removed the label disk=ssd from w-1 and w-2`.
import { formatList, plural } from '../wording.ts';
import { summarizeValues, type Verbosity } from './summarize-values.ts';
import { type CompletedAction, type FieldChange, type Target, toFieldChanges } from './target-changes.ts';
import type { Change } from './value-changes.ts';
import { describeAction, formatTargetNames } from './verbs.ts';

/** Groups the targets whose changes have the same description. */
const groupTargetsByText = (
  fieldChanges: readonly FieldChange[],
  describe: (change: FieldChange) => string | null,
): Map<string, Target[]> => {
  const groups = new Map<string, Target[]>();
  for (const change of fieldChanges) {
    const text = describe(change);
    if (text !== null && change.target) groups.set(text, [...(groups.get(text) ?? []), change.target]);
  }
  return groups;
};

const formatLabel = (key: string, value: unknown): string => (value === '' ? key : `${key}=${String(value)}`);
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
          `changed the label ${field.slice('labels.'.length)} from ${String(old)} to ${String(newValue)} on `,
      ),
    ].map(([text, targets]) => text + formatTargetNames(targets)),
  ];
};

const availabilityTemplates: Readonly<Record<string, string>> = {
  ACTIVE: 'activated {}',
  PAUSE: 'paused {}',
  DRAIN: 'drained {}',
};

const describeValueChange = (change: FieldChange): string | null => {
  const { field, old, new: newValue } = change;
  // The target was removed along with all its values.
  if (isNullish(newValue)) return null;
  if (field === 'availability') return availabilityTemplates[String(newValue)] ?? null;
  if (field === 'role') return newValue === 'MANAGER' ? 'promoted {} to manager' : 'demoted {} to worker';
  if (field === 'replicas' && typeof newValue === 'number' && old !== null)
    return `scaled {} from ${String(old)} to ${plural(newValue, 'task')}`;
  return null;
};

/** Names the removed volumes, because only their data cannot be restored. */
const describePrune = (
  { action, targets }: CompletedAction,
  fieldChanges: readonly FieldChange[],
): string => {
  const pruned = describeAction(action, targets, 'done');
  const volumes = fieldChanges.flatMap(({ field }) => /^volumes\.(.+)/.exec(field)?.[1] ?? []);
  if (volumes.length === 0) return pruned;
  const removed = `removed the ${volumes.length === 1 ? 'volume' : 'volumes'} ${formatList(volumes)}`;
  return volumes.length < fieldChanges.length
    ? `${pruned} and ${removed}`
    : `${removed} from ${formatTargetNames(targets)}`;
};

/** The values of a new, removed or replaced object are not what happened to it, and the other verbs say it all. */
const selfExplanatoryActions =
  /^(rotate|create|remove|add|delete|decommission)|(Added|Removed)$|^(pause|resume|unfollow)Stack$/;

/** A graceful drain pauses its node first, which is a step of the drain and not a change of its own. */
const mergeDrainSteps = (changes: CompletedAction['changes']): CompletedAction['changes'] => {
  const merged: Change[] = [];
  for (const change of changes) {
    const isDrain = /(^|\.)availability$/.test(change.path) && change.new === 'DRAIN';
    const index = isDrain ? merged.findLastIndex(({ path }) => path === change.path) : -1;
    const previous = merged[index];
    if (previous?.new === 'PAUSE') merged[index] = { ...change, old: previous.old };
    else merged.push(change);
  }
  return merged;
};

/** Describes an action that succeeded. `values` has the old and new values that `text` does not state. */
export const describeChanges = (
  recorded: CompletedAction,
  verbosity: Verbosity,
): { text: string; values: string } => {
  const completed = { ...recorded, changes: mergeDrainSteps(recorded.changes) };
  const { action, targets, changes } = completed;
  const changedTargets = targets.filter(({ unchanged }) => !unchanged);
  if (targets.length > 0 && changedTargets.length === 0)
    return { text: `asked to ${describeAction(action, targets, 'base')}, which changed nothing`, values: '' };
  const done = describeAction(action, changedTargets, 'done');
  if (selfExplanatoryActions.test(action)) return { text: done, values: '' };
  const fieldChanges = toFieldChanges(completed);
  if (action === 'pruneHosts') return { text: describePrune(completed, fieldChanges), values: '' };
  const phrases = [
    ...[...groupTargetsByText(fieldChanges, describeValueChange)].map(([text, owners]) =>
      text.replace('{}', () => formatTargetNames(owners)),
    ),
    ...describeLabelChanges(fieldChanges),
  ];
  if (phrases.length === 0 || phrases.length > 2 || /^rollback|RolledBack$/.test(action))
    return { text: done, values: summarizeValues(completed, verbosity) };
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
