// Describes an action's changes in prose, without field names: `removed the label disk=ssd from w-1 and w-2`.
import { getShortImage } from '../stacks/state.ts';
import { formatList, plural } from '../ui/format.ts';
import { describeAction, formatTargetNames } from './verbs.ts';

type Target = { kind: string; id: string | null; name: string };
export type Change = { path: string; old: unknown; new: unknown };
export type CompletedAction = { action: string; targets: readonly Target[]; changes: readonly Change[] };

type FieldChange = { target: Target | undefined; field: string; old: unknown; new: unknown };

/** Assigns each change to its target. With several targets, a change's path starts with the target's id. */
export const toFieldChanges = ({
  targets,
  changes,
}: Pick<CompletedAction, 'targets' | 'changes'>): FieldChange[] =>
  changes.map(({ path, ...values }) => {
    const target = targets.find(({ id }) => id !== null && path.startsWith(`${id}.`));
    const owner = target ?? (targets.length === 1 ? targets[0] : undefined);
    return { target: owner, field: target ? path.slice((target.id?.length ?? 0) + 1) : path, ...values };
  });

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
  if (field === 'image' && old !== null) return `updated {} to ${getShortImage(String(newValue))}`;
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

/**
 * Returns a sentence without its subject. With no phrase or more than two, it falls back to the action's
 * name.
 */
export const describeChanges = (completed: CompletedAction): string => {
  const fieldChanges = toFieldChanges(completed);
  if (/^rollback(Service|Stack)$/.test(completed.action)) {
    const image = fieldChanges.find(({ field }) => field === 'image')?.new;
    const suffix =
      image && completed.action === 'rollbackService' ? ` to ${getShortImage(String(image))}` : '';
    return `${describeAction(completed.action, completed.targets, 'done')}${suffix}`;
  }
  // The labels of a new or removed object are not what happened to it.
  if (/^(rotate|create|remove)/.test(completed.action))
    return describeAction(completed.action, completed.targets, 'done');
  if (completed.action === 'pruneHosts') return describePrune(completed, fieldChanges);
  const values = [...groupTargetsByText(fieldChanges, describeValueChange)].map(([text, targets]) =>
    text.replace('{}', () => formatTargetNames(targets)),
  );
  const phrases = [...values, ...describeLabelChanges(fieldChanges)];
  return phrases.length > 0 && phrases.length < 3
    ? phrases.join(' and ')
    : describeAction(completed.action, completed.targets, 'done');
};

/** Returns the actor's display name. Docker does not report who made a change through other tools. */
export const formatActor = ({ kind, name }: { kind: string; name: string }): string =>
  kind === 'EXTERNAL' ? 'Someone outside Skep' : name;
