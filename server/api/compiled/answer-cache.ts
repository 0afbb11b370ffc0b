// Answers queries about what is in memory before Yoga does: from the last answer, or compiled.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { type GraphQLSchema, getOperationAST } from 'graphql';
import { LRUCache } from 'lru-cache';
import type { Deps } from '../../graphql/context.ts';
import type { AdmitRequest, GraphQLOperationRequest } from '../admit-document.ts';
import type { ReadDocument } from '../document.ts';
import { createPermissionsKey } from '../permissions-key.ts';
import type { GraphqlRequest } from '../request-body.ts';
import { maxBodyBytes } from '../request-limits.ts';
import { type CompiledQuery, createCompileQuery } from './compile-query.ts';

/** @returns false: Yoga has to answer, and nothing was done yet. */
export type AnswerFromCache = (
  graphql: GraphqlRequest,
  request: IncomingMessage,
  response: ServerResponse,
) => Promise<boolean>;

/**
 * What Yoga answers with for these values of `Accept`. Yoga handles all others.
 * https://graphql.github.io/graphql-over-http/draft/#sec-Accept
 */
const mediaTypes: ReadonlyMap<string, string> = new Map([
  ['*/*', 'application/json'],
  ['application/json', 'application/json'],
  ['application/graphql-response+json', 'application/graphql-response+json'],
  ['application/graphql-response+json, application/json', 'application/graphql-response+json'],
  ['application/json, application/graphql-response+json', 'application/json'],
]);
/** Longer documents are parsed each time. */
const longestQuery = 8_192;
export const cacheLimits = { answers: 1_000, bytes: 33_554_432 } as const;

type Query = CompiledQuery & { operation: GraphQLOperationRequest };
/** `version`: of the state that it was written from. */
type Answer = { query: Query; version: string; bytes: Buffer };

export const createAnswerCache = ({
  schema,
  parts,
  read,
  admit,
}: {
  schema: GraphQLSchema;
  parts: Deps;
  read: ReadDocument;
  admit: AdmitRequest;
}): AnswerFromCache => {
  const { clusters, events, principals } = parts;
  const compile = createCompileQuery(schema);
  const permissionsKey = createPermissionsKey(principals);
  const answers = new LRUCache<string, Answer>({
    max: cacheLimits.answers,
    maxSize: cacheLimits.bytes,
    sizeCalculation: ({ bytes }, key) => bytes.length + key.length,
  });

  const queryOf = ({ params }: GraphqlRequest): Query | null => {
    const { query, operationName, variables = {} } = params();
    if (query.length > longestQuery) return null;
    const { document, errors } = read(query);
    const operation = errors.length === 0 ? getOperationAST(document, operationName) : undefined;
    const compiled = operation ? compile(document, operation, variables) : null;
    return compiled && { ...compiled, operation: { document, operationName, variables } };
  };

  const answerOf = async (graphql: GraphqlRequest): Promise<Buffer | null> => {
    const { asker, body } = graphql;
    // Making a key of the files of a stack would take longer than answering.
    if (body.length > maxBodyBytes) return null;
    // Each byte is one character, so two bodies never have the same key.
    const key = `${permissionsKey(asker.viewer)}\n${body.toString('latin1')}`;
    const known = answers.get(key);
    const query = known?.query ?? queryOf(graphql);
    if (!query) return null;
    const admission = admit(query.operation, asker);
    if (admission) await admission;
    graphql.isAdmitted = true;
    // Nothing waits from here on, so permissions and state are those of this moment.
    if (!query.permissions.every((permission) => principals.authorize(asker.requester.actor, permission)))
      return null;
    const version = `${clusters.version()} ${query.ofEvents ? events.head() : ''}`;
    if (known?.version === version) return known.bytes;
    const data = query.write({ ...parts, ...asker });
    if (data === null) return null;
    const bytes = Buffer.from(`{"data":${data}}`);
    if (!query.ofNow) answers.set(key, { query, version, bytes });
    return bytes;
  };

  return async (graphql, { headers: { accept = '*/*' } }, response) => {
    const mediaType = mediaTypes.get(accept);
    // Yoga meets the same error and reports it.
    const bytes = mediaType ? await answerOf(graphql).catch(() => null) : null;
    if (!bytes) return false;
    const headers = { 'content-type': `${mediaType}; charset=utf-8`, 'content-length': bytes.length };
    response.writeHead(200, headers).end(bytes);
    return true;
  };
};
