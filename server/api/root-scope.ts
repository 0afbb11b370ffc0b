// Limits each root field to the clusters in which the caller has that field's permission. It is applied to the
// finished schema, so that new fields need no code for it.
import type { GraphQLField, GraphQLSchema } from 'graphql';
import { findSimpleGrant } from '../access/grants.ts';
import type { Context } from '../graphql/context.ts';
import { getFieldPermission } from '../graphql/projection.ts';
import { findClusterField } from './stack-fields.ts';

const wrapField = (field: GraphQLField<unknown, Context>): void => {
  const hook = field.subscribe ? 'subscribe' : 'resolve';
  const next = field[hook];
  if (!next) return;
  const required = getFieldPermission(field as GraphQLField<unknown, unknown>);
  const permission = required === null || required === 'unknown' ? 'cluster:read' : required;
  field[hook] = (source, args, context, info) => {
    const { principals, requester } = context;
    const { actor } = requester;
    if (findSimpleGrant(principals.getGrants(actor))) return next(source, args, context, info);
    const selection = { operation: info.operation, fragments: Object.values(info.fragments) };
    // Only the listed fields filter by stack, so any other one hides the clusters that the caller sees in part.
    const includesStackGrants =
      findClusterField(info.schema, selection, principals.hasLegacyStackLimits(actor)) === undefined;
    // Nested fields receive the original context. The value is the same for all root fields of an operation.
    context.requester = { ...requester, scope: { permission: 'cluster:read', includesStackGrants } };
    const scope = { permission, includesStackGrants };
    return next(source, args, { ...context, requester: { ...requester, scope } }, info);
  };
};

/** Changes the resolvers of the schema in place. */
export const scopeRootFields = (schema: GraphQLSchema): GraphQLSchema => {
  for (const type of [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()])
    for (const field of Object.values(type?.getFields() ?? {})) wrapField(field);
  return schema;
};
