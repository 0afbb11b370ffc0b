// Enforces what a key that is limited to stacks may change. Every object that the input names is authorized before
// the action reads it, and every target afterwards. Unknown actions and kinds of objects are refused.
import type { Principals } from '../../access/principals.ts';
import type { Requester } from '../../audit/actor.ts';
import type { GetClusterScope } from '../../hosts/actions.ts';
import type { Target } from '../../operations/operation.ts';
import type { CheckLimits, Operations } from '../../operations/operations.ts';
import { Failure } from '../../platform/failure.ts';
import { findWritableCluster } from '../../swarm/clusters/find.ts';
import { toServiceSubject } from '../../swarm/versions/service-state.ts';
import type { VersionStore } from '../../swarm/versions/store.ts';
import { findUnsafeField } from './safe-update-fields.ts';
import { createStackObjectReader, type StackObjectDeps, type StackObjectReader } from './stack-objects.ts';
import { createForeignPrefixTest } from './stack-scope.ts';

type Deps = StackObjectDeps & {
  principals: Pick<Principals, 'getStackScope'>;
  scopeOf: GetClusterScope;
  versions: Pick<VersionStore, 'list'>;
  /** A getter, because the operations are created with these limits. */
  operations: () => Pick<Operations, 'find'>;
};

/**
 * These act on a whole stack or operation. The planner checks the objects of a stack (stack-scope.ts), and each step
 * of an undo is an operation with its own checks.
 */
const compositeActions: ReadonlySet<string> = new Set([
  'deployStack',
  'removeStack',
  'rollbackStack',
  'approveStack',
  'revokeStackApprovals',
  'cancelOperation',
  'undoOperation',
]);
const objectActions: ReadonlySet<string> = new Set([
  'updateService',
  'scaleService',
  'rollbackService',
  'removeService',
  'rotateSecret',
  'rotateConfig',
  'removeSecret',
  'removeConfig',
  'removeNetwork',
]);

const forbiddenForStackKey = (
  action: string,
  hint: string = 'change the stack file and deploy it',
): Failure => new Failure('FORBIDDEN', `a key for stacks cannot ${action}`, hint);
const notInStacks = (): Failure => new Failure('NOT_FOUND', 'it is not of these stacks');

/** A name with another stack's prefix could block its deployment, and the engine would confuse a name with an id. */
const checkNewName = async (
  objects: StackObjectReader,
  stacks: readonly string[],
  { kind, name }: Target,
): Promise<void> => {
  const all = await objects.listAll();
  const hasForeignPrefix = createForeignPrefixTest(
    stacks,
    all.map(({ stack }) => stack),
  );
  if (hasForeignPrefix(name) || all.some(({ id }) => id === name.toLowerCase()))
    throw forbiddenForStackKey(
      `use the ${kind.toLowerCase()} name ${name}`,
      'choose a name with the prefix of your stack',
    );
};

/** Returns the check for one request. */
const createCheck = (deps: Deps, requester: Requester, stacks: readonly string[]): CheckLimits => {
  const isInScope = (stack: string | null | undefined): boolean => stack != null && stacks.includes(stack);
  const ownsStackOrOperation = async (kind: string, name: string): Promise<boolean> =>
    kind === 'OPERATION'
      ? (await deps.operations().find(name))?.actor.id === requester.actor.id
      : kind === 'STACK' && isInScope(name);
  let objects: StackObjectReader | undefined;

  return async (action, input, operation) => {
    const named = action.namedTargets?.(input) ?? [];
    const isComposite = compositeActions.has(action.name);
    if (named.length === 0 || !(isComposite || objectActions.has(action.name)))
      throw forbiddenForStackKey(`run ${action.name}`);
    if (isComposite) {
      for (const { kind, name } of named) if (!(await ownsStackOrOperation(kind, name))) throw notInStacks();
      return;
    }

    const fields = input as Record<string, unknown>;
    const { id: clusterId } = findWritableCluster(deps, String(fields.cluster), requester);
    objects ??= createStackObjectReader(deps, clusterId);
    if (operation !== null) {
      for (const target of operation.targets)
        if (target.id === null) await checkNewName(objects, stacks, target);
        else if (!isInScope((await objects.find(target.kind, target.id))?.stack)) throw notInStacks();
      return;
    }

    const isRollback = action.name === 'rollbackService';
    for (const { kind, name } of named) {
      const found = await objects.find(kind, name);
      // A rollback can restore a removed service, which belongs to the stack of its last version.
      const [removed] =
        !found && isRollback ? await deps.versions.list(toServiceSubject(clusterId, name)) : [];
      if (!isInScope((found ?? removed)?.stack)) throw notInStacks();
      if (
        isRollback &&
        fields.to === null &&
        found?.previousStack !== undefined &&
        !isInScope(found.previousStack)
      )
        throw forbiddenForStackKey(`roll ${found.name} back to before it was in its stack`);
    }
    const unsafeField = action.name === 'updateService' ? findUnsafeField(fields) : undefined;
    if (unsafeField) throw forbiddenForStackKey(`change ${unsafeField} of a service`);
  };
};

export const createStackLimits =
  (deps: Deps) =>
  (requester: Requester): CheckLimits | null => {
    const stacks = deps.principals.getStackScope(requester.actor);
    return stacks && createCheck(deps, requester, stacks);
  };
