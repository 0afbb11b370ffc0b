// The grants of a key, account or user: what they allow, and how they are stored and compared.
import * as z from 'zod';
import {
  coversCluster,
  type GrantScope,
  type RoleName,
  roleNames,
  type StackScope,
} from '../../shared/grants.ts';
import { isPermission, type Permission } from '../../shared/permissions.ts';
import { legacyStackPermissions, roles, stackPermissions } from './permissions.ts';

/** A single grant must cover permission, cluster and stack together. Its clusters are ids. */
export type Grant = GrantScope & {
  role: RoleName;
  /** Permissions in addition to those of the role. */
  permissions: readonly Permission[];
  /** Set by `createApiKey(stacks:)`: the key may use what earlier versions of its stacks used, without an approval. */
  mayUseFormerObjects?: boolean | undefined;
  /** Set for the keys for stacks of 0.2.0 and earlier, which an upgrade must not widen. */
  hasLegacyStackLimits?: boolean | undefined;
  /** Permissions that it lacks despite its role. Set for a frontend's token, and never stored. */
  withheld?: readonly Permission[];
};

export type Grants = readonly Grant[];

export const ownerGrants: Grants = [{ role: 'owner', permissions: [], clusters: null, stacks: null }];

export const includesOwner = (grants: Grants): boolean => grants.some(({ role }) => role === 'owner');

/** A grant that changes is a new object, so entries never go stale. */
const permissionCache = new WeakMap<Grant, ReadonlySet<string>>();

/** A grant with an empty cluster list has no permissions at all. */
export const listGrantPermissions = (grant: Grant): Permission[] => {
  if (grant.clusters?.length === 0) return [];
  const applicable = grant.hasLegacyStackLimits ? legacyStackPermissions : stackPermissions;
  return [...new Set([...roles[grant.role], ...grant.permissions])].filter(
    (permission) =>
      (grant.stacks === null || applicable.includes(permission)) && !grant.withheld?.includes(permission),
  );
};

export const includesPermission = (grant: Grant, permission: string): boolean => {
  let permissions = permissionCache.get(grant);
  if (!permissions) {
    permissions = new Set(listGrantPermissions(grant));
    permissionCache.set(grant, permissions);
  }
  return permissions.has(permission);
};

/** Null stands for everything. */
const mergeScopes = (scopes: readonly (readonly string[] | null)[]): readonly string[] | null =>
  scopes.includes(null) ? null : [...new Set(scopes.flatMap((scope) => scope ?? []))];

/** Returns the clusters that any of the grants applies to, or null for all. */
export const listGrantedClusters = (grants: Grants): readonly string[] | null =>
  grants.length === 1 && grants[0] ? grants[0].clusters : mergeScopes(grants.map(({ clusters }) => clusters));

export const listGrantedStacks = (grants: Grants, permission: string, cluster: string | null): StackScope =>
  mergeScopes(
    grants
      .filter((grant) => includesPermission(grant, permission) && coversCluster(grant, cluster))
      .map(({ stacks }) => stacks),
  );

/** Whether the grants show some cluster only in part. Every role can read, so any grant without stacks shows it all. */
export const hasStackOnlyClusters = (grants: Grants): boolean =>
  grants.some(
    ({ stacks, clusters }) =>
      stacks !== null &&
      !(clusters ?? [null]).every((id) =>
        grants.some((other) => other.stacks === null && coversCluster(other, id)),
      ),
  );

/**
 * Whether a key's clusters are all within the caller's scope. A key for no cluster is only within the
 * unlimited scope.
 */
export const isWithinScope = (clusters: readonly string[] | null, scope: readonly string[] | null): boolean =>
  scope === null || (clusters !== null && clusters.length > 0 && clusters.every((id) => scope.includes(id)));

const storedSchema = z.array(
  z.object({
    role: z.enum(roleNames),
    permissions: z.array(z.string()).transform((names) => names.filter(isPermission)),
    clusters: z.array(z.string()).nullable(),
    stacks: z.array(z.string()).nullable(),
    mayUseFormerObjects: z.boolean().optional(),
    hasLegacyStackLimits: z.boolean().optional(),
  }),
);

/** Returns a principal's row with its grants parsed. In 0.2.0, a name with `*` matched no stack, and it still must not. */
export const parseGrantsColumn = <Row extends { grantsJson: string }>({
  grantsJson,
  ...row
}: Row): Omit<Row, 'grantsJson'> & { grants: Grants } => ({
  ...row,
  grants: storedSchema
    .parse(JSON.parse(grantsJson))
    .map((grant) =>
      grant.hasLegacyStackLimits
        ? { ...grant, stacks: grant.stacks?.filter((name) => !name.includes('*')) ?? [] }
        : grant,
    ),
});

/** Grants with the same result allow the same. */
export const serializeGrants = (grants: Grants): string =>
  JSON.stringify(
    grants
      .map(({ role, permissions, clusters, stacks, mayUseFormerObjects, hasLegacyStackLimits, withheld }) =>
        JSON.stringify([
          role,
          ...[permissions, clusters, stacks, withheld].map((list) => list?.toSorted()),
          !!mayUseFormerObjects,
          !!hasLegacyStackLimits,
        ]),
      )
      .sort(),
  );

export const haveSameGrants = (a: Grants, b: Grants): boolean => serializeGrants(a) === serializeGrants(b);

/** Returns the only grant if it has no stacks, which is all that accounts and groups could have in 0.2.0. */
export const findSimpleGrant = (grants: Grants): Grant | null =>
  grants.length === 1 && grants[0]?.stacks === null ? grants[0] : null;

/** The grants in the audit record of a sign-in. Readers of earlier releases expect the fields of a simple grant. */
export const toSignInRecord = (grants: Grants): Record<string, unknown> => {
  const simple = findSimpleGrant(grants);
  return simple
    ? { role: simple.role, permissions: simple.permissions, clusters: simple.clusters }
    : { grants };
};
