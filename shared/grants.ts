// Where a grant applies, and its text form, such as `operator:stack=shop-*`.

export const roleNames = ['viewer', 'operator', 'admin', 'owner'] as const;
export type RoleName = (typeof roleNames)[number];

/** Names of stacks and patterns such as `shop-*`. Null means all stacks, and objects that belong to none. */
export type StackScope = readonly string[] | null;

/** Where an object is. Null means that it belongs to no cluster, or to no stack. */
export type Place = { cluster: string | null; stack: string | null };

export type ClusterPlace = Place & { cluster: string };

/** The place of whatever belongs to a cluster but to none of its stacks, such as a node. */
export const wholeCluster = <Id extends string | null>(cluster: Id): Place & { cluster: Id } => ({
  cluster,
  stack: null,
});

/** `clusters` is null for all clusters, and objects that belong to none. */
export type GrantScope = { clusters: readonly string[] | null; stacks: StackScope };

/** `permissions` are those in addition to the role. */
export type GrantSpec = GrantScope & { role: RoleName; permissions: readonly string[] };

/**
 * A trailing `*` matches no underscore, because objects belong to a stack by the prefix of their name: the volumes
 * of a stack `shop-a_b` would look like those of `shop-a`.
 */
const matchesPattern = (pattern: string, name: string): boolean =>
  pattern.endsWith('*')
    ? name.startsWith(pattern.slice(0, -1)) && !name.includes('_', pattern.length - 1)
    : pattern === name;

/** @param stack may be a pattern itself, which is in the scope if every name that it matches is. */
export const isInStackScope = (scope: StackScope, stack: string | null | undefined): boolean =>
  scope === null || (!!stack && scope.some((pattern) => matchesPattern(pattern, stack)));

/** Of two names or patterns that match a common stack, one always includes the other. */
export const intersectStackScopes = (a: StackScope, b: StackScope): StackScope =>
  a && b
    ? [
        ...new Set([
          ...a.filter((item) => isInStackScope(b, item)),
          ...b.filter((item) => isInStackScope(a, item)),
        ]),
      ]
    : (a ?? b);

export const coversCluster = ({ clusters }: GrantScope, cluster: string | null): boolean =>
  clusters === null || (cluster !== null && clusters.includes(cluster));

export const coversPlace = (grant: GrantScope, { cluster, stack }: Place): boolean =>
  coversCluster(grant, cluster) && isInStackScope(grant.stacks, stack);

/** Only a grant for all clusters covers the cluster null, and only one for whole clusters the stack null. */
export const listPlaces = ({ clusters, stacks }: GrantScope): Place[] =>
  (clusters ?? [null]).flatMap((cluster) => (stacks ?? [null]).map((stack) => ({ cluster, stack })));

/** Returns the permissions that the grants give everywhere in a scope. Their holder can pass those on there. */
export const listPermissionsWithin = (
  grants: readonly (GrantScope & { effectivePermissions: readonly string[] })[],
  scope: GrantScope,
): string[] => {
  const places = listPlaces(scope);
  return [...new Set(grants.flatMap(({ effectivePermissions }) => effectivePermissions))].filter(
    (permission) =>
      places.every((place) =>
        grants.some((grant) => grant.effectivePermissions.includes(permission) && coversPlace(grant, place)),
      ),
  );
};

const keys = ['stack', 'cluster', 'permission'] as const;
type Key = (typeof keys)[number];

/**
 * Parses `ROLE[:KEY=VALUE,…]`. A key may repeat, and a value without a key continues the previous one.
 * @throws Error with a message for the user.
 */
export const parseGrant = (text: string): GrantSpec => {
  const [, roleText = '', rest] = /^([^:]*)(?::(.*))?$/s.exec(text) ?? [];
  const role = roleNames.find((name) => name === roleText.trim().toLowerCase());
  const invalid = (problem: string): Error =>
    new Error(`the grant "${text}" ${problem}; write it like operator:stack=shop-*,cluster=production`);
  if (!role) throw invalid(`must start with one of the roles ${roleNames.join(', ')}`);
  const values: Record<Key, string[]> = { stack: [], cluster: [], permission: [] };
  let key: Key | undefined;
  for (const item of rest?.split(',') ?? []) {
    const [, keyText, value = ''] = /^\s*(?:([^=]*?)\s*=)?\s*(.*?)\s*$/s.exec(item) ?? [];
    if (keyText !== undefined) key = keys.find((name) => name === keyText.toLowerCase().replace(/s$/, ''));
    if (!key) throw invalid(`has "${item.trim()}", but its keys are ${keys.join(', ')}`);
    if (value === '') throw invalid(`has an empty ${key}`);
    if (value.includes('=')) throw invalid('needs a comma between its keys');
    values[key].push(value);
  }
  return {
    role,
    permissions: values.permission.map((name) => name.toLowerCase()),
    clusters: values.cluster.length > 0 ? values.cluster : null,
    stacks: values.stack.length > 0 ? values.stack : null,
  };
};

/**
 * The inverse of {@link parseGrant}. An empty list, which matches nothing, becomes an empty value that does not parse,
 * because leaving it out would widen the grant.
 */
export const formatGrant = ({
  role,
  permissions,
  clusters,
  stacks,
}: Omit<GrantSpec, 'role'> & { role: string }): string => {
  const toItems = (key: Key, values: readonly string[] | null): string[] =>
    values?.length === 0 && key !== 'permission'
      ? [`${key}=`]
      : (values ?? []).map((value) => `${key}=${value}`);
  const items = [
    ...toItems('stack', stacks),
    ...toItems('cluster', clusters),
    ...toItems('permission', permissions),
  ];
  return items.length > 0 ? `${role.toLowerCase()}:${items.join(',')}` : role.toLowerCase();
};
