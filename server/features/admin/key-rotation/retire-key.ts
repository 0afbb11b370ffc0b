// Makes another key the key of the database. This needs only the public half of the old key, so it serves both a
// rotation and the loss of a key.
import { formatAuditHead } from '../../../../protocol/head-text.ts';
import type { Clock } from '../../../../shared/clock.ts';
import { systemActor } from '../../../audit/actor.ts';
import { createAudit } from '../../../audit/record.ts';
import {
  formatRetirementText,
  parseRetiredKeys,
  retiredKeysSetting,
  selectRetiredKeys,
} from '../../../audit/signing-keys.ts';
import type { ServerKey } from '../../../hosts/agents/server-identity.ts';
import { parseJoinSettings } from '../../../hosts/join-lines.ts';
import type { Transaction } from '../../../platform/database/database.ts';
import { serverKeySetting, writeSetting } from '../../../platform/database/metadata.ts';
import type { Emit } from '../../../platform/events/event.ts';
import { keyRotatedAtSetting } from './rotated-at.ts';

/** The secret of an enrolment contains the pin of the old key. */
const endEnrolments = async (tx: Transaction, now: Date): Promise<void> => {
  for (const line of await tx.enrolment.findMany({
    where: { joinJson: { not: null }, expiresAt: { gt: now } },
  })) {
    const joinJson = JSON.stringify({ ...parseJoinSettings(line), isEndedByKeyRotation: true });
    await tx.enrolment.update({ where: { id: line.id }, data: { joinJson } });
  }
  // A line with ephemeral hosts gets its uses back.
  await tx.enrolment.updateMany({
    where: { OR: [{ usedAt: null }, { joinJson: { not: null } }], expiresAt: { gt: now } },
    data: { expiresAt: now },
  });
};

/**
 * @param oldPublicKey null if it is unknown. The signatures of that key then no longer verify.
 * @param details are added to the audit record.
 */
export const retireKey = async (
  tx: Transaction,
  emit: Emit,
  {
    oldPublicKey,
    newKey,
    details,
    clock,
  }: { oldPublicKey: string | null; newKey: ServerKey; details: object; clock: Clock },
): Promise<void> => {
  const read = async (key: string): Promise<string> =>
    (await tx.setting.findUnique({ where: { key } }))?.value ?? '';
  const now = clock.now();
  await endEnrolments(tx, now);

  const { seq } = await createAudit({ clock }).append(tx, emit, {
    phase: 'OBSERVED',
    action: 'serverKeyRotated',
    actor: systemActor,
    input: { oldPublicKey, newPublicKey: newKey.publicKey, ...details },
  });
  const { hash } = await tx.auditRecord.findFirstOrThrow({ where: { seq }, select: { hash: true } });
  const head = { generation: await read('generation'), seq, hash, at: now };
  const signature = newKey.sign(
    formatAuditHead({ ...head, server: await read('id'), at: now.toISOString() }),
  );
  await tx.auditHead.create({ data: { ...head, signature } });

  writeSetting(tx.$sql, keyRotatedAtSetting, now.toISOString());
  for (const setting of [serverKeySetting, 'publicKey']) writeSetting(tx.$sql, setting, newKey.publicKey);
  if (oldPublicKey === null) return;
  const sealedUpTo = (await tx.auditSeal.findFirst({ orderBy: { toSeq: 'desc' } }))?.toSeq ?? 0;
  // A key that was given up can return.
  const earlierKeys = selectRetiredKeys(
    oldPublicKey,
    parseRetiredKeys(await read(retiredKeysSetting)),
  ).filter(({ publicKey }) => publicKey !== newKey.publicKey);
  const retiredKeys = [...earlierKeys, { publicKey: oldPublicKey, seq, hash, sealedUpTo }].map((key) => ({
    ...key,
    signature: newKey.sign(formatRetirementText(key)),
  }));
  writeSetting(tx.$sql, retiredKeysSetting, JSON.stringify(retiredKeys));
};
