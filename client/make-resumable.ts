// Rewrites a subscription that a person has typed, so that it can continue from its last cursor after a disconnect.
import {
  type ArgumentNode,
  Kind,
  type OperationDefinitionNode,
  OperationTypeNode,
  parse,
  print,
  valueFromASTUntyped,
  visit,
} from 'graphql';
import { parseRootField } from './selection.ts';

const cursorKey = '_skepCursor';

export type ResumableSubscription = {
  query: string;
  /** `after` is where to start. It is null if that should be the current `eventCursor`. */
  variables: Record<string, unknown> & { after: string | null };
  /** Separates the cursor from what the original document has selected. */
  splitEvent(data: object): { cursor: string | null; data: object };
};

const parseOperation = (text: string): OperationDefinitionNode =>
  parse(text, { noLocation: true }).definitions[0] as OperationDefinitionNode;

/** @throws SkepError BAD_USER_INPUT unless the document has one subscription with one field. */
export const makeResumable = (query: string, variables: Record<string, unknown>): ResumableSubscription => {
  const hint = 'write subscription { nodeChanged { … } }';
  const { document, operation, field, key } = parseRootField(query, OperationTypeNode.SUBSCRIPTION, hint);
  const template = parseOperation(
    `subscription ($after: String) { field(after: $after) { ${cursorKey}: cursor } }`,
  );
  const [added] = template.selectionSet.selections.filter((item) => item.kind === Kind.FIELD);
  const isAfter = ({ name }: ArgumentNode): boolean => name.value === 'after';
  const value = field.arguments?.find(isAfter)?.value;
  const variable = value?.kind === Kind.VARIABLE ? value.name.value : null;
  const start = value && valueFromASTUntyped(value, variables);
  const rewritten = visit(document, {
    OperationDefinition: {
      leave: (node) => ({
        ...node,
        variableDefinitions: [
          ...(template.variableDefinitions ?? []),
          ...(operation.variableDefinitions ?? []).filter((item) => item.variable.name.value !== variable),
        ],
      }),
    },
    Field: (node) =>
      node === field && added
        ? {
            ...node,
            arguments: [
              ...(added.arguments ?? []),
              ...(node.arguments ?? []).filter((item) => !isAfter(item)),
            ],
            selectionSet: node.selectionSet && {
              ...node.selectionSet,
              selections: [...(added.selectionSet?.selections ?? []), ...node.selectionSet.selections],
            },
          }
        : undefined,
  });
  // Logs have cursors of their own, and start at an empty one.
  const defaultStart = field.name.value === 'logLines' ? '' : null;
  return {
    query: print(rewritten),
    variables: { ...variables, after: typeof start === 'string' ? start : defaultStart },
    splitEvent: (data) => {
      const event = (data as Record<string, Record<string, unknown> | null>)[key];
      if (!event) return { cursor: null, data };
      const { [cursorKey]: cursor, ...selected } = event;
      return { cursor: String(cursor), data: { [key]: selected } };
    },
  };
};
