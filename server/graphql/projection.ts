// Which fields only read what is in memory, so compiled queries can answer them. Each type lists its own.
import type { GraphQLField, GraphQLObjectType } from 'graphql';
import { isPermission, type Permission } from '../access/permissions.ts';

/**
 * What a field depends on, besides its arguments and the caller's permissions: its object, the known state of clusters
 * (`Clusters.version`), the newest event, or `now`: anything else in memory, so that no answer with it is kept. Fields that
 * need an engine or the database cannot be listed.
 */
export type Dependency = 'itself' | 'clusters' | 'events' | 'now';

/** Options of an object type: its fields that only read what is in memory, by what they depend on. */
export const ofProjection = (fields: Partial<Record<Dependency, readonly string[]>>) => ({
  extensions: {
    projection: Object.fromEntries(
      Object.entries(fields).flatMap(([dependency, names]) => names.map((name) => [name, dependency])),
    ),
  },
});

/** The same for one field, such as one that another slice adds. */
export const dependsOn = (projection: Dependency) => ({ extensions: { projection } });

const dependencies: ReadonlySet<unknown> = new Set<Dependency>(['itself', 'clusters', 'events', 'now']);
const isDependency = (value: unknown): value is Dependency => dependencies.has(value);

/** Null: not listed. */
export const dependencyOf = (
  type: GraphQLObjectType,
  field: GraphQLField<unknown, unknown>,
): Dependency | null => {
  const own: unknown = field.extensions.projection;
  if (isDependency(own)) return own;
  const list: unknown = type.extensions.projection;
  if (list === null || typeof list !== 'object' || !Object.hasOwn(list, field.name)) return null;
  const listed = new Map<string, unknown>(Object.entries(list)).get(field.name);
  return isDependency(listed) ? listed : null;
};

/** Null: none. `unknown`: it has another kind of check. */
export const permissionOf = (field: GraphQLField<unknown, unknown>): Permission | 'unknown' | null => {
  const options = field.extensions.pothosOptions as { authScopes?: unknown } | undefined;
  const scopes = options?.authScopes;
  if (scopes === undefined || scopes === null) return null;
  if (typeof scopes !== 'object' || Object.keys(scopes).join() !== 'permission') return 'unknown';
  const { permission } = scopes as { permission: unknown };
  return typeof permission === 'string' && isPermission(permission) ? permission : 'unknown';
};
