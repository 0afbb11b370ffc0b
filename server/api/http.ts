// GraphQL over HTTP and SSE, by GraphQL Yoga. https://graphql.github.io/graphql-over-http/

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { DocumentNode, ExecutionArgs, GraphQLError } from 'graphql';
import { createYoga, type Plugin } from 'graphql-yoga';
import type { Context } from '../graphql/context.ts';
import type { AdmitRequest } from './admit-document.ts';
import { createAnswerCache } from './compiled/answer-cache.ts';
import type { ReadDocument } from './document.ts';
import { createMaskError } from './errors.ts';
import { type GraphqlRequest, readRequestBody, refuse } from './request-body.ts';
import { bodyLimitsOf } from './request-limits.ts';
import { schema } from './schema.ts';
import type { Transport } from './transport.ts';

type Node = { graphql: GraphqlRequest | { error: unknown } };
export type HttpEndpoint = (request: IncomingMessage, response: ServerResponse) => void;

/** In every answer. https://owasp.org/www-project-secure-headers/ */
const securityHeaders = {
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
  'referrer-policy': 'no-referrer',
} as const;
const nothingMayLoad = "default-src 'none'; frame-ancestors 'none'";

/** Makes Yoga use what was read of the request, and our own rules for documents. */
const useRequest = (read: ReadDocument, admit: AdmitRequest, mask: (error: unknown) => GraphQLError) => {
  const errorsOf = new WeakMap<DocumentNode, readonly GraphQLError[]>();
  const check = async ({ args }: { args: ExecutionArgs }): Promise<void> => {
    const { document, operationName, variableValues: variables } = args;
    const context = args.contextValue as Context & { graphql: GraphqlRequest };
    if (!context.graphql.isAdmitted) await admit({ document, operationName, variables }, context);
  };
  const plugin: Plugin<Context, Node> = {
    onRequestParse: ({ serverContext: { graphql }, setRequestParser }) => {
      if ('error' in graphql) throw graphql.error;
      setRequestParser(graphql.params);
    },
    onParse: ({ setParseFn }) =>
      setParseFn((text: string) => {
        const { document, errors } = read(text);
        errorsOf.set(document, errors);
        return document;
      }),
    onValidate: ({ setValidationFn }) =>
      setValidationFn((_schema: unknown, document: DocumentNode) => (errorsOf.get(document) ?? []).map(mask)),
    onExecute: check,
    onSubscribe: check,
  };
  return plugin;
};

/** @param development shows GraphiQL; never in production. */
export const createHttp = ({
  parts,
  credentialsOf,
  authenticate,
  read,
  admit,
  origins,
  slowReaders,
  development,
  log,
}: Transport & { development: boolean }): HttpEndpoint => {
  const mask = createMaskError(log, parts.counts.error);
  const answerFromCache = createAnswerCache({ schema, parts, read, admit });
  const yoga = createYoga<Node, Context>({
    schema,
    graphqlEndpoint: '/graphql',
    context: ({ graphql }) => {
      if ('error' in graphql) throw graphql.error;
      return { ...parts, ...graphql.asker };
    },
    plugins: [useRequest(read, admit, mask)],
    // `isDev` shows defects to callers. By default it depends on NODE_ENV.
    maskedErrors: { isDev: false, maskError: mask },
    graphiql: development,
    landingPage: false,
    cors: false,
    multipart: false,
    batching: false,
    parserAndValidationCache: false,
    // The body was read already, with a limit.
    maxRequestBodySize: false,
    logging: false,
  });

  /** Reads nothing of a request before its caller is known. */
  const readRequest = async (request: IncomingMessage): Promise<GraphqlRequest> => {
    const asker = await authenticate(credentialsOf(request), parts.sourceOf(request));
    if (request.method !== 'POST') throw refuse(405, 'use POST for GraphQL requests', { allow: 'POST' });
    const limits = bodyLimitsOf(parts.principals, asker.requester);
    return { asker, ...(await readRequestBody(request, limits, read)) };
  };

  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const graphql = await readRequest(request).catch((error: unknown) => ({ error }));
    if (!('error' in graphql) && (await answerFromCache(graphql, request, response))) return;
    // Yoga makes a URL of them, and answers an invalid one with a stack trace. Nothing here depends on either.
    request.headers.host = 'localhost';
    request.url = '/graphql';
    await yoga(request, response, { graphql });
  };

  return (request, response) => {
    slowReaders.watch(request.socket);
    for (const [name, value] of Object.entries(securityHeaders)) response.setHeader(name, value);
    // Otherwise nginx holds server-sent events back until its buffer is full.
    if (/text\/event-stream|multipart\/mixed/i.test(request.headers.accept ?? ''))
      response.setHeader('x-accel-buffering', 'no');
    const isGraphiql = development && request.method === 'GET';
    if (!isGraphiql) response.setHeader('content-security-policy', nothingMayLoad);
    if (origins.answer(request, response)) return;
    parts.requests
      .during(request.headers, () => answer(request, response))
      .catch((error: unknown) => {
        log.error({ err: error }, 'a request could not be answered');
        response.destroy();
      });
  };
};
