// A fake OpenID provider whose responses a test controls, including ones that no correct provider sends.
import { createHash, createHmac, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { reservePort } from '../../lab/processes.ts';

type Claims = Record<string, unknown>;

/** The deviations from a correct response. */
export type Forgery = {
  /** Overrides claims of the ID token. A null value omits the claim. */
  claims?: Claims;
  header?: Record<string, unknown>;
  /** Modifies the token after it is signed. */
  tamper?: (token: string) => string;
  signWith?: 'OWN' | 'OTHER' | 'SECRET' | 'NOTHING';
  /** Replaces the response of the token endpoint. */
  token?: { status: number; body: unknown };
  userinfo?: Claims;
  metadata?: Record<string, unknown>;
  /** Parameters of the redirect back, in addition to code and state. A null value omits the parameter. */
  redirectParams?: Record<string, string | null>;
};

export type ForgingProvider = {
  issuer: string;
  /** Applies to all later responses. */
  set(forgery: Forgery): void;
  /** The body and Authorization header of each request to the token endpoint so far. */
  tokenRequests: { body: URLSearchParams; authorization: string | null }[];
  stop(): Promise<void>;
};

const encode = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');

const signToken = (
  text: string,
  signWith: Forgery['signWith'],
  keys: Record<'OWN' | 'OTHER', KeyObject>,
  secret: string,
) => {
  if (signWith === 'NOTHING') return '';
  if (signWith === 'SECRET') return createHmac('sha256', secret).update(text).digest('base64url');
  return sign('sha256', Buffer.from(text), keys[signWith ?? 'OWN']).toString('base64url');
};

export const startForgingProvider = async ({
  clientId,
  secret,
}: {
  clientId: string;
  secret: string;
}): Promise<ForgingProvider> => {
  const port = await reservePort();
  const issuer = `http://127.0.0.1:${port}`;
  const [ownPair, otherPair] = [0, 1].map(() => generateKeyPairSync('rsa', { modulusLength: 2_048 }));
  if (!ownPair || !otherPair) throw new Error('two keys are needed');
  const keys = { OWN: ownPair.privateKey, OTHER: otherPair.privateKey };
  let forgery: Forgery = {};
  /** The parameters of each authorization request, by code. The token is bound to them. */
  const authorizationRequests = new Map<string, URLSearchParams>();
  const tokenRequests: ForgingProvider['tokenRequests'] = [];

  const createIdToken = (authorization: URLSearchParams): string => {
    const now = Math.floor(Date.now() / 1_000);
    const claims = {
      iss: issuer,
      sub: 'somebody',
      aud: clientId,
      exp: now + 60,
      iat: now,
      nonce: authorization.get('nonce'),
      groups: ['ops'],
      preferred_username: 'somebody',
      ...forgery.claims,
    };
    const includedClaims = Object.fromEntries(Object.entries(claims).filter(([, value]) => value !== null));
    const text = `${encode({ alg: 'RS256', kid: 'one', ...forgery.header })}.${encode(includedClaims)}`;
    const token = `${text}.${signToken(text, forgery.signWith, keys, secret)}`;
    return forgery.tamper?.(token) ?? token;
  };

  const handleTokenRequest = async (request: IncomingMessage): Promise<{ status: number; body: unknown }> => {
    let text = '';
    for await (const chunk of request) text += chunk;
    const body = new URLSearchParams(text);
    tokenRequests.push({ body, authorization: request.headers.authorization ?? null });
    if (forgery.token) return forgery.token;
    const code = body.get('code') ?? '';
    const authorization = authorizationRequests.get(code);
    authorizationRequests.delete(code);
    const challenge = createHash('sha256')
      .update(body.get('code_verifier') ?? '')
      .digest('base64url');
    if (!authorization || authorization.get('code_challenge') !== challenge)
      return { status: 400, body: { error: 'invalid_grant' } };
    return {
      status: 200,
      body: {
        access_token: 'an-access-token',
        token_type: 'Bearer',
        expires_in: 60,
        id_token: createIdToken(authorization),
      },
    };
  };

  const handleRequest = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { pathname, searchParams } = new URL(request.url ?? '/', issuer);
    const sendJson = (status: number, body: unknown): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    if (pathname === '/.well-known/openid-configuration')
      return sendJson(200, {
        issuer,
        authorization_endpoint: `${issuer}/authorize`,
        token_endpoint: `${issuer}/token`,
        jwks_uri: `${issuer}/jwks`,
        userinfo_endpoint: `${issuer}/userinfo`,
        response_types_supported: ['code'],
        subject_types_supported: ['public'],
        id_token_signing_alg_values_supported: ['RS256'],
        ...forgery.metadata,
      });
    if (pathname === '/jwks')
      return sendJson(200, {
        keys: [{ ...ownPair.publicKey.export({ format: 'jwk' }), kid: 'one', use: 'sig', alg: 'RS256' }],
      });
    if (pathname === '/userinfo') return sendJson(200, { sub: 'somebody', ...forgery.userinfo });
    if (pathname === '/token') {
      const { status, body } = await handleTokenRequest(request);
      return sendJson(status, body);
    }
    // /authorize accepts every user immediately.
    const code = `code-${authorizationRequests.size}-${Date.now()}`;
    authorizationRequests.set(code, searchParams);
    const redirectUrl = new URL(searchParams.get('redirect_uri') ?? '');
    for (const [name, value] of Object.entries({
      code,
      state: searchParams.get('state'),
      ...forgery.redirectParams,
    }))
      if (value !== null) redirectUrl.searchParams.set(name, value);
    response.writeHead(303, { location: redirectUrl.href }).end();
  };

  const server = createServer((request, response) => {
    handleRequest(request, response).catch((error: unknown) => response.writeHead(500).end(String(error)));
  });
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  return {
    issuer,
    set: (next) => {
      forgery = next;
    },
    tokenRequests,
    stop: async () => {
      server.closeAllConnections();
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
};
