// Moves the database to a new server key in one transaction, so that it is never partly rotated.

import { randomBytes } from 'node:crypto';
import type { Clock } from '../../../../shared/clock.ts';
import { noInvitation } from '../../../access/accounts.ts';
import { toSignedHead } from '../../../audit/heads.ts';
import { verifyHeadSignature } from '../../../audit/signing-keys.ts';
import type { ServerKey } from '../../../hosts/agents/server-identity.ts';
import type { Database } from '../../../platform/database/database.ts';
import { readSetting, writeSetting } from '../../../platform/database/metadata.ts';
import { createEvents } from '../../../platform/events/events.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { hashKeysSetting, readHashKeys, rehash, sealHashKeys } from './hash-keys.ts';
import { keyedColumns } from './keyed-columns.ts';
import { createReencryptor } from './reencryptor.ts';
import { retireKey } from './retire-key.ts';

export type RotationCounts = { reencrypted: number; unreadable: number; sessions: number };

/** Whether the key signed the newest head of the audit log. A server signs one at each start that added records. */
export const isKeyOfDatabase = async (db: Database, { publicKey }: ServerKey): Promise<boolean> => {
  const row = await db.read.auditHead.findFirst({ orderBy: { seq: 'desc' } });
  const head = row && toSignedHead((await readSetting(db, 'id')) ?? '', row);
  return head === null || verifyHeadSignature({ publicKey, retiredKeys: [] }, head);
};

/** @param db must allow a write of any duration. */
export const rotateDatabase = async ({
  db,
  oldKey,
  newKey,
  clock,
}: {
  db: Database;
  oldKey: ServerKey;
  newKey: ServerKey;
  clock: Clock;
}): Promise<RotationCounts> => {
  const generation = (await readSetting(db, 'generation')) ?? '';
  const hashKeys = await readHashKeys(db, oldKey);
  const rehashKey = randomBytes(32).toString('base64');
  const reencryptor = createReencryptor(oldKey, newKey);
  const context = {
    ...reencryptor,
    rehash: (hash: string) => rehash(hash, [rehashKey]),
    fileDigests: new Map<string, string>(),
  };
  const events = await createEvents({ db, clock, generation });

  return events.transact(async (tx, emit) => {
    for (const { run } of keyedColumns) {
      await run(tx, context);
      await failpoint('rotateKey.tableRewritten');
    }
    const now = clock.now();
    const sessions = await tx.session.count({ where: { endedAt: null, expiresAt: { gt: now } } });
    await tx.session.deleteMany();
    await tx.account.updateMany({ data: noInvitation });

    const counts = { ...reencryptor.counts, sessions };
    await retireKey(tx, emit, { oldPublicKey: oldKey.publicKey, newKey, details: counts, clock });
    const rotations = [...hashKeys.rotations, rehashKey];
    writeSetting(tx.$sql, hashKeysSetting, sealHashKeys({ ...hashKeys, rotations }, newKey));
    await failpoint('rotateKey.beforeCommit');
    return counts;
  });
};
