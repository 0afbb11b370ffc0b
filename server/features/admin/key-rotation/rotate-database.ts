// Moves the database to a new server key in one transaction, so that it is never partly rotated.

import { randomBytes } from 'node:crypto';
import { formatAuditHead } from '../../../../protocol/head-text.ts';
import type { Clock } from '../../../../shared/clock.ts';
import { noInvitation } from '../../../access/accounts.ts';
import { systemActor } from '../../../audit/actor.ts';
import { toSignedHead } from '../../../audit/heads.ts';
import { createAudit } from '../../../audit/record.ts';
import {
  formatRetirementText,
  retiredKeysSetting,
  selectRetiredKeys,
  verifyHeadSignature,
} from '../../../audit/signing-keys.ts';
import type { ServerKey } from '../../../hosts/agents/server-identity.ts';
import { parseJoinSettings } from '../../../hosts/join-lines.ts';
import type { Database } from '../../../platform/database/database.ts';
import { readSetting, writeSetting } from '../../../platform/database/metadata.ts';
import { createEvents } from '../../../platform/events/events.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { hashKeysSetting, readHashKeys, rehash, sealHashKeys } from './hash-keys.ts';
import { readRetiredKeys } from './key-files.ts';
import { keyedColumns } from './keyed-columns.ts';
import { createReencryptor } from './reencryptor.ts';
import { keyRotatedAtSetting } from './rotated-at.ts';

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
  const [server, generation] = [
    (await readSetting(db, 'id')) ?? '',
    (await readSetting(db, 'generation')) ?? '',
  ];
  const earlierKeys = selectRetiredKeys(oldKey.publicKey, await readRetiredKeys(db));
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
    for (const line of await tx.enrolment.findMany({
      where: { joinJson: { not: null }, expiresAt: { gt: now } },
    })) {
      const joinJson = JSON.stringify({ ...parseJoinSettings(line), isEndedByKeyRotation: true });
      await tx.enrolment.update({ where: { id: line.id }, data: { joinJson } });
    }
    // The secret of an enrolment contains the pin of the old key. A line with ephemeral hosts gets its uses back.
    await tx.enrolment.updateMany({
      where: { OR: [{ usedAt: null }, { joinJson: { not: null } }], expiresAt: { gt: now } },
      data: { expiresAt: now },
    });

    const counts = { ...reencryptor.counts, sessions };
    const { seq } = await createAudit({ clock }).append(tx, emit, {
      phase: 'OBSERVED',
      action: 'serverKeyRotated',
      actor: systemActor,
      input: { oldPublicKey: oldKey.publicKey, newPublicKey: newKey.publicKey, ...counts },
    });
    const { hash } = await tx.auditRecord.findFirstOrThrow({ where: { seq }, select: { hash: true } });
    const head = { generation, seq, hash, at: now };
    const signature = newKey.sign(formatAuditHead({ ...head, server, at: now.toISOString() }));
    await tx.auditHead.create({ data: { ...head, signature } });

    const sealedUpTo = (await tx.auditSeal.findFirst({ orderBy: { toSeq: 'desc' } }))?.toSeq ?? 0;
    const retiredKeys = [...earlierKeys, { publicKey: oldKey.publicKey, seq, hash, sealedUpTo }];
    const settings = {
      [retiredKeysSetting]: JSON.stringify(
        retiredKeys.map((key) => ({ ...key, signature: newKey.sign(formatRetirementText(key)) })),
      ),
      [hashKeysSetting]: sealHashKeys({ ...hashKeys, rotations: [...hashKeys.rotations, rehashKey] }, newKey),
      [keyRotatedAtSetting]: now.toISOString(),
      publicKey: newKey.publicKey,
    };
    for (const [key, value] of Object.entries(settings)) writeSetting(tx.$sql, key, value);
    await failpoint('rotateKey.beforeCommit');
    return counts;
  });
};
