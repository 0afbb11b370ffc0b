// Adds to a user's mutation what `skep api` needs to wait for its operation, and removes that from the response.
import {
  type DocumentNode,
  type FieldNode,
  Kind,
  OperationTypeNode,
  parse,
  print,
  type SelectionNode,
  visit,
} from 'graphql';
import type { SkepClient } from '../client/client.ts';
import { getResponseKey, parseRootField } from '../client/selection.ts';
import { isObject } from '../shared/json.ts';
import { capitalize } from '../shared/wording.ts';

type Variables = Record<string, unknown>;
type OperationResult = {
  id: string;
  state: string;
  failure: { code: string; title: string; hint: string | null } | null;
};

type ObservedMutation = {
  query: string;
  variables: Variables;
  splitResponse(data: unknown): { data: unknown; operation: OperationResult | null };
};

const operationFields = '_skepId: id _skepState: state _skepFailure: failure { code message title hint }';
const addedOperationKey = '_skepOperation';

const parseSelections = (text: string): readonly SelectionNode[] =>
  parse(`{ ${text} }`).definitions.flatMap((definition) =>
    definition.kind === Kind.OPERATION_DEFINITION ? definition.selectionSet.selections : [],
  );

/** The added fields come first, because the client reads the first field of each name. */
const prependSelections = (field: FieldNode, text: string): FieldNode => ({
  ...field,
  selectionSet: {
    kind: Kind.SELECTION_SET,
    selections: [...parseSelections(text), ...(field.selectionSet?.selections ?? [])],
  },
});

const listUsedVariables = (document: DocumentNode): Set<string> => {
  const names = new Set<string>();
  visit(document, { VariableDefinition: () => false, Variable: ({ name }) => void names.add(name.value) });
  return names;
};

/** Also removes a variable that only this field has used, because the server rejects an unused one. */
export const removeRequireSuccess = (document: DocumentNode): DocumentNode => {
  const stripped = visit(document, {
    ObjectField: ({ name }) => (name.value === 'requireSuccess' ? null : undefined),
  });
  const unused = listUsedVariables(document).difference(listUsedVariables(stripped));
  return visit(stripped, {
    VariableDefinition: ({ variable }) => (unused.has(variable.name.value) ? null : undefined),
  });
};

const omitRequireSuccess = (variables: Variables): Variables =>
  Object.fromEntries(
    Object.entries(variables).map(([name, value]) => [
      name,
      isObject(value) && value.requireSuccess ? { ...value, requireSuccess: false } : value,
    ]),
  );

/** @param waits removes `requireSuccess`, which would fail the request while the operation still runs. */
export const observeMutation = async (
  client: SkepClient,
  { query, variables }: { query: string; variables: Variables },
  waits: boolean,
): Promise<ObservedMutation> => {
  const hint = 'send each mutation in a request of its own';
  const { document, field, key, findChild } = parseRootField(query, OperationTypeNode.MUTATION, hint);
  const { __type: payloadType } = await client.request(
    'query ($name: String!) { __type(name: $name) { name } }',
    {
      name: `${capitalize(field.name.value)}Payload`,
    },
  );
  const operationField = payloadType ? findChild(field, 'operation') : field;
  const rewritten = visit(document, {
    Field: (node) => {
      if (node === operationField) return prependSelections(node, operationFields);
      return node === field && !operationField
        ? prependSelections(node, `${addedOperationKey}: operation { ${operationFields} }`)
        : undefined;
    },
  });
  return {
    query: print(waits ? removeRequireSuccess(rewritten) : rewritten),
    variables: waits ? omitRequireSuccess(variables) : variables,
    splitResponse: (response) => {
      const data = structuredClone(response);
      const root = isObject(data) ? data[key] : null;
      if (!isObject(root)) return { data, operation: null };
      const operation = payloadType
        ? root[operationField ? getResponseKey(operationField) : addedOperationKey]
        : root;
      if (!isObject(operation)) return { data, operation: null };
      const result = { id: operation._skepId, state: operation._skepState, failure: operation._skepFailure };
      for (const added of ['_skepId', '_skepState', '_skepFailure']) Reflect.deleteProperty(operation, added);
      Reflect.deleteProperty(root, addedOperationKey);
      return { data, operation: result as OperationResult };
    },
  };
};
