// Converts errors to what clients receive: a code and a message. Unexpected errors are masked and logged.

import { GraphQLError } from 'graphql';
import { toSingleLine } from '../../shared/printable.ts';
import { redactText } from '../../shared/redact.ts';
import { describeDamage } from '../platform/database/damage.ts';
import { Failure, type InputPath, toFailureInfo } from '../platform/failure.ts';
import type { FindingDetails } from '../platform/finding.ts';
import type { Log } from '../platform/log.ts';
import { completeMutation, type NextStep } from '../platform/next-step.ts';
import { findInputPath } from './input-path.ts';

type HttpExtension = { status: number; headers?: Record<string, string> };

/** Yoga applies this extension to the HTTP response and removes it from the body. */
const toHttpExtension = ({ code, retryAfterSeconds, details }: Failure): HttpExtension | null => {
  if (details.operation) return { status: 409 };
  if (code === 'UNAUTHENTICATED') return { status: 401, headers: { 'www-authenticate': 'Bearer' } };
  // The status 503 would make clients and load balancers switch to another server.
  if (code === 'RATE_LIMITED' || code === 'OVERLOADED')
    return { status: 429, headers: { 'retry-after': `${retryAfterSeconds ?? 1}` } };
  return null;
};

const toStepExtension = (step: NextStep) => ({
  text: toSingleLine(step.text),
  command: step.command,
  mutation: completeMutation(step.mutation, null),
  view: step.view ?? null,
  ask: step.ask ?? null,
  ...(step.flags !== undefined && { flags: step.flags }),
});

/** Subjects and steps have the fields of the types `Subject` and `NextStep`. */
const toFindingExtensions = ({ title, subjects, nextSteps }: FindingDetails) => ({
  ...(title !== undefined && { title }),
  ...(subjects && {
    subjects: subjects.map(({ kind, id, name, detail, code, nextStep }) => ({
      kind,
      subjectId: id,
      name,
      detail: detail === undefined ? null : toSingleLine(detail),
      code: code ?? null,
      nextStep: nextStep ? toStepExtension(nextStep) : null,
    })),
  }),
  ...(nextSteps && { nextSteps: nextSteps.map(toStepExtension) }),
});

/** A step can be a key that the caller chose, so it is treated like a message. */
const toInputPathExtension = (path: InputPath | null) =>
  path && {
    inputPath: path.map((step) => (typeof step === 'string' ? redactText(step).slice(0, 255) : step)),
  };

const toGraphqlError = (failure: Failure): GraphQLError => {
  const info = toFailureInfo(failure);
  const { code, message, hint, retryable } = info;
  const http = toHttpExtension(failure);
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
      ...(details.operation && { operationId: details.operation.id, state: details.operation.state }),
      ...toFindingExtensions(info),
      ...(retryAfterSeconds === null ? {} : { retryAfter: retryAfterSeconds }),
      ...(stackErrors && { stackErrors }),
      ...(http === null ? {} : { http }),
    },
  });
};

const findFailure = (error: unknown): Failure | null => {
  if (error instanceof Failure) return error;
  return error instanceof GraphQLError && error.originalError instanceof Failure ? error.originalError : null;
};

/**
 * Keeps a suggestion that differs only in case, such as `Did you mean "DRAIN"?` for "drain". Other
 * suggestions would reveal the schema.
 */
const keepCaseSuggestion = (suggestion: string, offset: number, message: string): string => {
  const before = message.slice(0, offset).toLowerCase();
  const match = [...suggestion.matchAll(/"([^"]+)"/g)].find(([quoted]) =>
    before.includes(quoted.toLowerCase()),
  );
  return match ? ` Did you mean ${match[0]}?` : '';
};

const maxMessageLength = 500;
/** graphql ends such a message with the whole input object in which it found the mistake. */
const foundValuePattern = /(Expected value of type .*?)(?:[,;] found|(?<=\?) Found): .*$/s;
/**
 * Removes suggested names from a message of graphql. It also removes the quoted input, because that can contain
 * secrets and messages end up in logs.
 */
const sanitizeMessage = (message: string): string => {
  const withoutValue = message.replace(foundValuePattern, (_, text: string) =>
    text.endsWith('?') ? text : `${text}.`,
  );
  const sanitized = toSingleLine(redactText(withoutValue)).replace(
    / ?Did you mean [^?]*\?/g,
    keepCaseSuggestion,
  );
  return sanitized.length > maxMessageLength ? `${sanitized.slice(0, maxMessageLength)}…` : sanitized;
};

/**
 * Failures and graphql's errors about a document are passed to the client. Any other error is logged and
 * reported as INTERNAL.
 */
const createMask =
  (log: Log) =>
  (error: unknown): GraphQLError => {
    const failure = findFailure(error);
    const location = error instanceof GraphQLError ? { nodes: error.nodes, path: error.path } : {};
    const inputPath = toInputPathExtension(
      error instanceof GraphQLError ? findInputPath(error, failure?.details.inputPath) : null,
    );
    if (failure) {
      const { message, extensions } = toGraphqlError(failure);
      return new GraphQLError(message, { ...location, extensions: { ...inputPath, ...extensions } });
    }
    if (error instanceof GraphQLError && !error.originalError) {
      // Yoga uses its own codes for documents that fail to parse or validate.
      const originalCode = error.extensions.code;
      const code =
        typeof originalCode === 'string' && !originalCode.startsWith('GRAPHQL_')
          ? originalCode
          : 'BAD_USER_INPUT';
      const { source, positions } = error;
      // Syntax errors have a position but no node.
      const errorLocation = error.nodes ? location : { source, positions, path: error.path };
      return new GraphQLError(sanitizeMessage(error.message), {
        ...errorLocation,
        extensions: { ...inputPath, ...error.extensions, code },
      });
    }
    // A scalar rejected a value, and graphql wrapped its error.
    if (error instanceof GraphQLError && error.originalError instanceof GraphQLError)
      return new GraphQLError(sanitizeMessage(error.message), {
        ...location,
        extensions: { ...inputPath, code: 'BAD_USER_INPUT' },
      });
    log.error({ err: error }, 'a request failed unexpectedly');
    const damage = describeDamage(error);
    if (damage) {
      const { message, ...extensions } = damage;
      return new GraphQLError(message, { ...location, extensions: { ...extensions, retryable: false } });
    }
    return new GraphQLError('an error in Skep; see the server’s log', {
      ...location,
      extensions: { code: 'INTERNAL', retryable: false },
    });
  };

/** @param countError is called with the code of each error that a client receives. */
export const createMaskError = (
  log: Log,
  countError: (code: string) => void,
): ((error: unknown) => GraphQLError) => {
  const mask = createMask(log);
  const masked = new WeakSet<GraphQLError>();
  return (error) => {
    // Yoga passes some errors twice.
    if (error instanceof GraphQLError && masked.has(error)) return error;
    const maskedError = mask(error);
    masked.add(maskedError);
    countError(String(maskedError.extensions.code));
    return maskedError;
  };
};

/** Removes the `http` extension for WebSockets, which have no status or headers. */
export const omitHttpExtension = (error: GraphQLError): GraphQLError => {
  const { http: _, ...extensions } = error.extensions;
  const { nodes, source, positions, path } = error;
  return new GraphQLError(error.message, { nodes, source, positions, path, extensions });
};
