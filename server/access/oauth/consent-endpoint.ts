// The endpoint behind the consent page. GET describes the authorization request in its query, and POST answers it.
import type { IncomingMessage } from 'node:http';
import * as z from 'zod';
import { type ConsentPrompt, type ConsentResult, pastedCodeRedirectUri } from '../../../shared/oauth.ts';
import { createEndpoint, type Endpoint } from '../../platform/endpoint.ts';
import { Failure } from '../../platform/failure.ts';
import type { Log } from '../../platform/log.ts';
import { readJsonBody } from '../../platform/read-json.ts';
import type { Principal } from '../principals.ts';
import { createRateLimiter } from '../rate-limits.ts';
import { type SecondFactors, secondFactorRequired } from '../second-factors.ts';
import type { SessionCookie } from '../session-cookie.ts';
import { type Session, type Sessions, signInsPerMinute } from '../sessions.ts';
import { parseAuthorizationRequest, toRedirectUrl } from './authorization-request.ts';
import type { AuthorizationCodes } from './codes.ts';

const maxBodyBytes = 256;
const bodySchema = z.strictObject({ approve: z.boolean() });

export const createConsentEndpoint = ({
  sessions,
  secondFactors,
  codes,
  cookie,
  redirectUrls,
  assertSameOrigin,
  getIssuer,
  log,
}: {
  sessions: Sessions;
  secondFactors: SecondFactors;
  codes: AuthorizationCodes;
  cookie: SessionCookie;
  redirectUrls: readonly string[];
  assertSameOrigin: (request: IncomingMessage, message: string) => void;
  getIssuer: (request: IncomingMessage) => string;
  log: Log;
}): Endpoint => {
  // Without a limit, one person could evict the codes of all others.
  const limitConfirmations = createRateLimiter({
    max: signInsPerMinute,
    seconds: 60,
    message: 'too many confirmations by this person',
  });

  /**
   * A key names no person, and anyone who gets hold of a sign-in link can use it.
   * @throws Failure SECOND_FACTOR_REQUIRED
   */
  const findPerson = (request: IncomingMessage): { session: Session; holder: Principal } | null => {
    const found = sessions.authenticate(cookie.read(request.headers.cookie) ?? '');
    if (found?.session.method !== 'PASSWORD' && found?.session.method !== 'OIDC') return null;
    if (secondFactors.isMissingFor(found.holder)) throw secondFactorRequired(getIssuer(request));
    return found;
  };

  const respond = async (request: IncomingMessage): Promise<ConsentPrompt | ConsentResult> => {
    // The console's pages cannot be framed, so its origin also proves that the person sees the page.
    assertSameOrigin(request, 'a client can only be confirmed on Skep’s own page');
    const { searchParams } = new URL(request.url ?? '/', 'http://localhost');
    const authorization = parseAuthorizationRequest(searchParams, redirectUrls);
    const redirect = (result: Readonly<Record<string, string>>): ConsentResult => ({
      redirectUrl: toRedirectUrl(authorization, getIssuer(request), result),
    });
    if (authorization.error) return redirect(authorization.error);
    const showsCode = authorization.redirectUri === pastedCodeRedirectUri;
    if (request.method === 'GET') {
      const holder = findPerson(request)?.holder;
      const person = holder && { name: holder.name, expiresAt: sessions.getExpiry(holder).toISOString() };
      return { client: authorization.client, showsCode, person: person ?? null };
    }
    const body = bodySchema.safeParse(await readJsonBody(request, maxBodyBytes));
    if (!body.success) throw new Failure('BAD_USER_INPUT', 'the body is invalid', 'send {"approve": true}');
    if (!body.data.approve) return showsCode ? { code: null } : redirect({ error: 'access_denied' });
    const person = findPerson(request);
    if (!person)
      throw new Failure(
        'UNAUTHENTICATED',
        'only a person who signed in with a password or OpenID can confirm a client',
        'sign in again',
      );
    await limitConfirmations(person.holder.id);
    const code = codes.issue(authorization, person.session);
    return showsCode ? { code } : redirect({ code });
  };

  const methods = ['GET', 'POST'];
  return createEndpoint({ description: 'a confirmation', methods, log }, async (request, response) => {
    const body = await respond(request);
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
};
