// GET /session lists the console's sign-in methods, POST signs in and DELETE signs out. This is outside
// GraphQL because cookies belong to HTTP.
import type { IncomingMessage, ServerResponse } from 'node:http';
import * as z from 'zod';
import type { Requester } from '../audit/actor.ts';
import { refuseToken } from '../operations/token-refusal.ts';
import { createEndpoint, type Endpoint } from '../platform/endpoint.ts';
import { Failure } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import type { Log } from '../platform/log.ts';
import { readJsonBody } from '../platform/read-json.ts';
import type { Accounts } from './accounts.ts';
import type { SignInWithPassword } from './password-sign-in.ts';
import { type Principal, toActor } from './principals.ts';
import type { SessionCookie } from './session-cookie.ts';
import type { Sessions } from './sessions.ts';

/**
 * Returns the principal of a key or ticket.
 * @throws Failure UNAUTHENTICATED, RATE_LIMITED
 */
export type AuthenticateSignIn = (
  credentials: { authorization: string } | { ticket: string },
  sourceAddress: string | null,
) => Promise<{ viewer: Principal; requester: Requester }>;

const maxBodyBytes = 4_096;
const secret = z.string().min(1).max(200);
const bodySchema = z.union([
  z.strictObject({ key: secret }),
  z.strictObject({ ticket: secret }),
  z.strictObject({ name: secret, password: secret, code: z.string().max(200).optional() }),
]);

export const createSessionEndpoint = ({
  sessions,
  cookie,
  authenticate,
  assertSameOrigin,
  getSourceAddress,
  providerName,
  signInWithPassword,
  accounts,
  log,
}: {
  sessions: Sessions;
  cookie: SessionCookie;
  authenticate: AuthenticateSignIn;
  /** Throws unless the request comes from the console's own page. */
  assertSameOrigin: (request: IncomingMessage, message: string) => void;
  getSourceAddress: (request: IncomingMessage) => string | null;
  /** The name of the OpenID provider, or null if there is none. */
  providerName: string | null;
  signInWithPassword: SignInWithPassword;
  accounts: Accounts;
  log: Log;
}): Endpoint => {
  const signInWithToken = async (data: { key: string } | { ticket: string }, source: string | null) => {
    const { viewer, requester } = await authenticate(
      'key' in data ? { authorization: data.key } : data,
      source,
    );
    if (requester.actor.client !== undefined) throw refuseToken('sign in to the console');
    return sessions.signIn(viewer, requester, 'key' in data ? 'KEY' : 'TICKET');
  };

  const signIn = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const parsed = bodySchema.safeParse(await readJsonBody(request, maxBodyBytes));
    if (!parsed.success)
      throw new Failure(
        'BAD_USER_INPUT',
        'the body must have a key, a ticket, or a name and a password',
        'send {"key": "skep_key_…"}, {"ticket": "skep_ticket_…"} or {"name": "…", "password": "…"}',
      );
    const { data } = parsed;
    const { session, secret: sessionSecret } = await ('password' in data
      ? signInWithPassword(data, getSourceAddress(request))
      : signInWithToken(data, getSourceAddress(request)));
    const { createdAt, expiresAt } = session;
    const seconds = Math.floor((expiresAt.getTime() - createdAt.getTime()) / 1_000);
    response
      .writeHead(200, {
        'content-type': 'application/json',
        'set-cookie': cookie.set(sessionSecret, seconds),
      })
      .end(JSON.stringify({ expiresAt }));
  };

  const signOut = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const presented = cookie.read(request.headers.cookie);
    const found = presented === null ? null : sessions.authenticate(presented);
    if (found) {
      await sessions.signOut(found.session, {
        actor: toActor(found.holder),
        requestId: uuidv7(),
        sourceAddress: getSourceAddress(request),
      });
    }
    response.writeHead(204, { 'set-cookie': cookie.clear() }).end();
  };

  const methods = ['GET', 'POST', 'DELETE'];
  return createEndpoint({ description: 'a sign-in or sign-out', methods, log }, async (request, response) => {
    // Check this first, because another site must not be able to sign its visitor in or out.
    assertSameOrigin(request, 'signing in and out is only possible from the console’s own page');
    if (request.method === 'POST') return signIn(request, response);
    if (request.method === 'DELETE') return signOut(request, response);
    const oidc = providerName === null ? null : { name: providerName, start: '/session/oidc' };
    response
      .writeHead(200, { 'content-type': 'application/json' })
      .end(JSON.stringify({ oidc, passwords: accounts.list().length > 0 }));
  });
};
