// Derives queries from the schema that reach every type with an `id`, so that new types need no new query.
import {
  type GraphQLField,
  type GraphQLObjectType,
  type GraphQLSchema,
  getNamedType,
  isLeafType,
  isObjectType,
  isRequiredArgument,
} from 'graphql';

type Field = GraphQLField<unknown, unknown>;

/** Times and measurements can change between two queries without any fault of a cache. */
const volatileTypes = ['DateTime', 'Float'];
const maxDepth = 5;
/** These need one of several optional arguments. */
const needsArguments = ['logs'];

const listFields = (type: GraphQLObjectType): Field[] =>
  Object.values(type.getFields()).filter(({ args }) => !args.some(isRequiredArgument));
const formatField = ({ name, args }: Field): string =>
  args.some((arg) => arg.name === 'first') ? `${name}(first: 12)` : name;
const selectLeaves = (type: GraphQLObjectType): string[] =>
  listFields(type)
    .filter(
      (field) =>
        isLeafType(getNamedType(field.type)) && !volatileTypes.includes(getNamedType(field.type).name),
    )
    .map(({ name }) => name);

/** @param entities are selected with all their fields below a root field, and only with their scalars elsewhere. */
export const createIdQueries = (schema: GraphQLSchema, entities: readonly string[]): string[] => {
  /** Returns null if there is no `id` below the field. */
  const select = (field: Field, depth: number): string | null => {
    const type = getNamedType(field.type);
    if (!isObjectType(type) || depth > maxDepth) return null;
    const nested = entities.includes(type.name)
      ? []
      : listFields(type).flatMap((child) => select(child, depth + 1) ?? []);
    if (nested.length === 0 && !type.getFields().id) return null;
    const leaves = type.getFields().id ? selectLeaves(type) : [];
    return `${formatField(field)} { ${[...leaves, ...nested].join(' ')} }`;
  };
  /** Returns one selection for each field of the entity that the field lists, to stay within the document limits. */
  const selectEach = (field: Field): string[] => {
    const type = getNamedType(field.type);
    if (!isObjectType(type)) return [];
    const { edges, node } = type.getFields();
    const inner = type.name.endsWith('Connection') ? edges : type.name.endsWith('Edge') ? node : undefined;
    if (!inner && !entities.includes(type.name)) return [select(field, 1) ?? []].flat();
    const selections = inner
      ? selectEach(inner)
      : [
          selectLeaves(type).join(' '),
          ...listFields(type)
            .flatMap((child) => select(child, 1) ?? [])
            .map((text) => `id ${text}`),
        ];
    return selections.map((text) => `${formatField(field)} { ${text} }`);
  };
  const root = schema.getQueryType();
  return (root ? listFields(root) : [])
    .filter(({ name }) => !needsArguments.includes(name))
    .flatMap(selectEach)
    .map((text) => `{ ${text} }`);
};
