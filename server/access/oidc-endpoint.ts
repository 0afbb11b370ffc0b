// GET /session/oidc sends the user to the provider. GET /session/callback returns them with a session, or
// with an error that the sign-in page shows. GET /session/oidc/end signs the user out at the provider too.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '../../shared/clock.ts';
import type { Requester } from '../audit/actor.ts';
import { anonymousActor, type Denials } from '../audit/denials.ts';
import { createEndpoint, type Endpoint } from '../platform/endpoint.ts';
import { Failure, toFailureInfo } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import type { Log } from '../platform/log.ts';
import type { Accounts } from './accounts.ts';
import { haveSameGrants, toSignInRecord } from './grants.ts';
import { type GroupRule, resolveGroupGrants } from './oidc-groups.ts';
import type { OidcChecks, OidcIdentity, OidcProvider } from './oidc-provider.ts';
import { createOneTimeSecrets } from './one-time-secrets.ts';
import { toActor } from './principals.ts';
import { createRateLimiter, toSourceKey } from './rate-limits.ts';
import type { SessionCookie } from './session-cookie.ts';
import type { Sessions } from './sessions.ts';
import { deriveUserId, type User, type Users } from './users.ts';

/** The time that a user has to enter a password and a second factor at the provider. */
const signInSeconds = 600;
/** A sign-in that has not returned from the provider yet. `returnTo` is the console path to continue at. */
type PendingSignIn = { checks: OidcChecks; redirectUri: string; returnTo: string };

/** As many as Microsoft Entra ID puts into a token. */
const maxLoggedGroups = 200;

/** The limit per source address. */
export const signInStartsPerMinute = 60;

/** Returns a console path that is safe to redirect to, and never one that leads to another site. */
export const sanitizeReturnPath = (requested: string | null): string => {
  const baseUrl = 'http://console.invalid';
  const url = requested?.startsWith('/') ? URL.parse(requested, baseUrl) : null;
  // Check the normalized path, as the browser will read it: /.//host becomes //host.
  const isConsolePath =
    url?.origin === baseUrl && !/^\/([/\\]|(session|graphql|audit\/export|agent)(\/|$))/.test(url.pathname);
  return isConsolePath && url ? `${url.pathname}${url.search}` : '/';
};

type Deps = {
  provider: OidcProvider;
  rules: readonly GroupRule[];
  combinesGroups: boolean;
  clusterIds: (idOrName: string) => readonly string[];
  accounts: Accounts;
  users: Users;
  sessions: Sessions;
  denials: Denials;
  getSourceAddress: (request: IncomingMessage) => string | null;
  /** How long a session lasts. */
  hours: number;
  clock: Clock;
};

/**
 * Creates a session for a user who has returned from the provider.
 * @throws Failure NO_GROUP_FITS, AUDIT_UNAVAILABLE, RATE_LIMITED
 */
const createSignIn = (
  { rules, combinesGroups, clusterIds, accounts, users, sessions, denials, hours, clock }: Deps,
  log: Log,
) => {
  const toRequester = (user: User, sourceAddress: string | null): Requester => ({
    actor: toActor(user),
    requestId: uuidv7(),
    sourceAddress,
  });
  return async (
    { issuer, subject, name: claimedName, groups, groupsClaim, noGroupsReason, claimNames }: OidcIdentity,
    sourceAddress: string | null,
  ) => {
    const id = deriveUserId(issuer, subject);
    // Histories show only the name, and no account's name can have this form.
    const name = accounts.find(claimedName) ? `${claimedName} (OpenID)` : claimedName;
    const grants = resolveGroupGrants(rules, groups, clusterIds, combinesGroups);
    const openSessions = sessions.list().filter(({ holderId }) => holderId === id);
    if (!grants) {
      log.warn(
        {
          user: name,
          claim: groupsClaim,
          groups: groups.slice(0, maxLoggedGroups),
          receivedClaims: claimNames,
        },
        `sign-in refused: ${noGroupsReason ?? 'no group of this user has an entry in SKEP_OIDC_GROUPS. Write the group there as it is shown here'}`,
      );
      // The user's existing permissions came from groups that no longer apply.
      if (users.isValid(id)) await users.end(id);
      const actor = { kind: 'PERSON', id, name } as const;
      for (const session of openSessions)
        await sessions.signOut(session, { actor, requestId: uuidv7(), sourceAddress });
      const failure = new Failure(
        'NO_GROUP_FITS',
        'none of your groups has rights here',
        'ask your administrator, then sign in again',
      );
      await denials.denied({ action: 'signIn', actor, failure, requestId: uuidv7(), sourceAddress });
      throw failure;
    }
    const expiresAt = new Date(clock.now().getTime() + hours * 3_600_000);
    const user: User = { kind: 'PERSON', id, issuer, subject, name, grants, expiresAt, endedAt: null };
    const requester = toRequester(user, sourceAddress);
    const before = users.find(id);
    // Open sessions were created with the old permissions, and still receive data based on them.
    if (before && !haveSameGrants(before.grants, grants))
      for (const session of openSessions) await sessions.signOut(session, requester);
    return sessions.signIn(user, requester, 'OIDC', {
      input: { issuer, subject, ...toSignInRecord(grants) },
      write: (tx) => users.write(tx, user),
    });
  };
};

export type OidcEndpoint = Record<'start' | 'callback' | 'end', Endpoint>;

/** @param consoleUrl the server's URL as browsers see it, without a trailing slash. */
export const createOidcEndpoint = ({
  cookie,
  signOutCookie,
  sessionCookie,
  consoleUrl,
  log,
  ...deps
}: Deps & {
  cookie: SessionCookie;
  signOutCookie: SessionCookie;
  sessionCookie: SessionCookie;
  consoleUrl: () => string;
  log: Log;
}): OidcEndpoint => {
  const { provider, denials, getSourceAddress, clock } = deps;
  const pendingSignIns = createOneTimeSecrets<PendingSignIn>(signInSeconds);
  /** Needed to sign out at the provider, which asks for confirmation if the ID token is missing. */
  const idTokens = createOneTimeSecrets<{ idToken: string }>();
  const signIn = createSignIn(deps, log);
  const limitSignIns = createRateLimiter({
    max: signInStartsPerMinute,
    seconds: 60,
    message: 'too many sign-ins from this address',
  });

  const start = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { searchParams } = new URL(request.url ?? '/', 'http://localhost');
    // The provider returns to the console's address, so the cookie must be set there. A proxy may change the Host
    // header, so the browser is redirected only once.
    if (request.headers.host !== new URL(consoleUrl()).host && !searchParams.has('redirected')) {
      searchParams.set('redirected', 'yes');
      response.writeHead(303, { location: `${consoleUrl()}/session/oidc?${searchParams}` }).end();
      return;
    }
    await limitSignIns(toSourceKey(getSourceAddress(request)));
    const requested = searchParams.get('return');
    const redirectUri = `${consoleUrl()}/session/callback`;
    const { url, checks } = await provider.startSignIn(redirectUri);
    const secret = pendingSignIns.store({ checks, redirectUri, returnTo: sanitizeReturnPath(requested) });
    response.writeHead(303, { location: url, 'set-cookie': cookie.set(secret, signInSeconds) }).end();
  };

  const callback = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { search, searchParams } = new URL(request.url ?? '/', 'http://localhost');
    const pending = pendingSignIns.take(
      cookie.read(request.headers.cookie),
      // Another page can send the browser here with its own state, which must not cancel the pending sign-in.
      ({ checks }) => checks.state === searchParams.get('state'),
    );
    if (!pending)
      throw new Failure(
        'SIGN_IN_EXPIRED',
        'this sign-in took too long or began in another browser',
        'sign in again within ten minutes, in one window',
      );
    const { identity, idToken } = await provider.finishSignIn(
      new URL(`${pending.redirectUri}${search}`),
      pending.checks,
    );
    const { session, secret } = await signIn(identity, getSourceAddress(request));
    const seconds = Math.floor((session.expiresAt.getTime() - clock.now().getTime()) / 1_000);
    response
      .writeHead(303, {
        location: pending.returnTo,
        'set-cookie': [
          sessionCookie.set(secret, seconds),
          cookie.clear(),
          signOutCookie.set(idTokens.store({ idToken }), seconds),
        ],
      })
      .end();
  };

  const end = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const stored = idTokens.take(signOutCookie.read(request.headers.cookie));
    const location = (await provider.getSignOutUrl(`${consoleUrl()}/`, stored?.idToken ?? null)) ?? '/';
    response.writeHead(303, { location, 'set-cookie': signOutCookie.clear() }).end();
  };

  /**
   * Only the code is passed, and the page has a message for each. Free text in a URL could be written by
   * anyone.
   */
  const redirectWithError = (request: IncomingMessage, response: ServerResponse, error: unknown): void => {
    if (error instanceof Failure && error.code === 'SIGN_IN_INVALID')
      denials.note({
        action: 'signIn',
        actor: anonymousActor,
        failure: error,
        requestId: uuidv7(),
        sourceAddress: getSourceAddress(request),
      });
    response.writeHead(303, { location: `/#sign-in=${toFailureInfo(error).code}` }).end();
  };

  const toEndpoint = (handler: typeof start): Endpoint =>
    createEndpoint({ description: 'a sign-in', sendError: redirectWithError, log }, handler);
  return { start: toEndpoint(start), callback: toEndpoint(callback), end: toEndpoint(end) };
};
