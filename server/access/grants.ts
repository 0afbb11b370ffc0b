// The grants (role, permissions and clusters) of a key, account or user: how they are stored and compared,
// and who may assign them.
import * as z from 'zod';
import type { Account as Row } from '../../prisma/generated/client.ts';
import type { Actor } from '../audit/actor.ts';
import { isPermission, permissions } from '../operations/permissions.ts';
import { Failure } from '../platform/failure.ts';
import { type RoleName, roles } from './permissions.ts';
import type { Principal, Principals } from './principals.ts';

export type Grants = Pick<Principal, 'role' | 'permissions' | 'clusters'>;

export const ownerGrants: Grants = { role: 'owner', permissions: [], clusters: null };

export const permissionsSchema = z.array(z.enum(Object.keys(permissions).filter(isPermission)));
export const clustersSchema = z.array(z.string().min(1));
/** An empty list would make the key useless. */
export const stacksSchema = z.array(z.string().trim().min(1).max(60)).min(1, 'must name a stack').max(100);

const stringListSchema = z.array(z.string());
type GrantColumns = Pick<Row, 'role' | 'permissionsJson' | 'clustersJson'>;

/** Returns a principal's row with its grant columns parsed. */
export const parseGrantColumns = <Columns extends GrantColumns>({
  role,
  permissionsJson,
  clustersJson,
  ...row
}: Columns): Omit<Columns, keyof GrantColumns> & Grants => ({
  ...row,
  role: role as RoleName,
  permissions: stringListSchema.parse(JSON.parse(permissionsJson)).filter(isPermission),
  clusters: clustersJson === null ? null : stringListSchema.parse(JSON.parse(clustersJson)),
});

export const toGrantColumns = ({ role, permissions, clusters }: Grants): GrantColumns => ({
  role,
  permissionsJson: JSON.stringify(permissions),
  clustersJson: clusters === null ? null : JSON.stringify(clusters),
});

const serializeGrants = ({ role, permissions, clusters }: Grants): string =>
  JSON.stringify([role, [...permissions].sort(), clusters && [...clusters].sort()]);

export const haveSameGrants = (a: Grants, b: Grants): boolean => serializeGrants(a) === serializeGrants(b);

/**
 * Whether a key's clusters are all within the caller's scope. A key for no cluster is only within the
 * unlimited scope.
 */
export const isWithinScope = (clusters: readonly string[] | null, scope: readonly string[] | null): boolean =>
  scope === null || (clusters !== null && clusters.length > 0 && clusters.every((id) => scope.includes(id)));

/**
 * Returns the grants to store. An owner stores no permissions by name, because they would outlast a demotion.
 * @throws Failure BAD_USER_INPUT for an owner that is limited to clusters or stacks.
 */
export const normalizeGrants = ({
  role,
  permissions,
  clusters,
  stacks,
}: Grants & Pick<Principal, 'stacks'>): Grants => {
  if (role !== 'owner') return { role, permissions, clusters };
  if (clusters || stacks)
    throw new Failure(
      'BAD_USER_INPUT',
      'an owner cannot be limited to clusters or stacks',
      'remove the limit, or use the role admin and add permissions by name',
    );
  return ownerGrants;
};

/**
 * Only owners manage owners, regardless of the permissions that others have.
 * @param target the affected key, account or user, or null if it no longer exists.
 * @param activity completes the message "only an owner can".
 * @throws Failure FORBIDDEN
 */
export const assertCanManage = (
  principals: Principals,
  actor: Actor,
  target: Pick<Grants, 'role'> | null,
  activity: string,
): void => {
  if (target?.role === 'owner' && !principals.isOwner(actor))
    throw new Failure('FORBIDDEN', `only an owner can ${activity}`, principals.getOwnerHint());
};

/**
 * An actor cannot grant more than it has.
 * @param subject describes the recipient, for the message.
 * @throws Failure FORBIDDEN
 */
export const assertCanGrant = (
  principals: Principals,
  actor: Actor,
  grants: Grants,
  subject: string,
): void => {
  assertCanManage(principals, actor, grants, 'grant the role owner');
  const missing = [...roles[grants.role], ...grants.permissions].find(
    (permission) => !principals.authorize(actor, permission),
  );
  const scope = principals.getClusterScope(actor);
  const isOutside =
    scope !== null && (grants.clusters === null || grants.clusters.some((id) => !scope.includes(id)));
  if (missing ?? isOutside)
    throw new Failure(
      'FORBIDDEN',
      `${subject} cannot have more rights than you have (${missing ?? 'clusters'})`,
      principals.getOwnerHint(),
    );
};
