// Stores metadata about the database itself, such as the installation id.

import { uuidv7 } from '../ids.ts';
import type { Database } from './database.ts';
import type { PreparedWrite } from './prepared-sql.ts';

/** The key of the setting that holds the server's public key. */
export const serverKeySetting = 'serverKey';

export const readSetting = async (db: Database, key: string): Promise<string | null> =>
  (await db.read.setting.findUnique({ where: { key } }))?.value ?? null;

export const writeSetting = (sql: PreparedWrite, key: string, value: string): void =>
  sql.run(
    'INSERT INTO "Setting" ("key", "value") VALUES (?, ?) ON CONFLICT ("key") DO UPDATE SET "value" = excluded."value"',
    [key, value],
  );

export const deleteSetting = (sql: PreparedWrite, key: string): void =>
  sql.run('DELETE FROM "Setting" WHERE "key" = ?', [key]);

/** Returns the id stored under this key, and generates it on the first start. */
export const getOrCreateId = async (db: Database, key: string): Promise<string> => {
  const found = await db.read.setting.findUnique({ where: { key } });
  if (found) return found.value;
  const value = uuidv7();
  await db.write(async (tx) => void (await tx.setting.create({ data: { key, value } })));
  return value;
};

/** Stores the URL and public key of the active server for the other servers that share this database. */
export const storeActiveServer = (
  db: Database,
  facts: { activeUrl: string; publicKey: string },
): Promise<void> =>
  db.write(async (tx) => {
    for (const [key, value] of Object.entries(facts)) writeSetting(tx.$sql, key, value);
  });

/**
 * Records the public key with which the server runs, so that a later start with another key is refused.
 * @returns whether it was not recorded before.
 */
export const recordServerKey = async (db: Database, publicKey: string): Promise<boolean> => {
  if ((await readSetting(db, serverKeySetting)) === publicKey) return false;
  await db.write(async (tx) => writeSetting(tx.$sql, serverKeySetting, publicKey));
  return true;
};
