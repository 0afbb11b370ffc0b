// What callers see of an error: a code and a message. Defects are hidden and logged.
import { GraphQLError } from 'graphql';
import { redactText } from '../../shared/redact.ts';
import { Failure, toFailureInfo } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';

type Http = { status: number; headers?: Record<string, string> };

/** Yoga uses it for the response and removes it from the body. */
const httpOf = ({ code, retryAfterSeconds }: Failure): Http | null => {
  if (code === 'UNAUTHENTICATED') return { status: 401, headers: { 'www-authenticate': 'Bearer' } };
  if (code === 'RATE_LIMITED')
    return { status: 429, headers: { 'retry-after': `${retryAfterSeconds ?? 1}` } };
  return null;
};

/** A Failure as a GraphQL error. */
export const graphqlError = (failure: Failure): GraphQLError => {
  const { code, message, hint, retryable } = toFailureInfo(failure);
  const http = httpOf(failure);
  const { retryAfterSeconds, details } = failure;
  const stackErrors = details.stackErrors?.map((error) => ({
    ...error,
    file: redactText(error.file),
    path: redactText(error.path),
    message: redactText(error.message),
  }));
  return new GraphQLError(message, {
    extensions: {
      code,
      hint,
      retryable,
      ...(retryAfterSeconds === null ? {} : { retryAfter: retryAfterSeconds }),
      ...(stackErrors && { stackErrors }),
      ...(http === null ? {} : { http }),
    },
  });
};

const failureIn = (error: unknown): Failure | null => {
  if (error instanceof Failure) return error;
  return error instanceof GraphQLError && error.originalError instanceof Failure ? error.originalError : null;
};

/** Keeps `Did you mean "DRAIN"?` for "drain". Other suggestions would reveal the schema. */
const sameInOtherCase = (suggestion: string, at: number, message: string): string => {
  const before = message.slice(0, at).toLowerCase();
  const same = [...suggestion.matchAll(/"([^"]+)"/g)].find(([quoted]) =>
    before.includes(quoted.toLowerCase()),
  );
  return same ? ` Did you mean ${same[0]}?` : '';
};

const longestMessage = 500;
/**
 * graphql's own message without suggested names, and without the whole variable when one value in it is wrong: it can
 * have secrets, and messages end up in logs.
 */
const shownMessage = (message: string): string => {
  const words = redactText(message)
    .replace(/ ?Did you mean [^?]*\?/g, sameInOtherCase)
    .replace(/ got invalid value .*?( at "[^"]*")?; (?=[^;]*$)/s, ' got an invalid value$1: ');
  return words.length > longestMessage ? `${words.slice(0, longestMessage)}…` : words;
};

/** Failures and graphql's errors about a document are shown. Everything else is INTERNAL and logged. */
const createMask =
  (log: Log) =>
  (error: unknown): GraphQLError => {
    const failure = failureIn(error);
    const place = error instanceof GraphQLError ? { nodes: error.nodes, path: error.path } : {};
    if (failure) {
      const { message, extensions } = graphqlError(failure);
      return new GraphQLError(message, { ...place, extensions });
    }
    if (error instanceof GraphQLError && !error.originalError) {
      // Yoga has its own codes for documents that do not parse or validate.
      const own = error.extensions.code;
      const code = typeof own === 'string' && !own.startsWith('GRAPHQL_') ? own : 'BAD_USER_INPUT';
      const { source, positions } = error;
      // Syntax errors have a position and no node.
      const where = error.nodes ? place : { source, positions, path: error.path };
      return new GraphQLError(shownMessage(error.message), {
        ...where,
        extensions: { ...error.extensions, code },
      });
    }
    // A scalar refused a value, and graphql wrapped its error.
    if (error instanceof GraphQLError && error.originalError instanceof GraphQLError)
      return new GraphQLError(shownMessage(error.message), {
        ...place,
        extensions: { code: 'BAD_USER_INPUT' },
      });
    log.error({ err: error }, 'a request failed unexpectedly');
    return new GraphQLError('an error in Skep; see the server’s log', {
      ...place,
      extensions: { code: 'INTERNAL', retryable: false },
    });
  };

/** @param count is called with the code of each error that a caller gets. */
export const createMaskError = (
  log: Log,
  count: (code: string) => void,
): ((error: unknown) => GraphQLError) => {
  const mask = createMask(log);
  const masked = new WeakSet<GraphQLError>();
  return (error) => {
    // Yoga passes some errors twice.
    if (error instanceof GraphQLError && masked.has(error)) return error;
    const answer = mask(error);
    masked.add(answer);
    count(String(answer.extensions.code));
    return answer;
  };
};

/** For WebSockets, which have no status and headers. */
export const withoutHttp = (error: GraphQLError): GraphQLError => {
  const { http: _, ...extensions } = error.extensions;
  const { nodes, source, positions, path } = error;
  return new GraphQLError(error.message, { nodes, source, positions, path, extensions });
};
