// The endpoints that exchange a code for a token (RFC 6749, section 4.1.3) and revoke a token (RFC 7009).
import type { IncomingMessage, ServerResponse } from 'node:http';
import { anonymousActor, type Denials } from '../../audit/denials.ts';
import { createEndpoint, type Endpoint } from '../../platform/endpoint.ts';
import { Failure, toFailureInfo } from '../../platform/failure.ts';
import type { Log } from '../../platform/log.ts';
import { readBodyBytes } from '../../platform/read-body-bytes.ts';
import type { Sessions } from '../sessions.ts';
import { hasRepeatedParameter } from './authorization-request.ts';
import { readClientId } from './clients.ts';
import type { AuthorizationCodes } from './codes.ts';

const maxBodyBytes = 8_192;
const formType = 'application/x-www-form-urlencoded';

/** The status and OAuth's error for the code of a failure (RFC 6749, section 5.2). */
const errorsByCode: Partial<Record<string, readonly [status: number, error: string]>> = {
  BAD_USER_INPUT: [400, 'invalid_request'],
  UNAUTHENTICATED: [400, 'invalid_grant'],
  RATE_LIMITED: [429, 'temporarily_unavailable'],
};

const sendJson = (response: ServerResponse, status: number, body: object): void =>
  void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));

const sendError = (_: IncomingMessage, response: ServerResponse, cause: unknown): void => {
  const { code, message } = toFailureInfo(cause);
  const [status, error] = errorsByCode[code] ?? [500, 'server_error'];
  if (cause instanceof Failure && cause.retryAfterSeconds !== null)
    response.setHeader('retry-after', cause.retryAfterSeconds);
  sendJson(response, status, { error, error_description: message });
};

/** RFC 6749, section 5.2, requires the challenge. Some libraries then show only the challenge, so it has the reason too. */
const refuseClientSecret = (response: ServerResponse): void => {
  const description = 'clients have no secret: set token_endpoint_auth_method to none';
  response.setHeader(
    'www-authenticate',
    `Basic realm="Skep", error="invalid_client", error_description="${description}"`,
  );
  sendJson(response, 401, { error: 'invalid_client', error_description: description });
};

const invalidRequest = (message: string): Failure => new Failure('BAD_USER_INPUT', message);

/** @throws Failure BAD_USER_INPUT */
const readForm = async (request: IncomingMessage): Promise<URLSearchParams> => {
  if (request.headers['content-type']?.split(';', 1)[0]?.trim().toLowerCase() !== formType)
    throw invalidRequest(`the body must be ${formType}`);
  const bytes = await readBodyBytes(request, {
    checkSize: (size) =>
      size > maxBodyBytes ? invalidRequest(`the body is larger than ${maxBodyBytes} bytes`) : null,
    endedEarly: () => invalidRequest('the body ended early'),
  });
  const form = new URLSearchParams(bytes.toString());
  if (hasRepeatedParameter(form)) throw invalidRequest('the body repeats a parameter');
  return form;
};

const requireParameter = (form: URLSearchParams, name: string): string => {
  const value = form.get(name)?.trim();
  if (!value) throw invalidRequest(`${name} is missing`);
  return value;
};

export const createTokenEndpoints = ({
  sessions,
  codes,
  denials,
  getSourceAddress,
  log,
}: {
  sessions: Sessions;
  codes: AuthorizationCodes;
  denials: Denials;
  getSourceAddress: (request: IncomingMessage) => string | null;
  log: Log;
}): Record<'token' | 'revoke', Endpoint> => {
  const exchangeCode = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const form = await readForm(request);
    if (requireParameter(form, 'grant_type') !== 'authorization_code')
      return sendJson(response, 400, {
        error: 'unsupported_grant_type',
        error_description: 'grant_type must be authorization_code',
      });
    // With a client_id in the body, the header may be that of a proxy.
    if (!form.has('client_id') && /^Basic\s/i.test(request.headers.authorization ?? ''))
      return refuseClientSecret(response);
    const sourceAddress = getSourceAddress(request);
    const exchange = {
      code: requireParameter(form, 'code'),
      verifier: form.get('code_verifier') ?? '',
      client: readClientId(form),
      redirectUri: form.get('redirect_uri') ?? '',
    };
    const { session, secret } = await codes.exchange(exchange, sourceAddress).catch((failure: unknown) => {
      if (failure instanceof Failure && failure.code === 'UNAUTHENTICATED')
        denials.note({ action: 'signIn', actor: anonymousActor, failure, sourceAddress });
      throw failure;
    });
    const seconds = Math.floor((session.expiresAt.getTime() - session.createdAt.getTime()) / 1_000);
    sendJson(response, 200, { access_token: secret, token_type: 'Bearer', expires_in: seconds });
  };

  /** An unknown token is no error, because the caller could do nothing about it (RFC 7009, section 2.2). */
  const revokeToken = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const found = sessions.authenticate(requireParameter(await readForm(request), 'token'), 'bearer');
    if (found) await sessions.revokeToken(found.session, getSourceAddress(request));
    response.writeHead(200).end();
  };

  const options = { methods: ['POST'], sendError, log };
  return {
    token: createEndpoint({ ...options, description: 'the exchange of a code' }, exchangeCode),
    revoke: createEndpoint({ ...options, description: 'the revocation of a token' }, revokeToken),
  };
};
