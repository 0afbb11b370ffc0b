// Groups the changes of an audit record by the object that they belong to.
import { isId, type Request, type Target } from './phrase.ts';
import { type Change, toValueChanges, type ValueChange } from './value-changes.ts';

export type CompletedAction = Request & {
  outcome: string | null;
  changes: readonly Change[];
  failure?: {
    message: string;
    subjects?: readonly { name: string; code?: string | null | undefined }[];
  } | null;
};
export type FieldChange = { target: Target | undefined; field: string; old: unknown; new: unknown };

export type TargetChanges = {
  target: Target | undefined;
  lifecycle: 'created' | 'removed' | null;
  changes: ValueChange[];
  /** Whether all of it was reverted during the operation. `changes` then has what it attempted. */
  isRolledBack: boolean;
};

/** Assigns each change to its target. In an operation, a path starts with the target's id, or else its name. */
export const toFieldChanges = ({ targets, changes }: CompletedAction): FieldChange[] => {
  const byKey = new Map(
    targets.toReversed().map((target) => [target.memberNodeId ?? target.id ?? target.name, target]),
  );
  return changes.map(({ path, ...values }) => {
    // A name, such as that of a registry, can have dots itself.
    const ends = [...path.matchAll(/\./g)].map(({ index }) => index);
    const end = ends.find((index) => byKey.has(path.slice(0, index)));
    if (end !== undefined)
      return { target: byKey.get(path.slice(0, end)), field: path.slice(end + 1), ...values };
    // The targets of a join are hosts, but its changes have the ids of their new nodes.
    const [first = 0] = ends;
    const field = isId(path.slice(0, first)) ? path.slice(first + 1) : path;
    return { target: targets.length === 1 ? targets[0] : undefined, field, ...values };
  });
};

/** Targets are changed in parallel, so the recorded order differs from run to run. */
export const sortChangesByTarget = (completed: CompletedAction): Change[] => {
  const positions = new Map<Target | undefined, number>(
    completed.targets.map((target, index) => [target, index]),
  );
  const owners = toFieldChanges(completed);
  return completed.changes
    .map((change, index) => ({ change, position: positions.get(owners[index]?.target) ?? 0 }))
    .sort((a, b) => a.position - b.position)
    .map(({ change }) => change);
};

/** A node joins drained until it has its labels. The other values are lists of ids. */
const isInternalChange = (action: string, field: string): boolean =>
  (action === 'joinHosts' && field === 'availability') ||
  (action === 'recoverCluster' && field === 'managers') ||
  (action === 'rebuildCluster' && field.endsWith('clusters'));

const inverseKinds = { added: 'removed', removed: 'added', changed: 'changed' } as const;

/** Returns the first change of each field if a second one reverted it, or null if any change remains. */
const findRevertedChanges = (changes: readonly ValueChange[]): ValueChange[] | null => {
  const attempts: ValueChange[] = [];
  for (const field of new Set(changes.map((change) => change.field))) {
    const [first, ...later] = changes.filter((change) => change.field === field);
    const last = later.at(-1);
    if (!first || last?.kind !== inverseKinds[first.kind] || last.new !== first.old || last.old !== first.new)
      return null;
    attempts.push(first);
  }
  return attempts.length > 0 ? attempts : null;
};

const isCreation = ({ path, old }: Change): boolean => path === 'name' && old === null;
const isRemoval = ({ path, new: next }: Change): boolean =>
  (path === 'listed' && next === false) || (path === 'name' && next === null);

/** A fallback for the records of 0.3.0 and earlier, whose failures have no subjects. */
const parseStoredRollback = (message: string, serviceName: string): boolean =>
  message.split(': ').includes(`${serviceName} was rolled back`);

/** With `failure_action: rollback`, Docker reverts a service itself, so the record has no change for that. */
const isRolledBackByDocker = ({ failure }: CompletedAction, target: Target | undefined): boolean => {
  if (!failure || !target) return false;
  return failure.subjects?.length
    ? failure.subjects.some(({ name, code }) => name === target.name && code === 'ROLLED_BACK')
    : parseStoredRollback(failure.message, target.name);
};

export const groupChangesByTarget = (completed: CompletedAction): TargetChanges[] => {
  const byTarget = new Map<Target | undefined, Change[]>();
  for (const { target, field, ...values } of toFieldChanges(completed)) {
    if (isInternalChange(completed.action, field)) continue;
    if (!byTarget.has(target)) byTarget.set(target, []);
    byTarget.get(target)?.push({ path: field, ...values });
  }
  // The automatic rollback of a deployment appends its changes to those of the deployment.
  const canRollBack = completed.action === 'deployStack' && completed.outcome !== 'SUCCEEDED';
  return [...byTarget]
    .map(([target, recorded]): TargetChanges => {
      const [isCreated, isRemoved] = [recorded.some(isCreation), recorded.some(isRemoval)];
      const changes = toValueChanges(recorded.filter((change) => !isCreation(change) && !isRemoval(change)));
      const reverted = canRollBack ? findRevertedChanges(changes) : null;
      return {
        target,
        lifecycle: isCreated ? 'created' : isRemoved ? 'removed' : null,
        changes: reverted ?? changes,
        isRolledBack:
          reverted !== null ||
          (canRollBack && isCreated && isRemoved) ||
          isRolledBackByDocker(completed, target),
      };
    })
    .filter(({ lifecycle, changes }) => lifecycle !== null || changes.length > 0);
};

/** Whether the operation changed services and reverted all of them. */
export const isRolledBack = (groups: readonly TargetChanges[]): boolean => {
  const services = groups.filter(({ target }) => target?.kind === 'SERVICE');
  return services.length > 0 && services.every((group) => group.isRolledBack);
};
