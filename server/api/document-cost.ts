// Estimates the cost of a GraphQL operation. Nested lists multiply it, and some fields call an engine.
import {
  type DocumentNode,
  type FieldNode,
  type GraphQLCompositeType,
  type GraphQLField,
  type GraphQLSchema,
  getNamedType,
  getNullableType,
  isCompositeType,
  isListType,
  isUnionType,
  Kind,
  type OperationDefinitionNode,
  SchemaMetaFieldDef,
  type SelectionSetNode,
  TypeMetaFieldDef,
} from 'graphql';

/** Each field in the response costs 1, or its `extensions.cost`. */
export const maxCost = 200_000;
/** The assumed length of a list that has no page size. */
const defaultListLength = 10;
/** No list allows a larger page. */
const maxPageSize = 1_000;

/** The most items that a list or a connection can return, by `Type.field`. */
export type ListSizes = ReadonlyMap<string, number>;

type Variables = Readonly<Record<string, unknown>>;
type Field = GraphQLField<unknown, unknown>;

const findField = (schema: GraphQLSchema, type: GraphQLCompositeType, name: string): Field | undefined => {
  if (type === schema.getQueryType() && name === SchemaMetaFieldDef.name) return SchemaMetaFieldDef;
  if (type === schema.getQueryType() && name === TypeMetaFieldDef.name) return TypeMetaFieldDef;
  return isUnionType(type) ? undefined : type.getFields()[name];
};

/** Returns the value of `first` or `last`, or null if the field is not paginated. */
const getPageSize = (
  node: FieldNode,
  field: Field,
  operation: OperationDefinitionNode,
  variables: Variables,
): number | null => {
  const sizeArguments = field.args.filter(({ name }) => name === 'first' || name === 'last');
  const requested = sizeArguments.flatMap(({ name }) => {
    const argumentValue = node.arguments?.find((candidate) => candidate.name.value === name)?.value;
    if (argumentValue?.kind === Kind.INT) return [Number(argumentValue.value)];
    const variable = argumentValue?.kind === Kind.VARIABLE ? argumentValue.name.value : null;
    const value = variable === null ? undefined : variables[variable];
    if (typeof value === 'number') return [value];
    const variableDefault = operation.variableDefinitions?.find(
      (candidate) => candidate.variable.name.value === variable,
    )?.defaultValue;
    // An explicit null overrides the default of the variable.
    return value === undefined && variableDefault?.kind === Kind.INT ? [Number(variableDefault.value)] : [];
  });
  const sizes =
    requested.length > 0
      ? requested
      : sizeArguments.map(({ defaultValue }) => (typeof defaultValue === 'number' ? defaultValue : 50));
  return sizes.length === 0 ? null : Math.min(maxPageSize, Math.max(1, ...sizes));
};

/**
 * The document must be valid and within the document limits.
 * @param listSizes without them, every page is assumed to be full.
 */
export const estimateCost = (
  schema: GraphQLSchema,
  document: DocumentNode,
  operation: OperationDefinitionNode,
  variables: Variables,
  listSizes?: ListSizes,
): number => {
  /** @param pageSize the length of the lists in this selection set, if it selects from a page. */
  const estimateSelectionSet = (
    selectionSet: SelectionSetNode,
    type: GraphQLCompositeType,
    pageSize: number | null,
  ): number => {
    let cost = 0;
    for (const selection of selectionSet.selections) {
      if (selection.kind === Kind.INLINE_FRAGMENT) {
        const conditionType = selection.typeCondition && schema.getType(selection.typeCondition.name.value);
        cost += estimateSelectionSet(
          selection.selectionSet,
          isCompositeType(conditionType) ? conditionType : type,
          pageSize,
        );
      } else if (selection.kind === Kind.FRAGMENT_SPREAD) {
        const fragment = document.definitions.find(
          (candidate) =>
            candidate.kind === Kind.FRAGMENT_DEFINITION && candidate.name.value === selection.name.value,
        );
        if (fragment?.kind !== Kind.FRAGMENT_DEFINITION) continue;
        const conditionType = schema.getType(fragment.typeCondition.name.value);
        cost += estimateSelectionSet(
          fragment.selectionSet,
          isCompositeType(conditionType) ? conditionType : type,
          pageSize,
        );
      } else cost += estimateField(selection, type, pageSize);
    }
    return cost;
  };

  const estimateField = (node: FieldNode, parent: GraphQLCompositeType, pageSize: number | null): number => {
    const field = findField(schema, parent, node.name.value);
    const fieldCost = typeof field?.extensions.cost === 'number' ? field.extensions.cost : 1;
    const type = field && getNamedType(field.type);
    if (!field || !node.selectionSet || !isCompositeType(type)) return fieldCost;
    const requestedSize = getPageSize(node, field, operation, variables);
    const knownSize = listSizes?.get(`${parent.name}.${field.name}`);
    const size = knownSize === undefined ? requestedSize : Math.min(knownSize, requestedSize ?? knownSize);
    const isList = isListType(getNullableType(field.type));
    // `nodes(first: 100)` is not itself a list. Its page size is the length of the `edges` inside it.
    const multiplier = isList ? (size ?? pageSize ?? defaultListLength) : 1;
    return fieldCost + multiplier * estimateSelectionSet(node.selectionSet, type, isList ? null : size);
  };

  const root = schema.getRootType(operation.operation);
  return root ? estimateSelectionSet(operation.selectionSet, root, null) : 0;
};
