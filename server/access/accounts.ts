// Accounts of users who sign in with a name and a password. There are few, so all are cached in memory.
import { randomBytes } from 'node:crypto';
import type { Account as Row } from '../../prisma/generated/client.ts';
import type { Transaction } from '../platform/database/database.ts';
import type { Platform } from '../platform/platform.ts';
import { type Grants, parseGrantsColumn } from './grants.ts';
import { userIdPrefix } from './principals.ts';

/** `id` is also the id of the user who signs in with the account. `name` is lowercase. */
type NewAccount = Pick<Row, 'id' | 'name' | 'passwordSetAt' | 'createdAt' | 'createdById' | 'disabledAt'> & {
  grants: Grants;
};

/** An account without its secrets. `hasPassword` is false until an invited user has chosen one. */
export type Account = NewAccount &
  Pick<Row, 'invitationExpiresAt' | 'totpAddedAt'> & { hasPassword: boolean };

export type AccountColumns = Partial<Row>;

export type Accounts = Awaited<ReturnType<typeof createAccounts>>;

export const newAccountId = (): string => `${userIdPrefix}${randomBytes(16).toString('base64url')}`;

/** Every change of an account includes these columns, so that it voids the open invitation. */
export const noInvitation = { invitationHash: null, invitationIssuerJson: null, invitationExpiresAt: null };

const toAccount = (row: Row): Account => ({
  id: row.id,
  name: row.name,
  grants: parseGrantsColumn(row).grants,
  hasPassword: row.passwordHash !== null,
  passwordSetAt: row.passwordSetAt,
  createdAt: row.createdAt,
  createdById: row.createdById,
  disabledAt: row.disabledAt,
  invitationExpiresAt: row.invitationExpiresAt,
  totpAddedAt: row.totpAddedAt,
});

export const createAccounts = async ({
  db,
  events,
  clock,
  onNewName,
}: Omit<Platform, 'log'> & { onNewName?: () => void }) => {
  const rows = new Map((await db.read.account.findMany()).map((row) => [row.id, row]));
  const write = async (tx: Transaction, id: string, data: AccountColumns): Promise<() => void> => {
    await tx.account.updateMany({ where: { id }, data });
    return () => {
      const row = rows.get(id);
      if (row) rows.set(id, { ...row, ...data });
    };
  };
  const update = async (id: string, data: AccountColumns): Promise<void> =>
    void (await events.transact(
      (tx) => write(tx, id, data),
      (updateCache) => updateCache(),
    ));
  return {
    /** Finds an account by id, or by name ignoring case. */
    find: (idOrName: string): Account | null => {
      const row =
        rows.get(idOrName) ?? [...rows.values()].find(({ name }) => name === idOrName.trim().toLowerCase());
      return row ? toAccount(row) : null;
    },
    list: (): readonly Account[] =>
      [...rows.values()].map(toAccount).sort((a, b) => (a.name < b.name ? -1 : 1)),
    /** Returns the stored row, which includes the hashes and the encrypted TOTP secret. */
    findRow: (id: string): Readonly<Row> | null => rows.get(id) ?? null,
    /** Returns null if the account does not exist or has no password. */
    passwordHash: (id: string): string | null => rows.get(id)?.passwordHash ?? null,
    create: async ({ grants, ...rest }: NewAccount, passwordHash: string | null): Promise<void> =>
      void (await events.transact(
        (tx) => tx.account.create({ data: { ...rest, grantsJson: JSON.stringify(grants), passwordHash } }),
        (row) => {
          rows.set(row.id, row);
          onNewName?.();
        },
      )),
    /**
     * Updates columns within the caller's transaction.
     * @returns a function that updates the cache after the commit.
     */
    write,
    /** Updates columns. Does nothing if the account was deleted meanwhile. */
    update,
    change: (
      id: string,
      { grants, ...rest }: Partial<Pick<Account, 'grants' | 'disabledAt'>>,
    ): Promise<void> =>
      update(id, { ...rest, ...(grants && { grantsJson: JSON.stringify(grants) }), ...noInvitation }),
    setPassword: (id: string, passwordHash: string): Promise<void> =>
      update(id, { passwordHash, passwordSetAt: clock.now(), ...noInvitation }),
    delete: (id: string): Promise<void> =>
      events.transact(
        async (tx) => void (await tx.account.deleteMany({ where: { id } })),
        () => void rows.delete(id),
      ),
  };
};
