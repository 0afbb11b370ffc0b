// Ends the description of every enum with whether a later version may add values.
import { type GraphQLSchema, isEnumType, isIntrospectionType } from 'graphql';

/** Programs may handle these exhaustively, so a new value would be a breaking change. Every other enum can grow. */
const closedEnums: ReadonlySet<string> = new Set([
  'Availability',
  'Direction',
  'EventKind',
  'JoinTokenRole',
  'LogStream',
  'NodeRole',
  'PreflightRole',
  'Reachability',
  'VersionChange',
]);

/** Changes the descriptions in place. */
export const describeEnumGrowth = (schema: GraphQLSchema): GraphQLSchema => {
  for (const type of Object.values(schema.getTypeMap())) {
    if (!isEnumType(type) || isIntrospectionType(type)) continue;
    const growth = closedEnums.has(type.name) ? 'No values will be added.' : 'More values may be added.';
    type.description = type.description ? `${type.description} ${growth}` : growth;
  }
  return schema;
};
