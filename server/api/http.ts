// Serves GraphQL over HTTP and SSE with GraphQL Yoga. https://graphql.github.io/graphql-over-http/

import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  type DocumentNode,
  type ExecutionArgs,
  type ExecutionResult,
  execute,
  type GraphQLError,
  subscribe,
} from 'graphql';
import { createYoga, type Plugin, processRegularResult } from 'graphql-yoga';
import { onAccessEnd } from '../graphql/access-end.ts';
import type { Caller, Context } from '../graphql/context.ts';
import type { AdmitRequest } from './admit-document.ts';
import { createResponseCache } from './compiled/response-cache.ts';
import type { ReadDocument } from './document.ts';
import { useErrorStatus } from './error-status.ts';
import { createMaskError } from './errors.ts';
import { checkGetCredentials, createReadGetRequest } from './get-request.ts';
import { createIntrospectionCache } from './introspection-cache.ts';
import { createRebuildWatcher } from './live/follow-rebuilds.ts';
import { createNegotiateFormat, eventStreamType } from './negotiate.ts';
import { createHttpError, type GraphqlRequest, readRequestBody } from './request-body.ts';
import { getBodyLimits } from './request-limits.ts';
import { schema } from './schema.ts';
import type { TransportDeps } from './transport-deps.ts';

type ServerContext = {
  graphql: GraphqlRequest | { error: unknown };
  onExecuted: () => void;
  /** Breaks the connection off, and registers a listener for the end of the response. */
  stream: { abort(): void; onEnd(listener: () => void): void };
};
export type HttpEndpoint = (request: IncomingMessage, response: ServerResponse) => void;

/** These headers are set on every response. https://owasp.org/www-project-secure-headers/ */
const securityHeaders = {
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
  'referrer-policy': 'no-referrer',
} as const;
const denyAllPolicy = "default-src 'none'; frame-ancestors 'none'";

const notAcceptableMessage = `accept application/json, application/graphql-response+json or ${eventStreamType}`;

/** An error without a path is about the request, such as an invalid variable, and nothing was executed. */
const withRequestErrorStatus = <Result extends ExecutionResult | AsyncIterable<unknown>>(
  result: Result,
): Result => {
  if ('errors' in result && !('data' in result))
    for (const error of result.errors ?? []) if (!error.path) error.extensions.http = { status: 400 };
  return result;
};

/**
 * Yoga's own executor takes every object with the key `then` for a promise, such as a result with that alias. The
 * executor of graphql does not, and WebSockets use it too.
 */
const useGraphqlExecutor: Plugin = {
  onExecute: ({ setExecuteFn }) => setExecuteFn(async (args) => withRequestErrorStatus(await execute(args))),
  onSubscribe: ({ setSubscribeFn }) =>
    setSubscribeFn(async (args) => withRequestErrorStatus(await subscribe(args))),
};

/**
 * A plugin that makes Yoga use the request body that was already read, and Skep's own rules for documents.
 */
const useParsedRequest = (
  readDocument: ReadDocument,
  admit: AdmitRequest,
  mask: (error: unknown) => GraphQLError,
) => {
  const errorsByDocument = new WeakMap<DocumentNode, readonly GraphQLError[]>();
  const ensureAdmitted = async ({ args }: { args: ExecutionArgs }): Promise<void> => {
    const { document, operationName, variableValues: variables } = args;
    const context = args.contextValue as Context & { graphql: GraphqlRequest };
    if (!context.graphql.isAdmitted) await admit({ document, operationName, variables }, context);
  };
  const plugin: Plugin<Context, ServerContext> = {
    onRequestParse: ({ serverContext: { graphql }, setRequestParser }) => {
      if ('error' in graphql) throw graphql.error;
      setRequestParser(graphql.params);
    },
    onParse: ({ setParseFn }) =>
      setParseFn((text: string) => {
        const { document, errors } = readDocument(text);
        errorsByDocument.set(document, errors);
        return document;
      }),
    onValidate: ({ setValidationFn }) =>
      setValidationFn((_schema: unknown, document: DocumentNode) =>
        (errorsByDocument.get(document) ?? []).map(mask),
      ),
    onExecute: ensureAdmitted,
    onSubscribe: ensureAdmitted,
  };
  return plugin;
};

/**
 * Explains to a subscriber why it gets no events. If it accepts neither JSON nor server-sent events, or its subscription
 * has started and it accepts only JSON, Yoga would respond with an empty body.
 */
const useSubscriptionRefusal = (mask: (error: unknown) => GraphQLError): Plugin => ({
  onResultProcess: ({ request, result, resultProcessor, setResult, setResultProcessor }) => {
    if (resultProcessor) return;
    if (Symbol.asyncIterator in result) void result[Symbol.asyncIterator]().return?.();
    const message = `subscriptions are not sent as multipart or JSON; use a WebSocket with graphql-ws, or accept ${eventStreamType}`;
    setResult({ errors: [mask(createHttpError(406, message))] });
    const accept = request.headers.get('accept') ?? '';
    setResultProcessor(processRegularResult, accept.startsWith('application/') ? accept : 'application/json');
  },
});

/** Yoga's own promise never settles if the client disconnects while the response is being written. */
const useExecutedCallback: Plugin<Context, ServerContext> = {
  onResponse: ({ serverContext }) => serverContext.onExecuted(),
};

/**
 * Breaks off a stream of server-sent events wherever a WebSocket would be closed so that its client reconnects. Clients
 * subscribe again after a broken stream, but not after an error or a regular end.
 */
const useReconnection = (deps: TransportDeps['deps']): Plugin<Context & ServerContext> => {
  const followClusters = createRebuildWatcher(deps);
  return {
    onSubscribe: ({ context, extendContext }) => {
      const { abort, onEnd } = context.stream;
      const { onClusterResolved, stop } = followClusters(abort);
      onEnd(stop);
      onEnd(onAccessEnd(deps, context, (reason) => reason === 'GRANTS_CHANGED' && abort()));
      extendContext({ requestReconnect: abort, onClusterResolved });
    },
  };
};

/** The socket is watched too, because a pipelined response that is still queued emits no `close`. */
const onResponseEnd = ({ socket }: IncomingMessage, response: ServerResponse, listener: () => void): void => {
  const onClose = (): void => {
    socket.off('close', onClose);
    response.off('close', onClose);
    listener();
  };
  if (response.writableEnded || socket.destroyed) listener();
  else for (const emitter of [socket, response]) emitter.on('close', onClose);
};

export const createHttpEndpoint = ({
  deps,
  readCredentials,
  authenticate,
  readDocument,
  admit,
  budget,
  origins,
  slowReaders,
  log,
}: TransportDeps): HttpEndpoint => {
  const mask = createMaskError(log, deps.counts.error);
  const respondFromCache = createResponseCache({ schema, deps, readDocument, admit });
  const respondWithIntrospection = createIntrospectionCache({ schema, readDocument, admit });
  const readGetRequest = createReadGetRequest(schema, readDocument);
  const negotiateFormat = createNegotiateFormat();
  const yoga = createYoga<ServerContext, Context>({
    schema,
    graphqlEndpoint: '/graphql',
    context: ({ graphql }) => {
      if ('error' in graphql) throw graphql.error;
      return { ...deps, ...graphql.caller };
    },
    plugins: [
      useGraphqlExecutor,
      useExecutedCallback,
      useParsedRequest(readDocument, admit, mask),
      useReconnection(deps),
      useErrorStatus,
      useSubscriptionRefusal(mask),
    ],
    // `isDev` exposes unexpected errors to clients. By default it depends on NODE_ENV.
    maskedErrors: { isDev: false, maskError: mask },
    graphiql: false,
    landingPage: false,
    cors: false,
    multipart: false,
    batching: false,
    parserAndValidationCache: false,
    // The body has already been read, with a size limit.
    maxRequestBodySize: false,
    logging: false,
    requestId: false,
  });

  const authenticateRequest = async (request: IncomingMessage): Promise<Caller> => {
    const { method } = request;
    const credentials = readCredentials(request);
    if (method === 'GET') checkGetCredentials(credentials, request);
    const caller = await authenticate(credentials, deps.getSourceAddress(request));
    if (method === 'POST' || method === 'GET') return caller;
    // graphql-sse reserves its single connection with PUT.
    const advice = method === 'PUT' ? ', and a separate request for each stream of server-sent events' : '';
    throw createHttpError(405, `use POST for GraphQL requests${advice}`, { allow: 'GET, POST' });
  };

  const respond = async (
    request: IncomingMessage,
    response: ServerResponse,
    received: ServerContext['graphql'],
  ): Promise<void> => {
    const format = negotiateFormat(request.headers.accept);
    // Nothing may run whose result the client cannot receive.
    const graphql = format ? received : { error: createHttpError(406, notAcceptableMessage) };
    if (format?.isJson && !('error' in graphql)) {
      if (await respondFromCache(graphql, format.mediaType, response)) return;
      if (await respondWithIntrospection(graphql, format.mediaType, response)) return;
    }
    // Yoga ignores the weights in `Accept`. It uses server-sent events only where the other type cannot be used.
    const mediaType = format?.mediaType ?? 'application/json';
    request.headers.accept = format?.acceptsEventStream ? `${mediaType}, ${eventStreamType}` : mediaType;
    // Yoga builds a URL from the host and the path, and responds to an invalid one with a stack trace.
    // Nothing here depends on either.
    request.headers.host = 'localhost';
    request.url = '/graphql';
    const stream: ServerContext['stream'] = {
      abort: () => void response.destroy(),
      onEnd: (listener) => onResponseEnd(request, response, listener),
    };
    await new Promise<void>((resolve, reject) => {
      Promise.resolve(yoga(request, response, { graphql, stream, onExecuted: resolve })).then(
        resolve,
        reject,
      );
    });
  };

  /** A URL is too short to need the request budget. */
  const readGet = (request: IncomingMessage, caller: Caller): ServerContext['graphql'] => {
    try {
      return { caller, ...readGetRequest(request) };
    } catch (error) {
      return { error };
    }
  };

  /** The body is read only after the caller is authenticated. */
  const handleRequest = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const caller = await authenticateRequest(request).catch((error: unknown) => ({ error }));
    if ('error' in caller) return respond(request, response, caller);
    if (request.method === 'GET') return respond(request, response, readGet(request, caller));
    const { requester } = caller;
    const limits = getBodyLimits(deps.principals, requester);
    const reservation = budget.createReservation(requester.actor.id);
    try {
      const graphql = await readRequestBody(request, limits, readDocument, reservation).then(
        (body) => ({ caller, ...body }),
        (error: unknown) => ({ error }),
      );
      await respond(request, response, graphql);
    } finally {
      onResponseEnd(request, response, () => reservation.release(requester.requestId));
    }
  };

  return (request, response) => {
    slowReaders.watch(request.socket);
    for (const [name, value] of Object.entries(securityHeaders)) response.setHeader(name, value);
    // Otherwise nginx holds server-sent events back until its buffer is full.
    if (/text\/event-stream|multipart\/mixed/i.test(request.headers.accept ?? ''))
      response.setHeader('x-accel-buffering', 'no');
    response.setHeader('content-security-policy', denyAllPolicy);
    if (request.method === 'GET' && request.headers.accept?.includes('text/html')) {
      response.writeHead(302, { location: '/graphiql' }).end();
      return;
    }
    if (origins.handleCors(request, response)) return;
    deps.requests
      .during(request.headers, () => handleRequest(request, response))
      .catch((error: unknown) => {
        log.error({ err: error }, 'a request could not be answered');
        response.destroy();
      });
  };
};
