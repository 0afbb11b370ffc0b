// Marks the fields that only read in-memory state, so that compiled queries can resolve them. Each type lists
// its own fields.
import type { GraphQLField, GraphQLObjectType } from 'graphql';
import { isPermission, type Permission } from '../../shared/permissions.ts';

/**
 * What a field depends on, apart from its arguments and the caller's permissions:
 * - `itself`: its parent object.
 * - `clusters`: the observed state of the clusters (`Clusters.version`).
 * - `events`: the newest event.
 * - `now`: any other in-memory state. A response with such a field is never cached.
 * A field that needs an engine or the database must not be listed.
 */
export type FieldDependency = 'itself' | 'clusters' | 'events' | 'now';

/**
 * Returns object type options that list the fields which only read in-memory state, grouped by dependency.
 */
export const projectionFields = (fields: Partial<Record<FieldDependency, readonly string[]>>) => ({
  extensions: {
    projection: Object.fromEntries(
      Object.entries(fields).flatMap(([dependency, names]) => names.map((name) => [name, dependency])),
    ),
  },
});

/** Declares the dependency of a single field, such as one that another slice adds to a type. */
export const dependsOn = (projection: FieldDependency) => ({ extensions: { projection } });

const dependencies: ReadonlySet<unknown> = new Set<FieldDependency>(['itself', 'clusters', 'events', 'now']);
const isDependency = (value: unknown): value is FieldDependency => dependencies.has(value);

/** Returns the dependency of a field, or null if the field is not listed. */
export const getFieldDependency = (
  type: GraphQLObjectType,
  field: GraphQLField<unknown, unknown>,
): FieldDependency | null => {
  const fieldDependency: unknown = field.extensions.projection;
  if (isDependency(fieldDependency)) return fieldDependency;
  const typeDependencies: unknown = type.extensions.projection;
  if (
    typeDependencies === null ||
    typeof typeDependencies !== 'object' ||
    !Object.hasOwn(typeDependencies, field.name)
  )
    return null;
  const listed = new Map<string, unknown>(Object.entries(typeDependencies)).get(field.name);
  return isDependency(listed) ? listed : null;
};

/**
 * Returns the permission that a field requires, null if it requires none, or `unknown` if it has another kind
 * of check.
 */
export const getFieldPermission = (field: GraphQLField<unknown, unknown>): Permission | 'unknown' | null => {
  const options = field.extensions.pothosOptions as { authScopes?: unknown } | undefined;
  const scopes = options?.authScopes;
  if (scopes === undefined || scopes === null) return null;
  if (typeof scopes !== 'object' || Object.keys(scopes).join() !== 'permission') return 'unknown';
  const { permission } = scopes as { permission: unknown };
  return typeof permission === 'string' && isPermission(permission) ? permission : 'unknown';
};
