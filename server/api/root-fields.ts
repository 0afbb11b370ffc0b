// Lists the fields that an operation selects at its root.
import {
  type DocumentNode,
  type FieldNode,
  Kind,
  type OperationDefinitionNode,
  type SelectionSetNode,
} from 'graphql';

/** Includes the fields in fragments. The document may be invalid. */
export const listAllRootFields = (
  definitions: DocumentNode['definitions'],
  operation: OperationDefinitionNode,
): FieldNode[] => {
  // Like the executor, this expands each fragment once, which also ends a cycle.
  const expanded = new Set<string>();
  const listFields = ({ selections }: SelectionSetNode): FieldNode[] =>
    selections.flatMap((selection) => {
      if (selection.kind === Kind.FIELD) return [selection];
      if (selection.kind === Kind.INLINE_FRAGMENT) return listFields(selection.selectionSet);
      const name = selection.name.value;
      if (expanded.has(name)) return [];
      expanded.add(name);
      return definitions.flatMap((definition) =>
        definition.kind === Kind.FRAGMENT_DEFINITION && definition.name.value === name
          ? listFields(definition.selectionSet)
          : [],
      );
    });
  return listFields(operation.selectionSet);
};

export const isTypename = ({ name }: FieldNode): boolean => name.value === '__typename';

/** Leaves out `__typename`, which some clients add to every selection set. */
export const listRootFields = (
  definitions: DocumentNode['definitions'],
  operation: OperationDefinitionNode,
): FieldNode[] => listAllRootFields(definitions, operation).filter((field) => !isTypename(field));
