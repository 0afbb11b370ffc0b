// Sends the operations of GraphiQL with the user's session: subscriptions over a WebSocket, the rest by POST.
import type { GraphiQLProps } from 'graphiql';
import { type ExecutionResult, getOperationAST, OperationTypeNode } from 'graphql';
import { createClient } from 'graphql-ws/client';
import { getSocketUrl } from '../live/transport.ts';

/** It connects for the first subscription. A reconnect would hide missed events, so the error is shown instead. */
const socket = createClient({ url: getSocketUrl('/graphql'), retryAttempts: 0 });

export const fetcher: GraphiQLProps['fetcher'] = (params, { documentAST } = {}) => {
  const operation = documentAST && getOperationAST(documentAST, params.operationName);
  if (operation?.operation === OperationTypeNode.SUBSCRIPTION)
    return socket.iterate(params) as AsyncIterable<ExecutionResult>;
  return fetch('/graphql', {
    method: 'POST',
    headers: { 'content-type': 'application/json', accept: 'application/json' },
    body: JSON.stringify(params),
  }).then((response) => response.json());
};
