// Generates GraphQL documents from the schema, so that a test also covers the fields that are added later.
import { readFileSync } from 'node:fs';
import {
  buildSchema,
  type GraphQLField,
  type GraphQLOutputType,
  getNamedType,
  isLeafType,
  isObjectType,
  isRequiredArgument,
} from 'graphql';

const schema = buildSchema(readFileSync(new URL('../../../schema.graphql', import.meta.url), 'utf8'));

export const rootTypes = ['Query', 'Mutation', 'Subscription'] as const;
export type RootType = (typeof rootTypes)[number];
export type Field = GraphQLField<unknown, unknown>;
export type FieldFilter = (type: string, field: string) => boolean;

export const listRootFields = (root: RootType): Field[] => {
  const type = schema.getType(root);
  return isObjectType(type) ? Object.values(type.getFields()) : [];
};

export const needsArgs = ({ args }: Field): boolean => args.some(isRequiredArgument);

/** @returns null if nothing can be selected. */
const selectToDepth = (type: GraphQLOutputType, depth: number, filter: FieldFilter): string | null => {
  const named = getNamedType(type);
  if (isLeafType(named)) return '';
  if (!isObjectType(named) || depth === 0) return null;
  const selections = Object.values(named.getFields())
    .filter((field) => !needsArgs(field) && filter(named.name, field.name))
    .flatMap((field) => {
      const inner = selectToDepth(field.type, depth - 1, filter);
      return inner === null ? [] : [`${field.name}${inner}`];
    });
  return selections.length === 0 ? null : ` { ${selections.join(' ')} }`;
};

/** Selects every field without required arguments, as deep as the server's limit of 500 fields allows. */
export const selectAll = (
  type: GraphQLOutputType,
  { maxDepth = 4, filter = () => true }: { maxDepth?: number; filter?: FieldFilter } = {},
): string => {
  const selection = selectToDepth(type, maxDepth, filter) ?? ' { __typename }';
  const fits = (selection.match(/\w+/g)?.length ?? 0) < 450;
  return fits ? selection : selectAll(type, { maxDepth: maxDepth - 1, filter });
};
