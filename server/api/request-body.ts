// Reads the body of a POST: JSON in UTF-8 with a limited size and depth. Error messages never quote it.
import type { IncomingMessage } from 'node:http';
import { GraphQLError } from 'graphql';
import type { GraphQLParams } from 'graphql-yoga';
import * as z from 'zod';
import { stackLimits } from '../../stack-file/limits.ts';
import type { Asker } from '../graphql/context.ts';
import { readBodyBytes } from '../platform/read-bytes.ts';
import { yieldToEventLoop } from '../platform/time-slices.ts';
import type { ReadDocument } from './document.ts';
import { type BodyLimits, isMostlyStrings, isStackRequest } from './request-limits.ts';

/** Nested objects and lists. */
const deepest = 32;

export const refuse = (status: number, message: string, headers?: Record<string, string>): GraphQLError =>
  new GraphQLError(message, {
    extensions: { code: 'BAD_USER_INPUT', retryable: false, http: { status, ...(headers && { headers }) } },
  });

const tooLarge = (most: number): GraphQLError => {
  const error = refuse(413, `the body is larger than ${most} bytes`);
  error.extensions.hint = `a stack can have ${stackLimits.referencedBytes} bytes of configs and secrets, sent as variables with the permissions service:write and config:write or secret:write`;
  return error;
};

/** Not recursive, because that could overflow the stack. */
const isDeeper = (value: unknown, than: number): boolean => {
  let level: unknown[] = [value];
  for (let depth = 0; level.length > 0; depth += 1) {
    if (depth > than) return true;
    level = level.flatMap((each) => (each !== null && typeof each === 'object' ? Object.values(each) : []));
  }
  return false;
};

const params = z.object({
  query: z.string(),
  operationName: z.string().nullish(),
  variables: z.record(z.string(), z.unknown()).nullish(),
  extensions: z.record(z.string(), z.unknown()).nullish(),
});

export type Params = GraphQLParams & { query: string };

/** A request from a known caller. */
export type GraphqlRequest = {
  asker: Asker;
  body: Buffer;
  /** @throws GraphQLError with a status */
  params: () => Params;
  /** Its limits are checked, and it is counted: Yoga does neither again. */
  isAdmitted?: boolean;
};

/** From a body or the payload of a subscribe message. @throws GraphQLError with a status */
export const readParams = (json: unknown): Params => {
  if (Array.isArray(json)) throw refuse(400, 'the body is a list; batches are not supported');
  if (isDeeper(json, deepest)) throw refuse(400, `the body is nested deeper than ${deepest}`);
  const parsed = params.safeParse(json);
  if (!parsed.success) {
    const place = parsed.error.issues[0]?.path.join('.') || 'the body';
    throw refuse(400, `${place} does not follow GraphQL over HTTP`);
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
 * Refuses forms and multipart, which browsers send to other sites without a preflight request. Also refuses compressed
 * bodies: 200 bytes can unpack to many megabytes.
 * @throws GraphQLError with the status 415
 */
const checkType = ({ headers }: IncomingMessage): void => {
  const [type, ...parameters] = (headers['content-type'] ?? '').toLowerCase().split(';');
  const charset = parameters.map((each) => each.trim()).find((each) => each.startsWith('charset='));
  if (type?.trim() !== 'application/json') throw refuse(415, 'the body must be application/json');
  if (charset !== undefined && !/^charset="?utf-?8"?$/.test(charset))
    throw refuse(415, 'the body must be in UTF-8');
  const encoding = headers['content-encoding']?.trim().toLowerCase() ?? 'identity';
  if (encoding !== 'identity') throw refuse(415, 'the body must not be compressed');
};

/** @throws GraphQLError with a status */
const readBody = (request: IncomingMessage, most: number): Promise<Buffer> => {
  checkType(request);
  if (Number(request.headers['content-length'] ?? 0) > most) throw tooLarge(most);
  return readBodyBytes(request, most, {
    tooLarge: () => tooLarge(most),
    endedEarly: () => refuse(400, 'the body ended early'),
  });
};

/** @throws GraphQLError with a status */
const paramsOf = (bytes: Buffer): Params => {
  let text: string;
  try {
    text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw refuse(400, 'the body is not UTF-8');
  }
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw refuse(400, 'the body is not JSON');
  }
  return readParams(json);
};

/** Reads a body within the caller's limits. @throws GraphQLError with a status */
export const readRequestBody = async (
  request: IncomingMessage,
  limits: BodyLimits,
  read: ReadDocument,
): Promise<Pick<GraphqlRequest, 'body' | 'params'>> => {
  const body = await readBody(request, limits.stack);
  let cached: Params | null = null;
  const params = (): Params => {
    cached ??= paramsOf(body);
    return cached;
  };
  if (body.length > limits.other) {
    // Each pass over a body of this size takes tens of milliseconds, so other callers get a turn after it.
    if (!isMostlyStrings(body)) throw tooLarge(limits.other);
    await yieldToEventLoop();
    const { query, operationName } = params();
    if (query.length > limits.other || !isStackRequest(read(query).document, operationName))
      throw tooLarge(limits.other);
    await yieldToEventLoop();
  }
  return { body, params };
};
