// The schema builder with its plugins and scalars. The schema/ folder of each slice adds types.
import SchemaBuilder, { type ArgBuilder } from '@pothos/core';
import RelayPlugin from '@pothos/plugin-relay';
import ScopeAuthPlugin, { type AuthFailure, AuthScopeFailureType } from '@pothos/plugin-scope-auth';
import { DateTimeISOResolver, JSONResolver } from 'graphql-scalars';
import type { Permission } from '../access/permissions.ts';
import { Failure } from '../platform/failure.ts';
import { maxReferenceLength } from '../platform/reference-schema.ts';
import type { Context } from './context.ts';
import { parseDateTime } from './date-time.ts';
import { projectionFields } from './projection.ts';

const listMissingPermissions = (failure: AuthFailure): string[] => {
  if (failure.kind === AuthScopeFailureType.AuthScope) return [String(failure.parameter)];
  return 'failures' in failure ? failure.failures.flatMap(listMissingPermissions) : [];
};

export const builder = new SchemaBuilder<{
  Context: Context;
  Scalars: {
    ID: { Input: string; Output: string };
    /** A string output is a timestamp in Docker's format. */
    DateTime: { Input: Date; Output: Date | string };
    JSON: { Input: unknown; Output: unknown };
    NodeRef: { Input: string; Output: string };
  };
  AuthScopes: { permission: Permission };
  DefaultFieldNullability: false;
  DefaultEdgesNullability: false;
  DefaultNodeNullability: false;
}>({
  plugins: [ScopeAuthPlugin, RelayPlugin],
  defaultFieldNullability: false,
  scopeAuth: {
    authorizeOnSubscribe: true,
    authScopes: ({ principals, requester }) => ({
      permission: (permission) => principals.authorize(requester.actor, permission, 'anywhere'),
    }),
    unauthorizedError: (_parent, { denials, principals, requester }, info, result) => {
      const missing = listMissingPermissions(result.failure);
      const failure = new Failure(
        'FORBIDDEN',
        `you lack the permission for ${info.fieldName}`,
        missing.length > 0
          ? `it needs ${missing.join(', ')}; ${principals.getPermissionHint(requester.actor, missing, 'anywhere')}`
          : 'the field’s description names the permission',
        {
          title:
            missing.length > 0
              ? `this requires the permission ${missing.join(', ')}`
              : 'this requires a permission that you lack',
        },
      );
      // Only denials of root fields are recorded. A client that selects every field would otherwise cause a
      // record for a nested field in each response.
      const isRoot = info.path.prev === undefined;
      if (isRoot) denials.note({ ...requester, action: info.fieldName, failure });
      return failure;
    },
  },
  relay: {
    clientMutationId: 'omit',
    cursorType: 'String',
    nodeQueryOptions: false,
    nodesQueryOptions: false,
    pageInfoTypeOptions: {
      description: 'The position of a page in its list. Pass `endCursor` as `after` to get the next page.',
      ...projectionFields({ itself: ['startCursor', 'endCursor', 'hasNextPage', 'hasPreviousPage'] }),
    },
    defaultConnectionTypeOptions: { description: 'One page of a list.' },
    defaultEdgeTypeOptions: { description: 'One item of a page, with its cursor.' },
    edgesFieldOptions: { nullable: false },
    nodeFieldOptions: { nullable: false },
  },
});

builder.scalarType('DateTime', {
  description: 'ISO 8601 time in UTC, to the millisecond.',
  serialize: DateTimeISOResolver.serialize,
  parseValue: parseDateTime,
});
builder.addScalarType('JSON', JSONResolver, { description: 'Any JSON value.' });
builder.scalarType('NodeRef', {
  description:
    'A node: its full id, exact hostname, or unique id prefix, tried in this order. Otherwise a unique match for its host’s name, or for its hostname ignoring case and domain. Without a cluster, mutations take only full ids, unless you can see exactly one cluster that is not dissolved.',
  serialize: (ref) => ref,
  parseValue: (ref) => {
    if (typeof ref !== 'string' || ref.trim() === '' || ref.length > maxReferenceLength)
      throw new Failure('BAD_USER_INPUT', `a NodeRef must have 1 to ${maxReferenceLength} characters`);
    return ref.trim();
  },
});

builder.queryType({ description: 'Each field names the permission that it needs.' });
builder.mutationType({
  description:
    'Each mutation takes one input and returns an operation. A request can contain only one mutation.',
});
builder.subscriptionType({
  description:
    'Every event has a cursor. Pass it as `after` to get the events since then first. CURSOR_TOO_OLD: those events are gone.',
});

/**
 * Returns the options of a field that requires a permission, and appends that permission to its description.
 */
export const withPermission = (permission: Permission, description: string) =>
  ({ authScopes: { permission }, description: `${description} Permission: ${permission}.` }) as const;

/**
 * Returns the options of a released `id` field that holds the id of another object. Normalized caches take every `id`
 * as the identity of its object, and would merge unrelated objects.
 */
export const deprecateId = (replacement: string) =>
  ({ deprecationReason: `Use \`${replacement}\`. This id does not identify the object itself.` }) as const;

/** Converts a map from enum value to description into the `values` option of an enum type. */
export const toEnumValues = <Name extends string>(descriptions: Readonly<Record<Name, string>>) =>
  Object.fromEntries(
    Object.entries(descriptions).map(([name, description]) => [name, { description }]),
  ) as Record<Name, { description: string }>;

export type FieldArgBuilder = ArgBuilder<typeof builder.$inferSchemaTypes>;
/** Defines the field arguments for {@link paginateSorted}. */
export const pageArgs = (arg: FieldArgBuilder) => ({
  first: arg.int({ defaultValue: 50 }),
  after: arg.string(),
});
/** Defines the field arguments for {@link paginateByKeyset}. */
export const keysetArgs = (arg: FieldArgBuilder) => ({
  first: arg.int(),
  after: arg.string(),
  last: arg.int(),
  before: arg.string(),
});
