// The rights of a key, an account or a person: how they are stored and compared, and who may give them.
import * as z from 'zod';
import type { Account as Row } from '../../prisma/generated/client.ts';
import type { Actor } from '../audit/actor.ts';
import { Failure } from '../platform/failure.ts';
import type { Holder, Holders } from './holders.ts';
import { isPermission, permissions, type RoleName, roles } from './permissions.ts';

export type Rights = Pick<Holder, 'role' | 'permissions' | 'clusters'>;

export const permissionsInput = z.array(z.enum(Object.keys(permissions).filter(isPermission)));
export const clustersInput = z.array(z.string().min(1));
/** An empty list would be a key for nothing. */
export const stacksInput = z.array(z.string().trim().min(1).max(60)).min(1, 'must name a stack').max(100);

const texts = z.array(z.string());
type RightsColumns = Pick<Row, 'role' | 'permissionsJson' | 'clustersJson'>;

/** A row of whoever holds rights, with its columns of rights read. */
export const withRights = <Columns extends RightsColumns>({
  role,
  permissionsJson,
  clustersJson,
  ...row
}: Columns): Omit<Columns, keyof RightsColumns> & Rights => ({
  ...row,
  role: role as RoleName,
  permissions: texts.parse(JSON.parse(permissionsJson)).filter(isPermission),
  clusters: clustersJson === null ? null : texts.parse(JSON.parse(clustersJson)),
});

export const rightsColumns = ({ role, permissions, clusters }: Rights): RightsColumns => ({
  role,
  permissionsJson: JSON.stringify(permissions),
  clustersJson: clusters === null ? null : JSON.stringify(clusters),
});

const rightsText = ({ role, permissions, clusters }: Rights): string =>
  JSON.stringify([role, [...permissions].sort(), clusters && [...clusters].sort()]);

/** Whether both may do the same. */
export const haveSameRights = (one: Rights, other: Rights): boolean => rightsText(one) === rightsText(other);

/** Whether a key's clusters lie within what the asker sees. One for no cluster lies in no narrower scope. */
export const within = (clusters: readonly string[] | null, scope: readonly string[] | null): boolean =>
  scope === null || (clusters !== null && clusters.length > 0 && clusters.every((id) => scope.includes(id)));

/** Nobody gives more than they hold. @param what gets the rights, in words. @throws Failure FORBIDDEN */
export const checkGiven = (holders: Holders, actor: Actor, given: Rights, what: string): void => {
  const missing = [...roles[given.role], ...given.permissions].find(
    (permission) => !holders.authorize(actor, permission),
  );
  const scope = holders.clustersOf(actor);
  const isOutside =
    scope !== null && (given.clusters === null || given.clusters.some((id) => !scope.includes(id)));
  if (missing ?? isOutside)
    throw new Failure(
      'FORBIDDEN',
      `${what} cannot have more rights than you have (${missing ?? 'clusters'})`,
      'ask an admin. To sign in with all permissions, run on the server: skep-server sign-in-link',
    );
};
