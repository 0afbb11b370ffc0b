// Reads a query from the URL of a GET request. Error messages never quote the URL.
// https://graphql.github.io/graphql-over-http/draft/#sec-GET
import type { IncomingMessage } from 'node:http';
import {
  type DocumentNode,
  GraphQLError,
  type GraphQLSchema,
  getOperationAST,
  isAbstractType,
  type OperationDefinitionNode,
  OperationTypeNode,
  separateOperations,
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import { Failure } from '../platform/failure.ts';
import type { Credentials } from './authenticate.ts';
import type { ReadDocument } from './document.ts';
import { listPostOnlyFields } from './post-only-fields.ts';
import { createHttpError, type GraphqlRequest, type RequestParams, validateParams } from './request-body.ts';

/**
 * Any page can make a browser send a GET, with an image, a script or a link. Unless a script of the console's origin
 * sent it, its cookie is not even looked up, so the response, its timing and the audit log are as without a session.
 * @throws Failure UNAUTHENTICATED
 */
export const checkGetCredentials = (credentials: Credentials, { headers }: IncomingMessage): void => {
  const isUsable =
    'session' in credentials
      ? credentials.isSameOrigin && (headers['sec-fetch-dest'] ?? 'empty') === 'empty'
      : 'authorization' in credentials && credentials.authorization !== undefined;
  if (!isUsable)
    throw new Failure(
      'UNAUTHENTICATED',
      'the API key is missing or not valid',
      'send it as Authorization: Bearer skep_key_…; with a session cookie, use POST',
    );
};

const createUsePostError = (reason: string): GraphQLError =>
  createHttpError(405, `${reason}; use POST`, { allow: 'POST' });

/** @throws GraphQLError with a status */
const parseSearch = (url: string): RequestParams => {
  const start = url.indexOf('?');
  const search = new URLSearchParams(start < 0 ? '' : url.slice(start));
  if (search.size === 0) throw createUsePostError('the URL has no query');
  const parseJson = (name: string): unknown => {
    try {
      return JSON.parse(search.get(name) || 'null');
    } catch {
      throw createHttpError(400, `${name} is not JSON`);
    }
  };
  return validateParams({
    ...Object.fromEntries(search),
    operationName: search.get('operationName') || null,
    variables: parseJson('variables'),
    extensions: parseJson('extensions'),
  });
};

/** @throws GraphQLError with a status */
export type ReadGetRequest = (request: IncomingMessage) => Pick<GraphqlRequest, 'body' | 'params'>;

export const createReadGetRequest = (schema: GraphQLSchema, readDocument: ReadDocument): ReadGetRequest => {
  const postOnlyFields = new Set(listPostOnlyFields(schema));
  const fieldByOperation = new WeakMap<OperationDefinitionNode, string | null>();

  const findPostOnlyField = (document: DocumentNode, operation: OperationDefinitionNode): string | null => {
    let found = fieldByOperation.get(operation);
    if (found !== undefined) return found;
    const typeInfo = new TypeInfo(schema);
    visit(
      separateOperations(document)[operation.name?.value ?? ''] ?? document,
      visitWithTypeInfo(typeInfo, {
        Field: ({ name: { value: field } }) => {
          const parent = typeInfo.getParentType();
          const types = isAbstractType(parent) ? schema.getPossibleTypes(parent) : [parent];
          if (types.some((type) => postOnlyFields.has(`${type?.name}.${field}`))) found ??= field;
        },
      }),
    );
    fieldByOperation.set(operation, found ?? null);
    return found ?? null;
  };

  /** A document that cannot be parsed runs nothing, and Yoga reports it as for a POST. */
  const parseOrNull = (query: string): DocumentNode | null => {
    try {
      return readDocument(query).document;
    } catch (error) {
      if (error instanceof GraphQLError) return null;
      throw error;
    }
  };

  return ({ url = '' }) => {
    const params = parseSearch(url);
    const document = parseOrNull(params.query);
    const operation = document && getOperationAST(document, params.operationName);
    if (document && operation) {
      if (operation.operation !== OperationTypeNode.QUERY)
        throw createUsePostError(`a ${operation.operation} cannot be sent with GET`);
      const field = findPostOnlyField(document, operation);
      if (field !== null)
        throw createUsePostError(
          `${field} cannot be sent with GET, because it can take a secret, connect to another system or write an audit record`,
        );
    }
    return { body: Buffer.from(JSON.stringify(params)), params: () => params };
  };
};
