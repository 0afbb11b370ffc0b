// Stores metadata about the database itself, such as the installation id.

import { uuidv7 } from '../ids.ts';
import type { Database, Transaction } from './database.ts';

export const readSetting = async (db: Database, key: string): Promise<string | null> =>
  (await db.read.setting.findUnique({ where: { key } }))?.value ?? null;

export const writeSetting = async (tx: Transaction, key: string, value: string): Promise<void> =>
  void (await tx.setting.upsert({ where: { key }, create: { key, value }, update: { value } }));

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
    for (const [key, value] of Object.entries(facts)) await writeSetting(tx, key, value);
  });

/** Returns the public key of the server that was active last, or null if there was none. */
export const readActivePublicKey = (db: Database): Promise<string | null> => readSetting(db, 'publicKey');
