// Sends the operations of GraphiQL with the user's session: subscriptions over a WebSocket, the rest by POST.
import { createTransport, type SubscriptionRequest, type Transport } from '@graphiql/toolkit';
import { type FormattedExecutionResult, getOperationAST, parse, print, separateOperations } from 'graphql';
import { makeResumable } from '../../../client/make-resumable.ts';
import { createSocket } from '../live/transport.ts';

type Results = AsyncIterableIterator<FormattedExecutionResult>;

const url = '/graphql';
const ignore = (): void => undefined;

/** It connects for the first subscription. */
const socket = createSocket({ onOpen: ignore, onDisconnect: ignore, onSessionEnd: () => location.reload() });

const fetchEventCursor = async (): Promise<string | null> => {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', accept: 'application/json' },
    body: JSON.stringify({ query: '{ eventCursor }' }),
  });
  const { data }: { data?: { eventCursor: string } | null } = await response.json();
  return data?.eventCursor ?? null;
};

/** Returns the selected operation and its fragments, without the other operations of the tab. */
const extractOperation = ({ query, operationName }: SubscriptionRequest): string => {
  const document = parse(query);
  const name = getOperationAST(document, operationName)?.name?.value ?? '';
  return print(separateOperations(document)[name] ?? document);
};

/** Each reconnect sends the variables again, so it continues from the cursor that they have by then. */
const subscribe = (request: SubscriptionRequest): Results => {
  const { query, variables, splitEvent } = makeResumable(extractOperation(request), request.variables ?? {});
  const start = async (): Promise<Results> => {
    variables.after ??= await fetchEventCursor();
    return socket.iterate({ query, variables }) as Results;
  };
  const results = start();
  // A generator could not be stopped while it waits for an event.
  const iterator: Results = {
    next: async () => {
      const item = await (await results).next();
      if (item.done || !item.value.data) return item;
      const { cursor, data } = splitEvent(item.value.data);
      variables.after = cursor ?? variables.after;
      return { value: { ...item.value, data: { ...data } } };
    },
    // `next` reports a failure to start.
    return: async () => (await (await results.catch(ignore))?.return?.()) ?? { done: true, value: undefined },
    [Symbol.asyncIterator]: () => iterator,
  };
  return iterator;
};

export const transport: Transport = createTransport({
  url,
  // With GET, variables that contain a secret would reach the logs of proxies.
  supportedMethods: ['POST'],
  enableIncrementalDelivery: false,
  subscriptionClient: { iterate: subscribe },
});
