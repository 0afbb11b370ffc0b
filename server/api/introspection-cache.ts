// Serves the introspection, which is about a megabyte, from a cache and compressed. No other response is compressed:
// the compressed size of a secret next to text that an attacker chose can reveal the secret (BREACH).
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { executeSync, type GraphQLSchema, getOperationAST, OperationTypeNode } from 'graphql';
import { LRUCache } from 'lru-cache';
import type { AdmitRequest } from './admit-document.ts';
import type { RespondFromCache } from './compiled/response-cache.ts';
import type { ReadDocument } from './document.ts';
import { acceptsEncoding } from './negotiate.ts';
import type { GraphqlRequest } from './request-body.ts';
import { listRootFields } from './root-fields.ts';

/** Each tool has its own introspection query. The compressed copies add a tenth to `bytes`. */
const cacheLimits = { entries: 20, bytes: 8_388_608 } as const;

type CachedIntrospection = { bytes: Buffer; gzipped?: Promise<Buffer> };

export const createIntrospectionCache = ({
  schema,
  readDocument,
  admit,
}: {
  schema: GraphQLSchema;
  readDocument: ReadDocument;
  admit: AdmitRequest;
}): RespondFromCache => {
  const cache = new LRUCache<string, CachedIntrospection>({
    max: cacheLimits.entries,
    maxSize: cacheLimits.bytes,
    sizeCalculation: ({ bytes }, key) => bytes.length + key.length,
  });

  /** @returns null if the request selects anything but the schema, which is the same for all callers. */
  const getIntrospection = async (graphql: GraphqlRequest): Promise<CachedIntrospection | null> => {
    const { query, operationName, variables } = graphql.params();
    if (!query.includes('__schema')) return null;
    const { document, errors } = readDocument(query);
    const operation = errors.length === 0 ? getOperationAST(document, operationName) : null;
    if (operation?.operation !== OperationTypeNode.QUERY) return null;
    if (!listRootFields(document.definitions, operation).every(({ name }) => name.value.startsWith('__')))
      return null;
    if (!graphql.isAdmitted) await admit({ document, operationName, variables }, graphql.caller);
    graphql.isAdmitted = true;
    const key = JSON.stringify([query, operationName, variables]);
    const cached = cache.get(key);
    if (cached) return cached;
    const result = executeSync({ schema, document, operationName, variableValues: variables });
    if (result.errors) return null;
    const introspection = { bytes: Buffer.from(JSON.stringify(result)) };
    cache.set(key, introspection);
    return introspection;
  };

  /** zlib runs in the thread pool, and only once for each cached response. */
  const compress = (introspection: CachedIntrospection): Promise<Buffer> => {
    introspection.gzipped ??= promisify(gzip)(introspection.bytes);
    return introspection.gzipped;
  };

  return async (graphql, mediaType, response) => {
    // Errors are ignored here, because Yoga hits the same error and reports it.
    const introspection = await getIntrospection(graphql).catch(() => null);
    if (!introspection) return false;
    const isCompressed = acceptsEncoding(response.req.headers['accept-encoding'], 'gzip');
    const bytes = isCompressed ? await compress(introspection) : introspection.bytes;
    response
      .appendHeader('vary', 'Accept-Encoding')
      .writeHead(200, {
        'content-type': `${mediaType}; charset=utf-8`,
        'content-length': bytes.length,
        ...(isCompressed && { 'content-encoding': 'gzip' }),
      })
      .end(bytes);
    return true;
  };
};
