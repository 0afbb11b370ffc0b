// Reads the body of a POST request, which must be UTF-8 JSON of limited size and depth. Error messages never
// quote the body.
import type { IncomingMessage } from 'node:http';
import { GraphQLError } from 'graphql';
import type { GraphQLParams } from 'graphql-yoga';
import * as z from 'zod';
import { isObject } from '../../shared/json.ts';
import { stackLimits } from '../../stack-file/limits.ts';
import type { Caller } from '../graphql/context.ts';
import { readBodyBytes } from '../platform/read-body-bytes.ts';
import { yieldToEventLoop } from '../platform/time-slices.ts';
import type { ReadDocument } from './document.ts';
import { createOverloadedFailure, type Reservation } from './request-budget.ts';
import { type BodyLimits, isMostlyStrings, isStackRequest } from './request-limits.ts';

/** The maximum nesting of objects and arrays. */
const maxDepth = 32;

export const createHttpError = (
  status: number,
  message: string,
  headers?: Record<string, string>,
): GraphQLError =>
  new GraphQLError(message, {
    extensions: { code: 'BAD_USER_INPUT', retryable: false, http: { status, ...(headers && { headers }) } },
  });

const createTooLargeError = (maxBytes: number): GraphQLError => {
  const error = createHttpError(413, `the body is larger than ${maxBytes} bytes`);
  error.extensions.hint = `a stack can have ${stackLimits.referencedBytes} bytes of configs and secrets, sent as variables with the permissions service:write and config:write or secret:write`;
  return error;
};

/** This is iterative, because recursion could overflow the stack. */
const exceedsDepth = (value: unknown, limit: number): boolean => {
  let level: unknown[] = [value];
  for (let depth = 0; level.length > 0; depth += 1) {
    if (depth > limit) return true;
    level = level.flatMap((item) => (item !== null && typeof item === 'object' ? Object.values(item) : []));
  }
  return false;
};

const params = z.object({
  query: z.string(),
  operationName: z.string().nullish(),
  variables: z.record(z.string(), z.unknown()).nullish(),
  extensions: z.record(z.string(), z.unknown()).nullish(),
});

export type RequestParams = GraphQLParams & { query: string };

/** A request from an authenticated caller. */
export type GraphqlRequest = {
  caller: Caller;
  /** For a GET, the JSON of the same request as a POST. */
  body: Buffer;
  /** @throws GraphQLError with a status */
  params: () => RequestParams;
  /**
   * Whether the request has already been checked against its limits and counted, so that Yoga does not repeat
   * either.
   */
  isAdmitted?: boolean;
};

/** @throws GraphQLError with a status, if the client sent a hash or an id in place of the query. */
const refusePersistedQuery = ({ query, extensions, ...others }: Record<string, unknown>): void => {
  if (query != null) return;
  if (isObject(extensions) && extensions.persistedQuery != null) {
    // After exactly this message, Apollo and urql send the request again with its query.
    const error = createHttpError(400, 'PersistedQueryNotSupported');
    error.extensions.hint = 'send the text of the document as query';
    throw error;
  }
  if (['documentId', 'doc_id', 'id'].some((name) => others[name] != null))
    throw createHttpError(
      400,
      'persisted documents are not supported; send the text of the document as query',
    );
};

/**
 * Validates the JSON of a body, the parameters of a URL, or the payload of a subscribe message.
 * @throws GraphQLError with a status
 */
export const validateParams = (json: unknown): RequestParams => {
  if (Array.isArray(json))
    throw createHttpError(
      400,
      'the body is a list; batches are not supported, so send a request for each operation',
    );
  if (exceedsDepth(json, maxDepth)) throw createHttpError(400, `the body is nested deeper than ${maxDepth}`);
  const parsed = params.safeParse(json);
  if (!parsed.success) {
    if (isObject(json)) refusePersistedQuery(json);
    const location = parsed.error.issues[0]?.path.join('.') || 'the body';
    throw createHttpError(400, `${location} does not follow GraphQL over HTTP`);
  }
  const { query, operationName, variables, extensions } = parsed.data;
  return {
    query,
    ...(operationName == null ? {} : { operationName }),
    ...(variables == null ? {} : { variables }),
    ...(extensions == null ? {} : { extensions }),
  };
};

/**
 * Rejects forms and multipart bodies, which browsers send to other sites without a preflight request. It also
 * rejects compressed bodies, because 200 bytes can expand to many megabytes.
 * @throws GraphQLError with the status 415
 */
const checkContentType = ({ headers }: IncomingMessage): void => {
  const [type, ...parameters] = (headers['content-type'] ?? '').toLowerCase().split(';');
  const charset = parameters
    .map((parameter) => parameter.trim())
    .find((parameter) => parameter.startsWith('charset='));
  if (type?.trim() === 'multipart/form-data')
    throw createHttpError(
      415,
      'uploads are not supported; send application/json, with the content of files as variables',
    );
  if (type?.trim() !== 'application/json') throw createHttpError(415, 'the body must be application/json');
  if (charset !== undefined && !/^charset="?utf-?8"?$/.test(charset))
    throw createHttpError(415, 'the body must be in UTF-8');
  const encoding = headers['content-encoding']?.trim().toLowerCase() ?? 'identity';
  if (encoding !== 'identity') throw createHttpError(415, 'the body must not be compressed');
};

/** @throws GraphQLError with a status, or Failure OVERLOADED */
const readBody = (request: IncomingMessage, maxBytes: number, reservation: Reservation): Promise<Buffer> => {
  checkContentType(request);
  const declaredBytes = Number(request.headers['content-length'] ?? 0);
  if (declaredBytes > maxBytes) throw createTooLargeError(maxBytes);
  return readBodyBytes(request, {
    checkSize: (bytes) => {
      if (bytes > maxBytes) return createTooLargeError(maxBytes);
      // The declared length is reserved at once, so that an upload is not refused when it is nearly complete.
      return reservation.resize(Math.max(bytes, declaredBytes)) ? null : createOverloadedFailure();
    },
    endedEarly: () => createHttpError(400, 'the body ended early'),
  });
};

/** @throws GraphQLError with a status */
const parseParams = (bytes: Buffer): RequestParams => {
  let text: string;
  try {
    text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw createHttpError(400, 'the body is not UTF-8');
  }
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw createHttpError(400, 'the body is not JSON');
  }
  return validateParams(json);
};

/**
 * Reads a body within the caller's limits, and waits until the budget has room to execute it.
 * @throws GraphQLError with a status, or Failure OVERLOADED
 */
export const readRequestBody = async (
  request: IncomingMessage,
  limits: BodyLimits,
  readDocument: ReadDocument,
  reservation: Reservation,
): Promise<Pick<GraphqlRequest, 'body' | 'params'>> => {
  const body = await readBody(request, limits.stack, reservation);
  await reservation.activate(() => request.socket.destroyed);
  let cached: RequestParams | null = null;
  const params = (): RequestParams => {
    cached ??= parseParams(body);
    return cached;
  };
  if (body.length > limits.other) {
    // Each pass over a body of this size takes tens of milliseconds, so other requests get to run after each
    // pass.
    await yieldToEventLoop();
    if (!isMostlyStrings(body)) throw createTooLargeError(limits.other);
    await yieldToEventLoop();
    const { query, operationName } = params();
    if (query.length > limits.other || !isStackRequest(readDocument(query).document, operationName))
      throw createTooLargeError(limits.other);
    await yieldToEventLoop();
  }
  return { body, params };
};
