// Runs a mutation until its operation is final, however long that takes, and throws unless it succeeded.
import {
  type ASTNode,
  type FieldNode,
  type FragmentDefinitionNode,
  Kind,
  OperationTypeNode,
  print,
  visit,
} from 'graphql';
import { getRetryDelayMs, sleep } from './backoff.ts';
import {
  type ApiError,
  badInputError,
  isTemporarilyUnreachable,
  SkepError,
  SkepUnreachable,
} from './errors.ts';
import type { Send } from './request.ts';
import { getField, getResponseKey, parseRootField, type RootField } from './selection.ts';
import type { Subscribe } from './subscribe.ts';

const selectionHint = 'select id state failure { code message hint retryable } of the operation';
const finalStates: readonly unknown[] = ['SUCCEEDED', 'FAILED', 'REFUSED', 'CANCELLED', 'UNRESOLVED'];

const finishedOperationsSubscription = `subscription ($after: String) {
  operationChanged(after: $after, filter: { open: false }) { cursor operation { id } }
}`;

/** Locates the operation in a mutation's response: either the root field itself or its `operation` field. */
const locateOperation = ({ field, findChild }: RootField) => {
  const operationField = findChild(field, 'state') ? null : findChild(field, 'operation');
  const operation = operationField ?? field;
  const requireKeys = (parent: FieldNode, ...names: string[]): string[] =>
    names.map((name) => {
      const selected = findChild(parent, name);
      if (!selected)
        throw badInputError(`${field.name.value} does not select ${name} of its operation`, selectionHint);
      return getResponseKey(selected);
    });
  const [id = '', state = '', failure = ''] = requireKeys(operation, 'id', 'state', 'failure');
  const failureField = findChild(operation, 'failure');
  const [code = '', message = ''] = failureField ? requireKeys(failureField, 'code', 'message') : [];
  const getOptionalKey = (name: string): string =>
    getResponseKey((failureField && findChild(failureField, name)) ?? operation);
  const requestId = findChild(operation, 'requestId');
  return {
    node: operation,
    path: operationField ? [getResponseKey(field), getResponseKey(operationField)] : [getResponseKey(field)],
    getId: (response: unknown) => getField(response, id),
    getState: (response: unknown) => getField(response, state),
    toError: (response: unknown): ApiError => {
      const failureData = getField(response, failure);
      const stateName = String(getField(response, state));
      return {
        message: String(getField(failureData, message) ?? `the operation is ${stateName}`),
        extensions: {
          code: getField(failureData, code) ?? stateName,
          hint: getField(failureData, getOptionalKey('hint')),
          retryable: getField(failureData, getOptionalKey('retryable')),
          requestId: requestId ? getField(response, getResponseKey(requestId)) : null,
        },
      };
    },
  };
};

/**
 * Builds a query that fetches the same selection by operation id, with only the fragments and variables that
 * it uses.
 */
const buildOperationQuery = ({ document, operation }: RootField, { selectionSet }: FieldNode): string => {
  if (!selectionSet) return '';
  const fragments = new Set<FragmentDefinitionNode>();
  const variables = new Set<string>();
  const collect = (node: ASTNode): void => {
    visit(node, {
      Variable: ({ name }) => void variables.add(name.value),
      FragmentSpread: ({ name }) => {
        const fragment = document.definitions.find(
          (definition) =>
            definition.kind === Kind.FRAGMENT_DEFINITION && definition.name.value === name.value,
        ) as FragmentDefinitionNode | undefined;
        if (!fragment || fragments.has(fragment)) return;
        fragments.add(fragment);
        collect(fragment);
      },
    });
  };
  collect(selectionSet);
  const declared = (operation.variableDefinitions ?? [])
    .filter(({ variable }) => variables.has(variable.name.value))
    .map((definition) => `, ${print(definition)}`)
    .join('');
  return [
    `query ($operationId: ID!${declared}) { operation(id: $operationId) ${print(selectionSet)} }`,
    ...[...fragments].map(print),
  ].join('\n');
};

/** Adds an idempotency key, so that the server recognizes a repeated request. Dry runs do not accept one. */
const withIdempotencyKey = (variables: Record<string, unknown>): Record<string, unknown> => {
  const { input } = variables;
  if (typeof input !== 'object' || input === null) return variables;
  const { idempotencyKey, dryRun } = input as Record<string, unknown>;
  if (idempotencyKey || dryRun) return variables;
  return { ...variables, input: { ...input, idempotencyKey: crypto.randomUUID() } };
};

export type Perform = (
  query: string,
  variables: Record<string, unknown>,
  signal: AbortSignal | undefined,
) => Promise<unknown>;

export const createPerform =
  ({ send, subscribe }: { send: Send; subscribe: Subscribe }): Perform =>
  async (query, variables, signal) => {
    const root = parseRootField(query, OperationTypeNode.MUTATION, selectionHint);
    const { path, node, getId, getState, toError } = locateOperation(root);
    const data = await send(query, withIdempotencyKey(variables), signal);
    let operation = path.reduce(getField, data);

    /** The operation was accepted and continues, so an unreachable server is retried indefinitely. */
    const sendWithRetry = async (operationQuery: string, queryVariables?: object): Promise<unknown> => {
      for (let attempt = 0; ; attempt += 1) {
        try {
          return await send(operationQuery, queryVariables, signal);
        } catch (error) {
          if (!isTemporarilyUnreachable(error)) throw error;
          await sleep(getRetryDelayMs(attempt), signal);
          signal?.throwIfAborted();
        }
      }
    };
    const operationQuery = buildOperationQuery(root, node);
    const refetch = async (): Promise<boolean> => {
      const response = await sendWithRetry(operationQuery, { ...variables, operationId: getId(operation) });
      operation = getField(response, 'operation') ?? operation;
      return finalStates.includes(getState(operation));
    };
    if (!finalStates.includes(getState(operation))) {
      // The cursor is read first, so that an operation that finishes in between still produces an event.
      const { eventCursor: after } = (await sendWithRetry('{ eventCursor }')) as { eventCursor: string };
      if (!(await refetch()))
        for await (const event of subscribe(finishedOperationsSubscription, {}, { after, signal })) {
          const { operation: finished } = getField(event, 'operationChanged') as {
            operation: { id: string };
          };
          if (finished.id === getId(operation) && (await refetch())) break;
        }
      signal?.throwIfAborted();
      if (!finalStates.includes(getState(operation)))
        throw new SkepUnreachable('the client is closed', { retryable: false });
    }
    const result = path.reduceRight((child: unknown, key, index) => {
      const parent = path.slice(0, index).reduce(getField, data);
      return { ...(parent as object), [key]: child };
    }, operation);
    if (getState(operation) !== 'SUCCEEDED') throw new SkepError([toError(operation)], result);
    return result;
  };
