// An HTTP endpoint other than GraphQL. It checks the method, sets common headers, and reports errors in
// GraphQL's format.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { toWriteFailure } from './database/database-error.ts';
import { Failure, toFailureInfo } from './failure.ts';
import type { Log } from './log.ts';

export type Endpoint = (request: IncomingMessage, response: ServerResponse) => void;

const statusByCode: Partial<Record<string, number>> = {
  UNAUTHENTICATED: 401,
  CODE_REQUIRED: 401,
  CODE_INVALID: 401,
  INVITATION_INVALID: 401,
  FORBIDDEN: 403,
  SECOND_FACTOR_REQUIRED: 403,
  BAD_USER_INPUT: 400,
  AMBIGUOUS_REFERENCE: 400,
  NOT_FOUND: 404,
  CURSOR_TOO_OLD: 410,
  RATE_LIMITED: 429,
  BUSY: 503,
};

const sendFailure = (response: ServerResponse, error: unknown): void => {
  const { code, message, hint, retryable } = toFailureInfo(toWriteFailure(error) ?? error);
  const retryAfter = error instanceof Failure ? error.retryAfterSeconds : null;
  response
    .writeHead(statusByCode[code] ?? 500, {
      'content-type': 'application/json',
      ...(retryAfter === null ? {} : { 'retry-after': String(retryAfter) }),
    })
    .end(JSON.stringify({ errors: [{ message, extensions: { code, hint, retryable } }] }));
};

/**
 * @param description names the endpoint in the log.
 * @param methods the allowed methods. Default: GET.
 * @param sendError replaces the default error response. It is only called if no headers were sent yet.
 */
export const createEndpoint =
  (
    {
      description,
      methods = ['GET'],
      sendError = (_, response, error) => sendFailure(response, error),
      log,
    }: {
      description: string;
      methods?: readonly string[];
      sendError?: (request: IncomingMessage, response: ServerResponse, error: unknown) => void;
      log: Log;
    },
    handle: (request: IncomingMessage, response: ServerResponse) => Promise<void>,
  ): Endpoint =>
  (request, response) => {
    response
      .setHeader('cache-control', 'no-store')
      .setHeader('x-content-type-options', 'nosniff')
      .setHeader('referrer-policy', 'no-referrer');
    if (!methods.includes(request.method ?? '')) {
      response.writeHead(405, { allow: methods.join(', ') }).end();
      return;
    }
    handle(request, response).catch((error: unknown) => {
      if (response.headersSent) {
        log.info({ err: error }, `${description} ended early`);
        response.destroy();
        return;
      }
      if (!(error instanceof Failure)) log.error({ err: error }, `${description} failed unexpectedly`);
      sendError(request, response, error);
    });
  };
