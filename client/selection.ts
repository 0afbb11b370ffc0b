// Inspects a document's selections to find where a field appears in the response, through aliases and
// fragments.
import {
  type DocumentNode,
  type FieldNode,
  type FragmentDefinitionNode,
  Kind,
  type OperationDefinitionNode,
  type OperationTypeNode,
  parse,
} from 'graphql';
import { badInputError } from './errors.ts';

export type RootField = {
  document: DocumentNode;
  operation: OperationDefinitionNode;
  field: FieldNode;
  /** The field's key in the response. */
  key: string;
  /** Finds a subfield by name. */
  findChild(field: FieldNode, name: string): FieldNode | null;
};

export const getResponseKey = (field: FieldNode): string => field.alias?.value ?? field.name.value;

const parseDocument = (query: string, hint: string): DocumentNode => {
  try {
    return parse(query, { noLocation: true });
  } catch (error) {
    throw badInputError(
      `the document is not GraphQL: ${error instanceof Error ? error.message : error}`,
      hint,
    );
  }
};

/**
 * Returns the single root field of a document with this operation type.
 * @throws SkepError BAD_USER_INPUT
 */
export const parseRootField = (query: string, kind: OperationTypeNode, hint: string): RootField => {
  const document = parseDocument(query, hint);
  const operations = document.definitions.filter(
    (definition) => definition.kind === Kind.OPERATION_DEFINITION,
  );
  const [operation] = operations;
  const [field, ...fields] = operation?.selectionSet.selections ?? [];
  if (operation?.operation !== kind || operations.length > 1)
    throw badInputError(`the document must contain exactly one ${kind}`, hint);
  if (field?.kind !== Kind.FIELD || fields.length > 0)
    throw badInputError(`the ${kind} must have exactly one field`, hint);
  const fragments = new Map<string, FragmentDefinitionNode>();
  for (const definition of document.definitions)
    if (definition.kind === Kind.FRAGMENT_DEFINITION) fragments.set(definition.name.value, definition);

  const below: RootField['findChild'] = ({ selectionSet }, name) => {
    const find = (set: FieldNode['selectionSet']): FieldNode | null => {
      for (const selection of set?.selections ?? []) {
        if (selection.kind === Kind.FIELD) {
          if (selection.name.value === name) return selection;
          continue;
        }
        const inner =
          selection.kind === Kind.INLINE_FRAGMENT ? selection : fragments.get(selection.name.value);
        const found = find(inner?.selectionSet);
        if (found) return found;
      }
      return null;
    };
    return find(selectionSet);
  };
  return { document, operation, field, key: getResponseKey(field), findChild: below };
};

type ResponseObject = Readonly<Record<string, unknown>>;

/** Reads a key from a response object that may be null. */
export const getField = (data: unknown, key: string): unknown => (data as ResponseObject | null)?.[key];
