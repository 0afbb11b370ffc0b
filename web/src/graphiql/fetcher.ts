// Sends the operations of GraphiQL with the user's session: subscriptions over a WebSocket, the rest by POST.
import type { GraphiQLProps } from 'graphiql';
import {
  type DocumentNode,
  type ExecutionResult,
  getOperationAST,
  OperationTypeNode,
  print,
  separateOperations,
} from 'graphql';
import { makeResumable } from '../../../client/make-resumable.ts';
import { createSocket } from '../live/transport.ts';

const ignore = (): void => undefined;

/** It connects for the first subscription. */
const socket = createSocket({ onOpen: ignore, onDisconnect: ignore, onSessionEnd: () => location.reload() });

const post = (params: object): Promise<ExecutionResult> =>
  fetch('/graphql', {
    method: 'POST',
    headers: { 'content-type': 'application/json', accept: 'application/json' },
    body: JSON.stringify(params),
  }).then((response) => response.json());

/** Each reconnect sends the variables again, so it continues from the cursor that they have by then. */
const subscribe = async (
  document: DocumentNode,
  initialVariables: Record<string, unknown>,
): Promise<AsyncIterableIterator<ExecutionResult>> => {
  const { query, variables, splitEvent } = makeResumable(print(document), initialVariables);
  variables.after ??=
    ((await post({ query: '{ eventCursor }' })).data?.eventCursor as string | undefined) ?? null;
  const results = socket.iterate({ query, variables }) as AsyncIterableIterator<ExecutionResult>;
  // A generator could not be stopped while it waits for an event.
  const iterator: AsyncIterableIterator<ExecutionResult> = {
    next: async () => {
      const item = await results.next();
      if (item.done || !item.value.data) return item;
      const { cursor, data } = splitEvent(item.value.data);
      variables.after = cursor ?? variables.after;
      return { value: { ...item.value, data: { ...data } } };
    },
    return: async () => (await results.return?.()) ?? { done: true, value: undefined },
    [Symbol.asyncIterator]: () => iterator,
  };
  return iterator;
};

export const fetcher: GraphiQLProps['fetcher'] = (params, { documentAST } = {}) => {
  const operation = documentAST && getOperationAST(documentAST, params.operationName);
  if (!documentAST || operation?.operation !== OperationTypeNode.SUBSCRIPTION) return post(params);
  const document = separateOperations(documentAST)[operation.name?.value ?? ''] ?? documentAST;
  return subscribe(document, params.variables ?? {});
};
