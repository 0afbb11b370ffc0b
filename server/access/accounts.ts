// Accounts of users who sign in with a name and a password. There are few, so all are cached in memory.
import { randomBytes } from 'node:crypto';
import type { Account as Row } from '../../prisma/generated/client.ts';
import type { Platform } from '../platform/platform.ts';
import { type Grants, parseGrantsColumn } from './grants.ts';
import { userIdPrefix } from './principals.ts';

/** `id` is also the id of the user who signs in with the account. `name` is lowercase. */
export type Account = Omit<Row, 'passwordHash' | 'grantsJson'> & { grants: Grants };

export type Accounts = Awaited<ReturnType<typeof createAccounts>>;

export const newAccountId = (): string => `${userIdPrefix}${randomBytes(16).toString('base64url')}`;

const toAccount = ({ passwordHash: _, ...row }: Row): Account => parseGrantsColumn(row);

export const createAccounts = async ({ db, events, clock }: Omit<Platform, 'log'>) => {
  const rows = new Map((await db.read.account.findMany()).map((row) => [row.id, row]));
  const update = (id: string, data: Partial<Row>): Promise<void> =>
    events.transact(
      async (tx) => void (await tx.account.updateMany({ where: { id }, data })),
      () => {
        const row = rows.get(id);
        if (row) rows.set(id, { ...row, ...data });
      },
    );
  return {
    /** Finds an account by id, or by name ignoring case. */
    find: (idOrName: string): Account | null => {
      const row =
        rows.get(idOrName) ?? [...rows.values()].find(({ name }) => name === idOrName.trim().toLowerCase());
      return row ? toAccount(row) : null;
    },
    list: (): readonly Account[] =>
      [...rows.values()].map(toAccount).sort((a, b) => (a.name < b.name ? -1 : 1)),
    /** Returns null if the account does not exist. */
    passwordHash: (id: string): string | null => rows.get(id)?.passwordHash ?? null,
    create: ({ grants, ...rest }: Account, passwordHash: string): Promise<void> => {
      const data = { ...rest, grantsJson: JSON.stringify(grants), passwordHash };
      return events.transact(
        async (tx) => void (await tx.account.create({ data })),
        () => void rows.set(data.id, data),
      );
    },
    /** Does nothing if the account was deleted meanwhile. */
    change: async (
      id: string,
      { disabledAt, grants }: Partial<Pick<Account, 'grants' | 'disabledAt'>>,
    ): Promise<void> => {
      const account = rows.get(id);
      if (!account) return;
      await update(id, {
        grantsJson: grants ? JSON.stringify(grants) : account.grantsJson,
        ...(disabledAt === undefined ? {} : { disabledAt }),
      });
    },
    setPassword: (id: string, passwordHash: string): Promise<void> =>
      update(id, { passwordHash, passwordSetAt: clock.now() }),
    delete: (id: string): Promise<void> =>
      events.transact(
        async (tx) => void (await tx.account.deleteMany({ where: { id } })),
        () => void rows.delete(id),
      ),
  };
};
