// Users who signed in through OpenID Connect or with a password, with the permissions of their latest
// sign-in. A user works like a key that the sign-in created: it expires when a session would, and can be
// revoked. Users are cached in memory. The table and the actor kind call them persons.

import { hash } from 'node:crypto';
import type { Person as Row } from '../../prisma/generated/client.ts';
import type { Transaction } from '../platform/database/database.ts';
import type { Platform } from '../platform/platform.ts';
import { createExpiryNotifier } from './expiry-notifier.ts';
import { type Grants, parseGrantsColumn } from './grants.ts';
import { type Principal, userIdPrefix } from './principals.ts';

export type User = Principal & {
  kind: 'PERSON';
  /** The issuer and the subject together identify the user permanently. */
  issuer: string;
  subject: string;
  expiresAt: Date;
  endedAt: Date | null;
};

/**
 * The id is the same for a user at all times and in every installation, and short enough for every filter.
 */
export const deriveUserId = (issuer: string, subject: string): string =>
  `${userIdPrefix}${hash('sha256', JSON.stringify([issuer, subject]), 'base64url').slice(0, 22)}`;

/** The issuer of the users who sign in with an account. */
export const accountIssuer = 'skep';

export const isOidcUser = ({ issuer }: User): boolean => issuer !== accountIssuer;

const toUser = (row: Row): User => ({ ...parseGrantsColumn(row), kind: 'PERSON' });

export type Users = Awaited<ReturnType<typeof createUsers>>;

export const createUsers = async ({
  db,
  events,
  clock,
  onNewName,
}: Omit<Platform, 'log'> & { onNewName?: () => void }) => {
  const rows = await db.read.person.findMany();
  const users = new Map(rows.map((row) => [row.id, toUser(row)]));
  const expiryNotifier = createExpiryNotifier(clock, (id) => users.get(id)?.expiresAt);
  const isValid = (id: string): boolean => {
    const user = users.get(id);
    return user !== undefined && user.endedAt === null && user.expiresAt > clock.now();
  };
  const find = (id: string): User | null => users.get(id) ?? null;
  return {
    find,
    list: (): readonly User[] => [...users.values()],
    use: (id: string): User | null => (isValid(id) ? find(id) : null),
    isValid,
    isRevoked: (id: string): boolean => users.get(id)?.endedAt !== null,
    onEnd: expiryNotifier.onEnd,
    /**
     * Runs in the transaction of the sign-in.
     * @returns a function that updates the cache after the commit.
     */
    write: async (tx: Transaction, user: User): Promise<() => void> => {
      const { kind: _, grants, ...rest } = user;
      const row = { ...rest, grantsJson: JSON.stringify(grants) };
      await tx.person.upsert({ where: { id: user.id }, create: row, update: row });
      return () => {
        const isNewName = users.get(user.id)?.name !== user.name;
        users.set(user.id, user);
        if (isNewName) onNewName?.();
      };
    },
    /** Ends the user's open streams, because they were authorized with the former grants. */
    setGrants: async (id: string, grants: Grants): Promise<void> => {
      const data = { grantsJson: JSON.stringify(grants) };
      await events.transact(
        async (tx) => void (await tx.person.updateMany({ where: { id }, data })),
        () => {
          const user = users.get(id);
          if (user) users.set(id, { ...user, grants });
        },
      );
      expiryNotifier.notifyEnded(id, 'GRANTS_CHANGED');
    },
    /** Revokes the user's access until the next sign-in. */
    end: async (id: string): Promise<void> => {
      const endedAt = clock.now();
      await events.transact(
        async (tx) => void (await tx.person.updateMany({ where: { id, endedAt: null }, data: { endedAt } })),
        () => {
          const user = users.get(id);
          if (user && !user.endedAt) users.set(id, { ...user, endedAt });
        },
      );
      expiryNotifier.notifyEnded(id);
    },
  };
};
