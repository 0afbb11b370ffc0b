// Authenticates the sender of a request, with the same rules for HTTP, SSE and WebSockets.
import type { IncomingMessage } from 'node:http';
import { formatTime } from '../../shared/format-time.ts';
import { tokenPrefix } from '../../shared/oauth.ts';
import { narrowGrants } from '../access/oauth/token-limits.ts';
import type { Permission } from '../access/permissions.ts';
import { type Principal, toActor } from '../access/principals.ts';
import { createRateLimiter, type FailedAttemptLimiter } from '../access/rate-limits.ts';
import { secondFactorRequired } from '../access/second-factors.ts';
import type { SessionCookie } from '../access/session-cookie.ts';
import { toSessionActor } from '../access/sessions.ts';
import type { Actor } from '../audit/actor.ts';
import { anonymousActor } from '../audit/denials.ts';
import { onAccessEnd } from '../graphql/access-end.ts';
import type { Caller, Deps } from '../graphql/context.ts';
import { needsPermission } from '../operations/needs-permission.ts';
import { Failure } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import type { OriginPolicy } from './origins.ts';

export type Credentials =
  | { authorization: unknown }
  /** Browsers send the cookie on behalf of any page. `isSameOrigin` is true if that page is the console. */
  | { session: string; isSameOrigin: boolean }
  /** A ticket can be used only once. */
  | { ticket: string };

/** Reads the API key or token of a request, or its session cookie if it has neither. */
export type ReadCredentials = (request: IncomingMessage) => Credentials;

/**
 * A proxy with its own sign-in adds its header to every request: another scheme such as Basic, or a JWT, whose dots no
 * key has. Any other value counts as a key, so that a mistyped one never falls back to the cookie.
 */
const proxyAuthorizationPattern = /^(?!Bearer\s)\S+\s+\S|^Bearer\s+(?!skep_)\S+\./i;

export const createCredentialsReader =
  (cookie: SessionCookie, { isSameOrigin }: Pick<OriginPolicy, 'isSameOrigin'>): ReadCredentials =>
  (request) => {
    const { authorization: header, cookie: cookies } = request.headers;
    const authorization = proxyAuthorizationPattern.test(header ?? '') ? undefined : header;
    const session = authorization === undefined ? cookie.read(cookies) : null;
    return session === null ? { authorization } : { session, isSameOrigin: isSameOrigin(request) };
  };

const sessionEnded = (): Failure => new Failure('UNAUTHENTICATED', 'the session has ended', 'sign in again');

/** @throws Failure UNAUTHENTICATED, RATE_LIMITED, FORBIDDEN */
export type Authenticate = (credentials: Credentials, sourceAddress: string | null) => Promise<Caller>;

/**
 * A valid key is always accepted, so an attacker cannot lock it out by sending wrong ones.
 * @param attempts limits wrong keys and tickets per source address.
 * @param maxFailuresPerMinute limits wrong secrets per key id, across all source addresses.
 */
export const createAuthenticate = (
  {
    apiKeys,
    principals,
    sessions,
    tickets,
    denials,
  }: Pick<Deps, 'apiKeys' | 'principals' | 'sessions' | 'tickets' | 'denials'>,
  { attempts, maxFailuresPerMinute }: { attempts: FailedAttemptLimiter; maxFailuresPerMinute: number },
): Authenticate => {
  const limitFailuresByKey = createRateLimiter({
    max: maxFailuresPerMinute,
    seconds: 60,
    message: 'too many failed attempts for this key id',
  });
  const recordDenial = (actor: Actor, sourceAddress: string | null, error: unknown): void => {
    if (error instanceof Failure)
      denials.note({ action: 'authenticate', actor, failure: error, sourceAddress });
  };
  /**
   * @param key the existing key whose id was sent. Unknown ids are not counted, because anyone can invent
   * more of them.
   */
  const rejectAttempt = async (
    failure: Failure,
    sourceAddress: string | null,
    key: Principal | null = null,
    isRevoked = false,
  ): Promise<never> => {
    try {
      await attempts.recordFailure(sourceAddress);
      if (key) await limitFailuresByKey(key.id);
      throw failure;
    } catch (error) {
      const actor = key
        ? {
            ...anonymousActor,
            id: key.id,
            name: `${isRevoked ? 'revoked' : 'wrong secret for'} key ${key.name}`,
          }
        : anonymousActor;
      recordDenial(actor, sourceAddress, error);
      throw error;
    }
  };

  return async (credentials, sourceAddress) => {
    const toCaller = (viewer: Principal, session: string | null = null): Caller => ({
      viewer,
      session,
      requester: { actor: toActor(viewer), requestId: uuidv7(), sourceAddress },
    });

    if ('authorization' in credentials) {
      const { authorization } = credentials;
      const key = typeof authorization === 'string' ? authorization.replace(/^Bearer\s+/i, '').trim() : '';
      if (key.startsWith(tokenPrefix)) {
        const token = sessions.authenticate(key, 'bearer');
        // Like an old cookie, an expired token is no guess, so it does not count as a failed attempt.
        if (!token) throw sessionEnded();
        const { session, holder } = token;
        return {
          viewer: { ...holder, grants: narrowGrants(holder.grants, session) },
          session: session.id,
          requester: { actor: toSessionActor(session, holder), requestId: uuidv7(), sourceAddress },
        };
      }
      const viewer = key && apiKeys.authenticate(key);
      if (viewer) return toCaller(viewer);
      const failure = new Failure(
        'UNAUTHENTICATED',
        'the API key is missing or not valid',
        'send it as Authorization: Bearer skep_key_…',
      );
      // Health checks and browsers send no key, which is not worth an audit record.
      if (!key) throw failure;
      const claimedKey = apiKeys.find(/^skep_key_([a-z0-9]{8})_/.exec(key)?.[1] ?? '');
      const expiredAt = apiKeys.findExpiry(key);
      if (!claimedKey || !expiredAt)
        return rejectAttempt(failure, sourceAddress, claimedKey, apiKeys.isRevoked(key));
      // This is no guess, so it is not rate-limited: a pipeline that retries keeps getting the reason.
      const expired = new Failure(
        'UNAUTHENTICATED',
        `the API key ${claimedKey.name} expired on ${formatTime(expiredAt)}`,
        'ask an admin for a new one, or sign in on the server: skep-server sign-in-link',
      );
      recordDenial(
        { ...anonymousActor, id: claimedKey.id, name: `expired key ${claimedKey.name}` },
        sourceAddress,
        expired,
      );
      throw expired;
    }

    if ('ticket' in credentials) {
      const ticket = tickets.take(credentials.ticket);
      const viewer = ticket && principals.use(ticket.holderId);
      if (viewer) return toCaller(viewer);
      const failure = new Failure(
        'UNAUTHENTICATED',
        'the link is unknown, used or expired',
        'create a new one on the server: skep-server sign-in-link',
      );
      return rejectAttempt(failure, sourceAddress);
    }

    const activeSession = sessions.authenticate(credentials.session);
    if (!credentials.isSameOrigin) {
      const failure = new Failure(
        'FORBIDDEN',
        'only the console can use a session',
        'send an API key as Authorization: Bearer skep_key_…',
      );
      if (activeSession) recordDenial(toActor(activeSession.holder), sourceAddress, failure);
      throw failure;
    }
    // This does not count as a failed attempt, because a browser keeps sending its old cookie.
    if (!activeSession) throw sessionEnded();
    return toCaller(activeSession.holder, activeSession.session.id);
  };
};

/** Authenticates a request to an endpoint outside GraphQL, and checks one permission. */
export const createEndpointGuard =
  (
    deps: Pick<
      Deps,
      'apiKeys' | 'principals' | 'sessions' | 'denials' | 'getSourceAddress' | 'secondFactors' | 'consoleUrl'
    >,
    readCredentials: ReadCredentials,
    authenticate: Authenticate,
  ) =>
  /** @param action the name that appears in the audit record of a denial. */
  (permission: Permission, action: string) =>
  /** @throws Failure UNAUTHENTICATED, FORBIDDEN, SECOND_FACTOR_REQUIRED, RATE_LIMITED */
  async (request: IncomingMessage) => {
    const caller = await authenticate(readCredentials(request), deps.getSourceAddress(request));
    const { requester, viewer } = caller;
    if (deps.secondFactors.isMissingFor(viewer)) throw secondFactorRequired(deps.consoleUrl());
    if (!deps.principals.authorize(requester.actor, permission, 'anywhere')) {
      const failure = needsPermission(deps, requester.actor, 'anywhere', action, permission);
      await deps.denials.denied({ ...requester, action, failure });
      throw failure;
    }
    return {
      requester,
      scope: deps.principals.getClusterScope(requester.actor, permission, false),
      onEnd: (listener: () => void) => onAccessEnd(deps, caller, listener),
    };
  };
