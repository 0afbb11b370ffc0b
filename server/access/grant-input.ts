// Validates grants in inputs and in the groups file.
import * as z from 'zod';
import { roleNames } from '../../shared/grants.ts';
import { isPermission, permissions } from '../../shared/permissions.ts';
import { optional } from '../operations/input.ts';
import { type Failure, invalidInput } from '../platform/failure.ts';
import { referenceSchema } from '../platform/reference-schema.ts';
import { type Grant, type Grants, includesOwner, ownerGrants } from './grants.ts';
import { stackPermissions } from './permissions.ts';

export const permissionsSchema = z.array(z.enum(Object.keys(permissions).filter(isPermission)));
export const clustersSchema = z.array(referenceSchema);

const stackSchema = z.string().trim().min(1).max(60);
/** An empty list would make the grant useless. */
const toStackList = (item: z.ZodString) => z.array(item).min(1, 'must name a stack').max(100);

/** The field `stacks` of `createApiKey`, which takes exact names. */
export const stackNamesSchema = toStackList(
  stackSchema.refine(
    (name) => !name.includes('*'),
    'must be an exact name; a pattern needs a grant, such as --grant "operator:stack=shop-*"',
  ),
);

export const grantSchema = z.object({
  role: z.enum(roleNames),
  permissions: optional(permissionsSchema, []),
  clusters: optional(clustersSchema.min(1, 'must name a cluster').max(100)),
  stacks: optional(
    toStackList(stackSchema.regex(/^[\w.-]*\*?$/, 'must be the name of a stack, which may end with *')),
  ),
});

export const grantsSchema = z.array(grantSchema).min(1, 'must have a grant').max(50);

const validateGrant = ({ role, permissions: extra, clusters, stacks }: Grant): void => {
  if (role === 'owner' && (clusters || stacks))
    throw invalidInput(
      'input',
      'an owner cannot be limited to clusters or stacks',
      'remove the limit, or use the role admin and add permissions by name',
    );
  const unsupported = stacks && extra.find((permission) => !stackPermissions.includes(permission));
  if (unsupported)
    throw invalidInput(
      'input',
      `a grant for stacks cannot have the permission ${unsupported}`,
      `it can have ${stackPermissions.join(', ')}`,
    );
};

/**
 * Returns the grants to store. An owner stores nothing else, because it would outlast a demotion.
 * @throws Failure BAD_USER_INPUT
 */
export const normalizeGrants = (grants: Grants): Grants => {
  for (const grant of grants) validateGrant(grant);
  return includesOwner(grants) ? ownerGrants : grants;
};

/** The inputs of 0.2.0 describe one grant in fields of their own. */
type SingleGrantFields = {
  [Key in 'role' | 'permissions' | 'clusters' | 'stacks']?: Grant[Key] | null | undefined;
};

const hasSingleGrantFields = ({ role, permissions: extra, clusters, stacks }: SingleGrantFields): boolean =>
  !!(role || extra?.length || clusters || stacks);

export const createMixedGrantsFailure = (): Failure =>
  invalidInput(
    'input.grants',
    'input.grants cannot be used together with role, permissions, clusters or stacks',
    'put them into a grant',
  );

/** @throws Failure BAD_USER_INPUT */
export const readNewGrants = ({
  grants,
  ...fields
}: SingleGrantFields & { grants: Grants | null }): Grants => {
  if (grants && hasSingleGrantFields(fields)) throw createMixedGrantsFailure();
  if (grants) return normalizeGrants(grants);
  const { role, permissions: extra, clusters, stacks } = fields;
  if (!role) throw invalidInput('input.role', 'input needs role or grants');
  return normalizeGrants([
    { role, permissions: extra ?? [], clusters: clusters ?? null, stacks: stacks ?? null },
  ]);
};
