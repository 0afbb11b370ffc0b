// Sessions, which act as the key or user that signed in: a browser's cookie, or an OAuth client's token. They are
// stored hashed, so they survive a restart, and open ones are cached, so a request needs no query. `holderId` is
// the id of the principal.

import { hash, randomBytes } from 'node:crypto';
import type { Session as Row } from '../../prisma/generated/client.ts';
import { tokenPrefix } from '../../shared/oauth.ts';
import type { Actor, Requester } from '../audit/actor.ts';
import type { AuditDeps } from '../audit/deps.ts';
import type { Transaction } from '../platform/database/database.ts';
import { auditUnavailable, type Failure } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import { createExpiryNotifier, type EndListener } from './expiry-notifier.ts';
import { type Principal, type PrincipalStore, toActor } from './principals.ts';
import { createRateLimiter } from './rate-limits.ts';

export type Session = Omit<Row, 'hash' | 'endedAt'>;
export type SignInMethod = 'KEY' | 'TICKET' | 'OIDC' | 'PASSWORD' | 'OAUTH';

/** Extra data for a sign-in that also stores the user. */
export type SignInExtras = {
  /** Additional fields for the audit record. */
  input: Readonly<Record<string, unknown>>;
  /**
   * Runs in the same transaction.
   * @returns a function that updates the cache after the commit.
   */
  write(tx: Transaction): Promise<() => void>;
};

export type Sessions = Awaited<ReturnType<typeof createSessions>>;

/** The limit of open sessions per key or user. Beyond it, the oldest is signed out. */
export const maxSessions = 50;
/** The limit per key or user. */
export const signInsPerMinute = 60;

const digest = (text: string): string => hash('sha256', text);

export const toSessionActor = ({ client }: Session, holder: Principal): Actor => ({
  ...toActor(holder),
  ...(client !== null && { client }),
});

/**
 * @param wasRestored discards all stored sessions, because some may have ended after the backup was taken.
 */
export const createSessions = async ({
  db,
  events,
  audit,
  principals,
  clock,
  hours,
  wasRestored,
  log,
}: AuditDeps & {
  principals: PrincipalStore;
  /** The lifetime of a session, whether or not it is used. */
  hours: number;
  wasRestored: boolean;
}) => {
  const isOpen = ({ holderId, expiresAt }: Session): boolean =>
    expiresAt > clock.now() && principals.isValid(holderId);
  const rows = await db.read.session.findMany({ orderBy: { createdAt: 'asc' } });
  const staleIds = rows
    .filter((row) => wasRestored || row.endedAt !== null || !isOpen(row))
    .map(({ id }) => id);
  if (staleIds.length > 0)
    await events.transact(
      async (tx) => void (await tx.session.deleteMany({ where: { id: { in: staleIds } } })),
    );

  const byHash = new Map<string, Session>();
  const byId = new Map<string, { session: Session; key: string }>();
  const cache = (key: string, session: Session): void => {
    byHash.set(key, session);
    byId.set(session.id, { session, key });
  };
  const evict = (id: string): void => {
    byHash.delete(byId.get(id)?.key ?? '');
    byId.delete(id);
  };
  for (const { hash: key, endedAt: _, ...session } of rows)
    if (!staleIds.includes(session.id)) cache(key, session);

  const expiryNotifier = createExpiryNotifier(clock, (id) => byId.get(id)?.session.expiresAt);
  const limitSignIns = createRateLimiter({
    max: signInsPerMinute,
    seconds: 60,
    message: 'too many sign-ins with this key or person',
  });
  const toTargets = (
    { id }: Session,
    { kind, id: holderId, name }: Pick<Principal, 'kind' | 'id' | 'name'>,
  ) => [
    { kind, id: holderId, name },
    { kind: 'SESSION', id, name: id },
  ];
  const unavailable = (subject: string, error: unknown): Failure => {
    log.error({ err: error }, `a ${subject} could not be recorded`);
    return auditUnavailable(`the ${subject}, so it did not happen`);
  };

  const signOut = async (session: Session, requester: Requester): Promise<void> => {
    const { id } = session;
    const principal = principals.find(session.holderId);
    await events
      .transact(
        async (tx, emit) => {
          const { count } = await tx.session.updateMany({
            where: { id, endedAt: null },
            data: { endedAt: clock.now() },
          });
          if (count === 0) return;
          await audit.append(tx, emit, {
            ...requester,
            phase: 'OBSERVED',
            action: 'signOut',
            targets: principal ? toTargets(session, principal) : [],
          });
        },
        () => evict(id),
      )
      .catch((error: unknown) => {
        throw unavailable('sign-out', error);
      });
    expiryNotifier.notifyEnded(id);
  };

  /** Returns when a session of the principal would end if it started at `from`. */
  const getExpiry = ({ expiresAt }: Principal, from: Date = clock.now()): Date =>
    new Date(Math.min(from.getTime() + hours * 3_600_000, expiresAt?.getTime() ?? Infinity));

  return {
    getExpiry,
    /**
     * Returns the session of a presented secret and its principal, if both are currently valid. A token is never
     * accepted as a cookie, which could confirm clients, and a cookie never as a token.
     */
    authenticate: (
      presented: string,
      carrier: 'cookie' | 'bearer' = 'cookie',
    ): { session: Session; holder: Principal } | null => {
      const session = byHash.get(digest(presented));
      if (!session || carrier !== (session.client === null ? 'cookie' : 'bearer')) return null;
      const principal = isOpen(session) ? principals.use(session.holderId) : null;
      if (principal) return { session, holder: principal };
      evict(session.id);
      return null;
    },
    /**
     * The sign-in is recorded before it returns.
     * @returns the secret for the cookie, or the token if the actor has a client. It is shown only once.
     * @throws Failure AUDIT_UNAVAILABLE, RATE_LIMITED
     */
    signIn: async (
      principal: Principal,
      requester: Requester,
      signedInWith: SignInMethod,
      extras?: SignInExtras,
    ): Promise<{ session: Session; secret: string }> => {
      await limitSignIns(principal.id);
      for (const { session } of [...byId.values()]) if (!isOpen(session)) evict(session.id);
      const existing = [...byId.values()].filter(({ session }) => session.holderId === principal.id);
      for (const { session } of existing.slice(0, Math.max(0, existing.length - maxSessions + 1)))
        await signOut(session, requester);
      const client = requester.actor.client ?? null;
      const secret = `${client === null ? 'skep_session_' : tokenPrefix}${randomBytes(32).toString('base64url')}`;
      const createdAt = clock.now();
      const session: Session = {
        id: uuidv7(),
        holderId: principal.id,
        createdAt,
        expiresAt: getExpiry(principal, createdAt),
        sourceAddress: requester.sourceAddress,
        method: signedInWith,
        client,
      };
      const hashed = digest(secret);
      await events
        .transact(
          async (tx, emit) => {
            const onCommit = await extras?.write(tx);
            await tx.session.create({ data: { ...session, hash: hashed } });
            await audit.append(tx, emit, {
              ...requester,
              phase: 'OBSERVED',
              action: 'signIn',
              targets: toTargets(session, principal),
              input: { with: signedInWith, expiresAt: session.expiresAt, ...extras?.input },
            });
            return onCommit;
          },
          (onCommit) => {
            onCommit?.();
            cache(hashed, session);
          },
        )
        .catch((error: unknown) => {
          throw unavailable('sign-in', error);
        });
      return { session, secret };
    },
    /**
     * This is idempotent.
     * @throws Failure AUDIT_UNAVAILABLE, in which case the session stays open.
     */
    signOut,
    /** Like `signOut`, in the name of the token's own person and client. */
    revokeToken: async (session: Session, sourceAddress: string | null): Promise<void> => {
      const holder = principals.find(session.holderId);
      if (holder)
        await signOut(session, {
          actor: toSessionActor(session, holder),
          requestId: uuidv7(),
          sourceAddress,
        });
    },
    /** Ends a session without an audit record, for operations, which have their own. This is idempotent. */
    end: async (id: string): Promise<void> => {
      await events.transact(
        async (tx) =>
          void (await tx.session.updateMany({
            where: { id, endedAt: null },
            data: { endedAt: clock.now() },
          })),
        () => evict(id),
      );
      expiryNotifier.notifyEnded(id);
    },
    /** Returns null if the session does not exist or has ended. */
    find: (id: string): Session | null => {
      const session = byId.get(id)?.session;
      return session && isOpen(session) ? session : null;
    },
    /** Lists the open sessions, oldest first. */
    list: (): readonly Session[] => [...byId.values()].map(({ session }) => session).filter(isOpen),
    /**
     * Calls the listener once when the session or its principal ends.
     * @returns a function that unsubscribes.
     */
    onEnd: (id: string, listener: EndListener): (() => void) => {
      const holderId = byId.get(id)?.session.holderId;
      // The session may have ended since the caller checked it.
      if (holderId === undefined) {
        const immediate = setImmediate(listener, 'ENDED' as const);
        return () => clearImmediate(immediate);
      }
      const end: EndListener = (reason) => {
        unsubscribe();
        listener(reason);
      };
      const unsubscribers = [expiryNotifier.onEnd(id, end), principals.onEnd(holderId, end)];
      const unsubscribe = (): void => {
        for (const stop of unsubscribers) stop();
      };
      return unsubscribe;
    },
  };
};
