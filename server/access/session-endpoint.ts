// GET, POST and DELETE /session: how to sign in to the console, in and out. Beside GraphQL, because a cookie is a matter of
// HTTP.
import type { IncomingMessage, ServerResponse } from 'node:http';
import * as z from 'zod';
import type { Requester } from '../audit/actor.ts';
import { createEndpoint, type Endpoint } from '../platform/endpoint.ts';
import { Failure } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import type { Log } from '../platform/log.ts';
import { readJsonBody } from '../platform/read-json.ts';
import type { Accounts } from './accounts.ts';
import { actorOf, type Holder } from './holders.ts';
import type { EnterByPassword } from './password-sign-in.ts';
import type { SessionCookie } from './session-cookie.ts';
import type { Sessions } from './sessions.ts';

/** Whose key or ticket it is. @throws Failure UNAUTHENTICATED, RATE_LIMITED */
export type AuthenticateSignIn = (
  given: { authorization: string } | { ticket: string },
  sourceAddress: string | null,
) => Promise<{ viewer: Holder; requester: Requester }>;

const maxBodyBytes = 4_096;
const secret = z.string().min(1).max(200);
const input = z.union([
  z.strictObject({ key: secret }),
  z.strictObject({ ticket: secret }),
  z.strictObject({ name: secret, password: secret }),
]);

export const createSessionEndpoint = ({
  sessions,
  cookie,
  authenticate,
  isOwn,
  sourceOf,
  providerName,
  enterByPassword,
  accounts,
  log,
}: {
  sessions: Sessions;
  cookie: SessionCookie;
  authenticate: AuthenticateSignIn;
  /** Whether the console's own page asks. */
  isOwn: (request: IncomingMessage) => boolean;
  sourceOf: (request: IncomingMessage) => string | null;
  /** Where persons sign in; null: nowhere. */
  providerName: string | null;
  enterByPassword: EnterByPassword;
  accounts: Accounts;
  log: Log;
}): Endpoint => {
  const enterAs = async (data: { key: string } | { ticket: string }, source: string | null) => {
    const { viewer, requester } = await authenticate(
      'key' in data ? { authorization: data.key } : data,
      source,
    );
    return sessions.signIn(viewer, requester, 'key' in data ? 'KEY' : 'TICKET');
  };

  const signIn = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const given = input.safeParse(await readJsonBody(request, maxBodyBytes));
    if (!given.success)
      throw new Failure(
        'BAD_USER_INPUT',
        'the body must have a key, a ticket, or a name and a password',
        'send {"key": "skep_key_…"}, {"ticket": "skep_ticket_…"} or {"name": "…", "password": "…"}',
      );
    const { data } = given;
    const { session, secret: made } = await ('password' in data
      ? enterByPassword(data, sourceOf(request))
      : enterAs(data, sourceOf(request)));
    const { createdAt, expiresAt } = session;
    const seconds = Math.floor((expiresAt.getTime() - createdAt.getTime()) / 1_000);
    response
      .writeHead(200, { 'content-type': 'application/json', 'set-cookie': cookie.set(made, seconds) })
      .end(JSON.stringify({ expiresAt }));
  };

  const signOut = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const presented = cookie.in(request.headers.cookie);
    const found = presented === null ? null : sessions.authenticate(presented);
    if (found) {
      await sessions.signOut(found.session, {
        actor: actorOf(found.holder),
        requestId: uuidv7(),
        sourceAddress: sourceOf(request),
      });
    }
    response.writeHead(204, { 'set-cookie': cookie.clear() }).end();
  };

  const methods = ['GET', 'POST', 'DELETE'];
  return createEndpoint({ description: 'a sign-in or sign-out', methods, log }, async (request, response) => {
    // Before anything else: another page must not sign its reader in as somebody, nor out.
    if (!isOwn(request))
      throw new Failure(
        'FORBIDDEN',
        'signing in and out is only possible from the console’s own page',
        'open the console at its own address; if a proxy changes it, set SKEP_CONSOLE_URL',
      );
    if (request.method === 'POST') return signIn(request, response);
    if (request.method === 'DELETE') return signOut(request, response);
    const oidc = providerName === null ? null : { name: providerName, start: '/session/oidc' };
    response
      .writeHead(200, { 'content-type': 'application/json' })
      .end(JSON.stringify({ oidc, passwords: accounts.list().length > 0 }));
  });
};
