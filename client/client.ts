// The Skep client: sends queries and mutations over HTTP, and runs subscriptions over one WebSocket that
// resumes after every disconnect.
import { createAddresses } from './addresses.ts';
import { type Connection, createConnection, type WebSocketClass } from './connection.ts';
import { printDocument, type TypedDocument } from './document.ts';
import { createOverloadRetry } from './overload.ts';
import { createPerform } from './perform.ts';
import { createSend } from './request.ts';
import { createResend, takeoverResends } from './resend.ts';
import { createSubscribe, type SubscribeOptions } from './subscribe.ts';

export { SkepError, SkepUnreachable } from './errors.ts';
export type { FailureCode, WarningCode } from './generated/codes.ts';
export type { SubscribeOptions, TypedDocument };

export type RequestOptions = {
  /**
   * Aborts the request, which then throws the signal's reason. A mutation that was already sent may still
   * take effect.
   */
  signal?: AbortSignal | undefined;
};

/** The variables of a document that requires none. */
type NoVariables = Record<never, never>;

export type SkepClient = {
  /**
   * Sends a query or mutation and returns its data. If the connection breaks before the response, a query or
   * a mutation with an idempotency key is sent again. For any other mutation, it is unknown whether the
   * server received it.
   *
   * @throws SkepError if the response has errors, SkepUnreachable if there is no response
   */
  request<Data>(
    document: TypedDocument<Data, NoVariables>,
    variables?: undefined,
    options?: RequestOptions,
  ): Promise<Data>;
  request<Data = Record<string, unknown>>(
    document: string,
    variables?: Record<string, unknown>,
    options?: RequestOptions,
  ): Promise<Data>;
  request<Data, Variables extends object>(
    document: TypedDocument<Data, Variables>,
    variables: NoInfer<Variables>,
    options?: RequestOptions,
  ): Promise<Data>;
  /**
   * Sends a mutation and waits until its operation is final. Waiting beyond `waitSeconds` requires
   * operation:read. The document must select `id state failure { code message hint }` of the operation. An
   * input without an idempotency key gets one, so that it can be resent. A secret is returned only in the
   * first response, and only if the operation has finished by then; otherwise it is null.
   *
   * @throws SkepError unless the operation is SUCCEEDED, with the failure's code (or the state, such as
   * CANCELLED, if there is no failure) and the response as `data`. Also throws what `request` throws.
   */
  perform<Data = Record<string, unknown>>(
    document: string,
    variables?: Record<string, unknown>,
    options?: RequestOptions,
  ): Promise<Data>;
  perform<Data, Variables extends object>(
    document: TypedDocument<Data, Variables>,
    variables: NoInfer<Variables>,
    options?: RequestOptions,
  ): Promise<Data>;
  /**
   * Yields each event once and in order, resuming from the last cursor after a disconnect. Stop it with
   * `signal` or `return()`. The document must take `after: $after`, which the client advances, and select
   * `cursor`.
   *
   * @throws SkepError BAD_USER_INPUT immediately if the document does not. CURSOR_TOO_OLD (events may have
   * been missed) and other server errors are thrown when the next event is read.
   */
  subscribe<Data>(
    document: TypedDocument<Data, NoVariables>,
    variables?: undefined,
    options?: SubscribeOptions,
  ): AsyncIterableIterator<Data>;
  subscribe<Data = Record<string, unknown>>(
    document: string,
    variables?: Record<string, unknown>,
    options?: SubscribeOptions,
  ): AsyncIterableIterator<Data>;
  subscribe<Data, Variables extends object>(
    document: TypedDocument<Data, Variables>,
    variables: NoInfer<Variables>,
    options?: SubscribeOptions,
  ): AsyncIterableIterator<Data>;
  /** Ends all subscriptions and closes the socket without reconnecting. */
  close(): Promise<void>;
};

export type SkepClientOptions = {
  /**
   * The server URL, such as https://skep.example.org. Several comma-separated addresses are tried in order.
   */
  url: string;
  /**
   * The API key or OAuth token, or a function that returns it. The function is called for each request and each socket
   * connection.
   */
  key: string | (() => string | Promise<string>);
  /** @default the global `fetch` */
  fetch?: typeof globalThis.fetch | undefined;
  /** @default the global `WebSocket`, or the one from the ws package if there is none (Node 20) */
  webSocket?: WebSocketClass | undefined;
  /**
   * An alternative to `webSocket`. It is called on the first subscription, so that programs without
   * subscriptions need not load the class.
   */
  loadWebSocket?: (() => Promise<WebSocketClass>) | undefined;
  /**
   * The timeout for a response. A mutation waits up to 120 seconds for its operation to finish.
   * @default 180,000
   */
  timeoutMs?: number | undefined;
  /**
   * How many times a request is retried.
   * @default 2; with several addresses, until a server has taken over, for at most 45 seconds
   */
  resends?: number | undefined;
  /** Called when a request waits for a server to take over. */
  onWait?: (() => void) | undefined;
  /**
   * How long a request is retried while the server refuses it with OVERLOADED. With 0, it is not retried.
   * @default 900,000
   */
  overloadTimeoutMs?: number | undefined;
  /** Called when a request begins to wait for an overloaded server. */
  onOverloaded?: (() => void) | undefined;
  /**
   * The maximum number of unread events that a subscription buffers. At this limit, the client stops
   * requesting more.
   * @default 1,000
   */
  mostKept?: number | undefined;
  /**
   * The interval between pings on the socket. The server has half of it to respond.
   * @default 10,000
   */
  pingMs?: number | undefined;
};

const resolveWebSocket = async (custom: WebSocketClass | undefined): Promise<WebSocketClass> =>
  custom ?? globalThis.WebSocket ?? (await import('ws')).WebSocket;

/** @throws TypeError when the address is not valid. */
export const createSkepClient = ({
  url,
  key: keyOption,
  fetch = globalThis.fetch,
  webSocket,
  loadWebSocket = () => resolveWebSocket(webSocket),
  timeoutMs = 180_000,
  resends,
  onWait = () => undefined,
  overloadTimeoutMs = 900_000,
  onOverloaded = () => undefined,
  mostKept = 1_000,
  pingMs = 10_000,
}: SkepClientOptions): SkepClient => {
  const addresses = createAddresses(url);
  const key = async (): Promise<string> => (typeof keyOption === 'function' ? keyOption() : keyOption);
  const resend = createResend(
    createSend({ addresses, key, fetch: (...args) => fetch(...args), timeoutMs }),
    resends ?? (addresses.count > 1 ? takeoverResends : 2),
    onWait,
  );
  const send = createOverloadRetry(resend, overloadTimeoutMs, onOverloaded);
  let connection: Promise<Connection> | null = null;
  const subscriptions = createSubscribe({
    mostKept,
    getConnection: () => {
      connection ??= loadWebSocket().then((webSocketClass) =>
        createConnection({ addresses, key, webSocket: webSocketClass, pingMs }),
      );
      return connection;
    },
    getCurrentCursor: async (signal) => {
      const { eventCursor } = (await send('{ eventCursor }', undefined, signal)) as { eventCursor: string };
      return eventCursor;
    },
  });

  const performMutation = createPerform({ send, subscribe: subscriptions.subscribe });

  type Document = TypedDocument<never, never> | string;
  const request = (document: Document, variables?: object, { signal }: RequestOptions = {}) =>
    send(printDocument(document), variables, signal);
  const subscribe = (document: Document, variables: object = {}, options: SubscribeOptions = {}) =>
    subscriptions.subscribe(printDocument(document), { ...variables }, options);
  const perform = (document: Document, variables: object = {}, { signal }: RequestOptions = {}) =>
    performMutation(printDocument(document), { ...variables }, signal);
  return {
    // The overloads define each document's data and variables. The response is trusted to match them.
    request: request as SkepClient['request'],
    perform: perform as SkepClient['perform'],
    subscribe: subscribe as SkepClient['subscribe'],
    close: async () => {
      subscriptions.close();
      await (await connection)?.close();
    },
  };
};
