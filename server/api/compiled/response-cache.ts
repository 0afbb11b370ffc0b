// Serves queries about in-memory state without Yoga, from a cached response or with a compiled query.
import type { ServerResponse } from 'node:http';
import { type GraphQLSchema, getOperationAST } from 'graphql';
import { LRUCache } from 'lru-cache';
import type { Deps } from '../../graphql/context.ts';
import type { AdmitRequest, GraphQLOperationRequest } from '../admit-document.ts';
import type { ReadDocument } from '../document.ts';
import { createPermissionsKey } from '../permissions-key.ts';
import type { GraphqlRequest } from '../request-body.ts';
import { maxBodyBytes } from '../request-limits.ts';
import { type CompiledQuery, createCompileQuery } from './compile-query.ts';

/**
 * @param mediaType one of the two for JSON.
 * @returns false if Yoga has to handle the request, in which case nothing has been sent.
 */
export type RespondFromCache = (
  graphql: GraphqlRequest,
  mediaType: string,
  response: ServerResponse,
) => Promise<boolean>;

/** Longer documents are not cached by the parser, so they are parsed on every request. */
const maxQueryLength = 8_192;
const cacheLimits = { entries: 1_000, bytes: 33_554_432 } as const;

type PreparedQuery = CompiledQuery & { operation: GraphQLOperationRequest };
/** `version` identifies the state that the response was computed from. */
type CachedResponse = { query: PreparedQuery; version: string; bytes: Buffer };

export const createResponseCache = ({
  schema,
  deps,
  readDocument,
  admit,
}: {
  schema: GraphQLSchema;
  deps: Deps;
  readDocument: ReadDocument;
  admit: AdmitRequest;
}): RespondFromCache => {
  const { clusters, events, principals } = deps;
  const compile = createCompileQuery(schema);
  const getPermissionsKey = createPermissionsKey(principals);
  const cache = new LRUCache<string, CachedResponse>({
    max: cacheLimits.entries,
    maxSize: cacheLimits.bytes,
    sizeCalculation: ({ bytes }, key) => bytes.length + key.length,
  });

  const prepareQuery = ({ params }: GraphqlRequest): PreparedQuery | null => {
    const { query, operationName, variables = {} } = params();
    if (query.length > maxQueryLength) return null;
    const { document, errors } = readDocument(query);
    const operation = errors.length === 0 ? getOperationAST(document, operationName) : undefined;
    const compiled = operation ? compile(document, operation, variables) : null;
    return compiled && { ...compiled, operation: { document, operationName, variables } };
  };

  const getResponseBody = async (graphql: GraphqlRequest): Promise<Buffer | null> => {
    const { caller, body } = graphql;
    const { actor } = caller.requester;
    // Building a cache key from the files of a stack would take longer than executing the request.
    if (body.length > maxBodyBytes) return null;
    // latin1 maps each byte to one character, so different bodies never have the same key.
    const permissionsKey = getPermissionsKey(actor);
    const key = `${permissionsKey}\n${body.toString('latin1')}`;
    const cached = cache.get(key);
    const query = cached?.query ?? prepareQuery(graphql);
    if (!query) return null;
    const admission = admit(query.operation, caller);
    if (admission) await admission;
    graphql.isAdmitted = true;
    // The rest is synchronous, so the permissions and the state cannot change in between.
    if (permissionsKey !== getPermissionsKey(actor)) return null;
    if (!query.permissions.every((permission) => principals.authorize(actor, permission, 'anywhere')))
      return null;
    const version = `${clusters.version()} ${query.dependsOnEvents ? events.head() : ''}`;
    if (cached?.version === version) return cached.bytes;
    const data = query.write({ ...deps, ...caller });
    if (data === null) return null;
    const bytes = Buffer.from(`{"data":${data}}`);
    if (!query.isVolatile) cache.set(key, { query, version, bytes });
    return bytes;
  };

  return async (graphql, mediaType, response) => {
    // Errors are ignored here, because Yoga hits the same error and reports it.
    const bytes = await getResponseBody(graphql).catch(() => null);
    if (!bytes) return false;
    const headers = { 'content-type': `${mediaType}; charset=utf-8`, 'content-length': bytes.length };
    response.writeHead(200, headers).end(bytes);
    return true;
  };
};
