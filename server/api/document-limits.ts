// Limits the size of a GraphQL document. The limits fit any hand-written document, but are too small for
// attacks.
import {
  type DocumentNode,
  type FragmentDefinitionNode,
  GraphQLError,
  Kind,
  type SelectionNode,
  type SelectionSetNode,
} from 'graphql';

/**
 * Except for `tokens`, `nesting` and `errors`, the limits apply to one operation with its fragments expanded.
 */
export const documentLimits = {
  tokens: 2_000,
  /** The maximum nesting of brackets of any kind. */
  nesting: 40,
  /** The maximum nesting of fields. The introspection field `ofType` does not count. */
  depth: 12,
  aliases: 30,
  directives: 20,
  fields: 500,
  rootFields: 20,
  /** The maximum number of errors that are reported for one document. */
  errors: 3,
} as const;

const limitLabels = {
  depth: 'levels of fields',
  aliases: 'aliases',
  directives: 'directives',
  fields: 'fields',
  rootFields: 'root fields',
} as const;
const limitNames = ['depth', 'aliases', 'directives', 'fields', 'rootFields'] as const;
type DocumentSize = Record<(typeof limitNames)[number], number>;
const emptySize: DocumentSize = { depth: 0, aliases: 0, directives: 0, fields: 0, rootFields: 0 };

/** @returns an error for each limit that an operation exceeds. */
export const checkDocumentLimits = ({ definitions }: DocumentNode): GraphQLError[] => {
  const fragments = new Map<string, FragmentDefinitionNode>();
  for (const definition of definitions)
    if (definition.kind === Kind.FRAGMENT_DEFINITION) fragments.set(definition.name.value, definition);
  /** Each fragment is measured only once, because its expansion can be infinite. */
  const fragmentSizes = new Map<string, DocumentSize>();

  const measureFragment = (name: string): DocumentSize => {
    const fragment = fragments.get(name);
    const cached = fragmentSizes.get(name);
    if (cached || !fragment) return cached ?? emptySize;
    // The placeholder stops the recursion. Validation reports fragments that contain themselves.
    fragmentSizes.set(name, emptySize);
    const size = measureNode(fragment);
    fragmentSizes.set(name, size);
    return size;
  };

  const measureSelection = (selection: SelectionNode): DocumentSize => {
    if (selection.kind === Kind.INLINE_FRAGMENT) return measureNode(selection);
    const directives = selection.directives?.length ?? 0;
    if (selection.kind === Kind.FRAGMENT_SPREAD) {
      const size = measureFragment(selection.name.value);
      return { ...size, directives: size.directives + directives };
    }
    const { selectionSet, name, alias } = selection;
    const inner = selectionSet ? measureNode({ selectionSet }) : emptySize;
    return {
      depth: inner.depth + (name.value === 'ofType' ? 0 : 1),
      aliases: inner.aliases + (alias ? 1 : 0),
      directives: inner.directives + directives,
      fields: inner.fields + 1,
      rootFields: 1,
    };
  };

  const measureNode = ({
    selectionSet,
    directives = [],
  }: {
    selectionSet: SelectionSetNode;
    directives?: readonly unknown[] | undefined;
  }): DocumentSize => {
    const total = { ...emptySize, directives: directives.length };
    for (const selection of selectionSet.selections) {
      const size = measureSelection(selection);
      for (const name of limitNames)
        total[name] = name === 'depth' ? Math.max(total.depth, size.depth) : total[name] + size[name];
    }
    return total;
  };

  return definitions.flatMap((definition) => {
    if (definition.kind !== Kind.OPERATION_DEFINITION) return [];
    const size = measureNode(definition);
    return limitNames
      .filter((name) => size[name] > documentLimits[name])
      .map(
        (name) =>
          new GraphQLError(`the query has more than ${documentLimits[name]} ${limitLabels[name]}`, {
            nodes: definition,
            extensions: { code: 'BAD_USER_INPUT' },
          }),
      );
  });
};
