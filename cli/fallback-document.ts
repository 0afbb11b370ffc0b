// Removes from a GraphQL document what an older server lacks. It is loaded only for such a server.
import {
  type FieldNode,
  type FragmentDefinitionNode,
  Kind,
  type OperationDefinitionNode,
  parse,
  print,
  type SelectionNode,
  type SelectionSetNode,
  separateOperations,
} from 'graphql';
import { capitalize } from '../shared/wording.ts';
import { fieldTypes, missingFromAge } from './generated/newer-fields.ts';
import { findUnknownCoordinate } from './older-server.ts';

/**
 * Returns the least age of a server that sends this error: the number of releases that it is behind, or 0 if the error
 * says nothing about that. A server validates first, so nothing was executed.
 */
export const inferServerAge = (error: unknown): number =>
  missingFromAge[findUnknownCoordinate(error) ?? ''] ?? 0;

/** A field or fragment in which nothing remains is removed too. The fields of the operation itself always stay. */
export const withoutNewerFields = (document: string, age: number): string => {
  const { definitions } = parse(document, { noLocation: true });
  const isMissing = (coordinate: string): boolean => (missingFromAge[coordinate] ?? Infinity) <= age;

  const filterSelections = (selectionSet: SelectionSetNode, type: string): SelectionSetNode | null => {
    const selections = selectionSet.selections.flatMap((selection) => filterSelection(selection, type) ?? []);
    return selections.length === 0 ? null : { ...selectionSet, selections };
  };

  const filterField = (field: FieldNode, type: string): FieldNode | null => {
    const coordinate = `${type}.${field.name.value}`;
    if (isMissing(coordinate)) return null;
    const args = (field.arguments ?? []).filter(({ name }) => !isMissing(`${coordinate}(${name.value}:)`));
    if (!field.selectionSet) return { ...field, arguments: args };
    const selectionSet = filterSelections(field.selectionSet, fieldTypes[coordinate] ?? '');
    return selectionSet && { ...field, arguments: args, selectionSet };
  };

  const filterFragment = (name: string): FragmentDefinitionNode | null => {
    const fragment = definitions
      .filter((definition) => definition.kind === Kind.FRAGMENT_DEFINITION)
      .find((definition) => definition.name.value === name);
    const selectionSet =
      fragment && filterSelections(fragment.selectionSet, fragment.typeCondition.name.value);
    return selectionSet ? { ...fragment, selectionSet } : null;
  };

  const filterSelection = (selection: SelectionNode, type: string): SelectionNode | null => {
    if (selection.kind === Kind.FIELD) return filterField(selection, type);
    if (selection.kind === Kind.FRAGMENT_SPREAD) return filterFragment(selection.name.value) && selection;
    const selectionSet = filterSelections(
      selection.selectionSet,
      selection.typeCondition?.name.value ?? type,
    );
    return selectionSet && { ...selection, selectionSet };
  };

  const filterOperation = (operation: OperationDefinitionNode): OperationDefinitionNode => {
    const selections = operation.selectionSet.selections.map(
      (selection) => filterSelection(selection, capitalize(operation.operation)) ?? selection,
    );
    return { ...operation, selectionSet: { ...operation.selectionSet, selections } };
  };

  const filtered = definitions.flatMap((definition) => {
    if (definition.kind === Kind.FRAGMENT_DEFINITION) return filterFragment(definition.name.value) ?? [];
    return definition.kind === Kind.OPERATION_DEFINITION ? filterOperation(definition) : [];
  });
  // This leaves out the fragments that are no longer used, which a server would reject.
  return Object.values(separateOperations({ kind: Kind.DOCUMENT, definitions: filtered }))
    .map(print)
    .join('\n');
};
