// The two ways to the server: requests over HTTP, subscriptions over one socket. The browser's cookie says who asks.
import type { Client as Socket } from 'graphql-ws';
import type { TypedDocument } from '../../../client/document.ts';
import type { ApiError as ResponseError } from '../../../client/errors.ts';
import { createReconnectingSocket } from '../../../client/reconnecting-socket.ts';

export type StackError = { file: string; line: number; path: string; message: string };
export type ApiError = {
  code: string;
  message: string;
  hint: string | null;
  stackErrors?: readonly StackError[];
};

/** Of a request that was not answered. */
export class RequestError extends Error {
  override name = 'RequestError';
  readonly errors: readonly ApiError[];
  constructor(errors: readonly ApiError[]) {
    super(errors.map(({ message }) => message).join('; '));
    this.errors = errors;
  }
}

export type Answer<Data> = { data: Data | undefined; errors: readonly ApiError[] };

const unreachable = (message: string, hint: string): ApiError[] => [{ code: 'UNREACHABLE', message, hint }];

const apiError = ({ message, extensions: { code, hint, stackErrors } = {} }: ResponseError): ApiError => ({
  code: typeof code === 'string' ? code : 'INTERNAL',
  // `input.name: must not be empty`: people fill in a form.
  message: message.replace(/^input\./, ''),
  hint: typeof hint === 'string' ? hint : null,
  ...(Array.isArray(stackErrors) && { stackErrors }),
});

/** One request. Never throws: what went wrong is in `errors`. */
export const request = async <Data, Variables>(
  document: TypedDocument<Data, Variables>,
  variables: Variables,
): Promise<Answer<Data>> => {
  let status = 0;
  try {
    const response = await fetch('/graphql', {
      method: 'POST',
      headers: { 'content-type': 'application/json', accept: 'application/graphql-response+json' },
      body: JSON.stringify({ query: document.toString(), variables }),
    });
    status = response.status;
    const { data, errors = [] } = (await response.json()) as { data?: Data | null; errors?: ResponseError[] };
    return { data: data ?? undefined, errors: errors.map(apiError) };
  } catch (error) {
    // Of a proxy’s answer, or none at all: what the JSON parser says helps nobody.
    const errors =
      status > 0
        ? unreachable(`The server returned status ${status}.`, 'Try again.')
        : unreachable('The server does not answer.', error instanceof Error ? error.message : 'Try again.');
    return { data: undefined, errors };
  }
};

/** @throws RequestError */
export type Ask = <Data, Variables>(
  document: TypedDocument<Data, Variables>,
  variables: Variables,
) => Promise<Data>;

export const ask: Ask = async (document, variables) => {
  const { data, errors } = await request(document, variables);
  if (errors.length > 0) throw new RequestError(errors);
  if (!data)
    throw new RequestError([{ code: 'INTERNAL', message: 'The server returned no data.', hint: null }]);
  return data;
};

/** Of a WebSocket of the server. */
export const socketAddress = (path: string): string =>
  `${location.protocol === 'https:' ? 'wss' : 'ws'}://${location.host}${path}`;

const longestWaitMs = 5_000;

/** Closed by the server because the session or its key ended. */
export const forbidden = 4403;

/** @param onEnded the session is over: no use to try again. */
export const createSocket = ({
  onOpen,
  onCut,
  onEnded,
}: {
  onOpen: () => void;
  onCut: () => void;
  onEnded: () => void;
}): Socket => {
  let open: WebSocket | null = null;
  return createReconnectingSocket({
    url: socketAddress('/graphql'),
    pingMs: 10_000,
    onPongTimeout: () => open?.close(4408, 'No answer to a ping'),
    shouldRetry: () => true,
    retryWait: (retries) =>
      new Promise((resolve) =>
        setTimeout(resolve, Math.min(longestWaitMs, 250 * 2 ** retries) * (0.75 + Math.random() / 2)),
      ),
    on: {
      connected: (socket) => {
        open = socket as WebSocket;
        onOpen();
      },
      closed: (event) => {
        if ((event as CloseEvent).code === forbidden) onEnded();
        else onCut();
      },
    },
  });
};
