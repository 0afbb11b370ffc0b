// Who sends a request: the same rules for HTTP, SSE and WebSockets.
import type { IncomingMessage } from 'node:http';
import { createRateLimiter, type FailedAttemptLimiter } from '../access/attempts.ts';
import { type Principal, toActor } from '../access/holders.ts';
import type { Permission } from '../access/permissions.ts';
import type { SessionCookie } from '../access/session-cookie.ts';
import type { Actor } from '../audit/actor.ts';
import { anonymousActor } from '../audit/denials.ts';
import { onAccessEnd } from '../graphql/access-end.ts';
import type { Asker, Deps } from '../graphql/context.ts';
import { Failure } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import type { Origins } from './origins.ts';

export type Credentials =
  | { authorization: unknown }
  /** Browsers send a cookie for any page; `isOwn`: the console's own page sent it. */
  | { session: string; isOwn: boolean }
  /** Can be used once. */
  | { ticket: string };

/** The key of a request, or its session cookie if it has no key. */
export type CredentialsOf = (request: IncomingMessage) => Credentials;

export const createCredentialsOf =
  (cookie: SessionCookie, { isOwn }: Pick<Origins, 'isOwn'>): CredentialsOf =>
  (request) => {
    const { authorization, cookie: cookies } = request.headers;
    const session = authorization === undefined ? cookie.read(cookies) : null;
    return session === null ? { authorization } : { session, isOwn: isOwn(request) };
  };

/** @throws Failure UNAUTHENTICATED, RATE_LIMITED, FORBIDDEN */
export type Authenticate = (credentials: Credentials, sourceAddress: string | null) => Promise<Asker>;

/**
 * A valid key is always accepted: nobody can lock it out with wrong ones.
 * @param attempts wrong keys and tickets by source.
 * @param wrongPerMinute wrong secrets for one key id, from all sources together.
 */
export const createAuthenticate = (
  {
    apiKeys,
    principals,
    sessions,
    tickets,
    denials,
  }: Pick<Deps, 'apiKeys' | 'principals' | 'sessions' | 'tickets' | 'denials'>,
  { attempts, wrongPerMinute }: { attempts: FailedAttemptLimiter; wrongPerMinute: number },
): Authenticate => {
  const takeOfKey = createRateLimiter({
    max: wrongPerMinute,
    seconds: 60,
    message: 'too many failed attempts for this key id',
  });
  const recordDenial = (actor: Actor, sourceAddress: string | null, error: unknown): void => {
    if (error instanceof Failure)
      denials.note({ action: 'authenticate', actor, failure: error, sourceAddress });
  };
  /** @param key the existing key whose id was sent. Unknown ids are not counted: anyone can make up more of them. */
  const refuse = async (
    refusal: Failure,
    sourceAddress: string | null,
    key: Principal | null = null,
  ): Promise<never> => {
    try {
      await attempts.recordFailure(sourceAddress);
      if (key) await takeOfKey(key.id);
      throw refusal;
    } catch (error) {
      const actor = key
        ? { ...anonymousActor, id: key.id, name: `wrong secret for key ${key.name}` }
        : anonymousActor;
      recordDenial(actor, sourceAddress, error);
      throw error;
    }
  };

  return async (credentials, sourceAddress) => {
    const asker = (viewer: Principal, session: string | null = null): Asker => ({
      viewer,
      session,
      requester: { actor: toActor(viewer), requestId: uuidv7(), sourceAddress },
    });

    if ('authorization' in credentials) {
      const { authorization } = credentials;
      const key = typeof authorization === 'string' ? authorization.replace(/^Bearer\s+/i, '').trim() : '';
      const viewer = key && apiKeys.authenticate(key);
      if (viewer) return asker(viewer);
      const refusal = new Failure(
        'UNAUTHENTICATED',
        'the API key is missing or not valid',
        'send it as Authorization: Bearer skep_key_…',
      );
      // Health checks and browsers have no key. That is not worth a record.
      if (!key) throw refusal;
      const id = /^skep_key_([a-z0-9]{8})_/.exec(key)?.[1];
      return refuse(refusal, sourceAddress, id === undefined ? null : apiKeys.find(id));
    }

    if ('ticket' in credentials) {
      const ticket = tickets.take(credentials.ticket);
      const viewer = ticket && principals.use(ticket.holderId);
      if (viewer) return asker(viewer);
      const refusal = new Failure(
        'UNAUTHENTICATED',
        'the link is unknown, used or expired',
        'create a new one with createSignInLink',
      );
      return refuse(refusal, sourceAddress);
    }

    const found = sessions.authenticate(credentials.session);
    if (!credentials.isOwn) {
      const refusal = new Failure(
        'FORBIDDEN',
        'only the console can use a session',
        'send an API key as Authorization: Bearer skep_key_…',
      );
      if (found) recordDenial(toActor(found.holder), sourceAddress, refusal);
      throw refusal;
    }
    // Not an attempt to guess: a browser goes on sending its old cookie.
    if (!found) throw new Failure('UNAUTHENTICATED', 'the session has ended', 'sign in again');
    return asker(found.holder, found.session.id);
  };
};

/** Who sends a request to an endpoint outside GraphQL, after a check of one permission. */
export const createAdmitRequest =
  (
    deps: Pick<Deps, 'apiKeys' | 'principals' | 'sessions' | 'denials' | 'sourceOf'>,
    credentialsOf: CredentialsOf,
    authenticate: Authenticate,
  ) =>
  /** @param action name in the record of a denial. */
  (permission: Permission, action: string) =>
  /** @throws Failure UNAUTHENTICATED, FORBIDDEN, RATE_LIMITED */
  async (request: IncomingMessage) => {
    const asker = await authenticate(credentialsOf(request), deps.sourceOf(request));
    const { requester } = asker;
    if (!deps.principals.authorize(requester.actor, permission)) {
      const message = `${action} requires the permission ${permission}`;
      const failure = new Failure('FORBIDDEN', message, 'ask an admin');
      await deps.denials.denied({ ...requester, action, failure });
      throw failure;
    }
    return {
      requester,
      scope: deps.principals.getClusterScope(requester.actor),
      onEnd: (listener: () => void) => onAccessEnd(deps, asker, listener),
    };
  };
