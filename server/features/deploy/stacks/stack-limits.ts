// Enforces what a caller that is limited to stacks may change. Every object that the input names is authorized before
// the action reads it, and every target afterwards and again after queueing. The planner checks the objects of a
// whole stack (stack-scope.ts). Unknown kinds of objects are refused.

import { isInStackScope, type StackScope } from '../../../../shared/grants.ts';
import { getAtPath } from '../../../../shared/json.ts';
import { includesPermission } from '../../../access/grants.ts';
import type { Principals } from '../../../access/principals.ts';
import { findUnsafeField } from '../../../access/safe-update-fields.ts';
import type { Requester } from '../../../audit/actor.ts';
import type { GetClusterScope } from '../../../hosts/actions.ts';
import type { AnyAction } from '../../../operations/action.ts';
import { describeStackLimit, notFoundOrHidden, refuseAt } from '../../../operations/needs-permission.ts';
import type { Operation, Target } from '../../../operations/operation.ts';
import type { RecheckTargets } from '../../../operations/operation-runner.ts';
import type { CheckLimits } from '../../../operations/operations.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { findWritableCluster } from '../../../swarm/clusters/find.ts';
import { findStackOfRemovedService } from '../../../swarm/services/data/pins/resolve.ts';
import { toServiceSubject } from '../../../swarm/versions/service-state.ts';
import type { VersionStore } from '../../../swarm/versions/store.ts';
import { canBeForeignName } from './plan/network-names.ts';
import {
  createStackObjectReader,
  type StackObject,
  type StackObjectDeps,
  type StackObjectReader,
} from './stack-objects.ts';
import { createForeignPrefixTest } from './stack-scope.ts';

type Deps = StackObjectDeps & {
  principals: Principals;
  scopeOf: GetClusterScope;
  versions: Pick<VersionStore, 'list'>;
};

const forbiddenForStackKey = (
  action: string,
  hint: string = 'change the stack file and deploy it',
): Failure => new Failure('FORBIDDEN', `a key for stacks cannot ${action}`, hint);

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

/** A hostname is a DNS name on every network of the service. */
const checkHostname = async (
  objects: StackObjectReader,
  stacks: readonly string[],
  hostname: unknown,
): Promise<void> => {
  if (typeof hostname !== 'string') return;
  const existing = (await objects.listAll()).map(({ stack }) => stack);
  if (canBeForeignName(hostname, createForeignPrefixTest(stacks, existing)))
    throw forbiddenForStackKey(
      `use the hostname ${hostname}, which could be a name of another stack`,
      'choose another one',
    );
};

const checkPreviousStack = (stacks: StackScope, { name, previousStack }: StackObject): void => {
  if (previousStack !== undefined && !isInStackScope(stacks, previousStack))
    throw forbiddenForStackKey(`roll ${name} back to before it was in its stack`);
};

/** Returns the check for one request. */
const createCheck = (deps: Deps, requester: Requester): CheckLimits => {
  const { actor } = requester;
  let objects: StackObjectReader | undefined;

  return async (action, input, operation) => {
    const fields = input as Record<string, unknown>;
    const cluster = typeof fields.cluster === 'string' ? fields.cluster : null;
    const stacks = deps.principals.getStackScope(actor, action.permission, cluster);
    if (stacks === null) return;
    const named = action.namedTargets?.(input) ?? [];
    const refuse = (stack: string | null): Failure =>
      refuseAt(
        { ...deps, authorize: deps.principals.authorize },
        actor,
        { cluster, stack },
        { mutation: action.name },
        action.permission,
      );
    const { traits } = action;
    const isExcluded = traits.excludesLegacyKeys && deps.principals.hasLegacyStackLimits(actor);
    const lacksTargets = named.length === 0 && !traits.selectsOwnStacks;
    if (traits.stackAccess === 'none' || isExcluded || lacksTargets) {
      // A grant for other clusters may allow this. The operation is authorized once its cluster is known.
      if (
        cluster === null &&
        deps.principals
          .getGrants(actor)
          .some((grant) => grant.stacks === null && includesPermission(grant, action.permission))
      )
        return;
      throw new Failure(
        'FORBIDDEN',
        `a key for stacks cannot run ${action.name}`,
        'change the stack file and deploy it',
        { title: describeStackLimit(action.permission) },
      );
    }
    if (traits.stackAccess === 'stack') {
      for (const { name } of named) if (!isInStackScope(stacks, name)) throw refuse(name);
      return;
    }

    const { id: clusterId } = findWritableCluster(deps, String(cluster), requester);
    const assertInScope = (object: { stack: string | null } | undefined): void => {
      if (!object) throw notFoundOrHidden();
      if (!isInStackScope(stacks, object.stack)) throw refuse(object.stack);
    };
    objects ??= createStackObjectReader(deps, clusterId);
    if (operation !== null) {
      for (const target of operation.targets)
        if (target.id === null) await checkNewName(objects, stacks, target);
        else assertInScope(await objects.find(target.kind, target.id));
      return;
    }

    for (const { kind, name } of named) {
      const found = await objects.find(kind, name);
      // A rollback can restore a removed service, which belongs to the stack of its last version.
      const [removed] =
        !found && traits.restoresSpec ? await deps.versions.list(toServiceSubject(clusterId, name)) : [];
      // A pin outlasts its service, and so does the record of its deleted volume.
      const pinned =
        !found && (traits.writesPins || traits.acceptsRemovedService)
          ? { stack: await findStackOfRemovedService(deps.versions, clusterId, name) }
          : undefined;
      assertInScope(found ?? removed ?? (pinned?.stack ? pinned : undefined));
      if (traits.restoresSpec && fields.to === null && found) checkPreviousStack(stacks, found);
    }
    if (!traits.editsSpec) return;
    await checkHostname(
      objects,
      stacks,
      fields.hostname ?? getAtPath(fields.spec, 'TaskTemplate.ContainerSpec.Hostname'),
    );
    const unsafeField = findUnsafeField(fields);
    if (unsafeField) throw forbiddenForStackKey(`change ${unsafeField} of a service`);
  };
};

export const createStackLimits =
  (deps: Deps) =>
  (requester: Requester, { permission, traits }: AnyAction): CheckLimits | null => {
    const hasStackGrant = deps.principals
      .getGrants(requester.actor)
      .some((grant) => grant.stacks !== null && includesPermission(grant, permission));
    if (!hasStackGrant) return null;
    return traits.stackAccess === 'self' ? async () => undefined : createCheck(deps, requester);
  };

const checkTargetStacks = async (
  deps: Deps,
  action: AnyAction,
  clusterId: string,
  { actor, targets, stacks, plan }: Operation,
): Promise<void> => {
  const objects = createStackObjectReader(deps, clusterId);
  const isDefaultRollback = action.traits.restoresSpec && getAtPath(plan, 'to') == null;
  for (const { kind, id, name } of targets) {
    // A removed service may have been created again. The action reports a target that is gone.
    const found = id !== null || kind === 'SERVICE' ? await objects.find(kind, id ?? name) : undefined;
    if (!found) continue;
    if (!stacks.includes(found.stack))
      throw deps.principals.authorize(actor, 'cluster:read', { cluster: clusterId, stack: found.stack })
        ? new Failure('CHANGED_BY_OTHERS', `the stack of ${name} changed while this was queued`, 'try again')
        : notFoundOrHidden();
    if (isDefaultRollback)
      checkPreviousStack(deps.principals.getStackScope(actor, action.permission, clusterId), found);
  }
};

/**
 * A label decides the stack of an object, and can change while an operation waits for its locks. The actions on a whole
 * stack need no such check, because they list its objects again.
 */
export const createStackRecheck =
  (deps: Deps): RecheckTargets =>
  async (action, operation) => {
    const { actor, clusterId, stacks } = operation;
    // An object of no stack has required the permissions for the whole cluster.
    if (action.traits.stackAccess !== 'object' || clusterId === null || stacks.includes(null)) return null;
    if (deps.principals.getGrants(actor).every((grant) => grant.stacks === null)) return null;
    return (await checkTargetStacks(deps, action, clusterId, operation).catch(catchFailure)) ?? null;
  };
