// Signs the head of the audit log, stores the signed heads, and notifies listeners of the newest.

import { EventEmitter } from 'node:events';
import type { AuditHead as Row } from '../../prisma/generated/client.ts';
import { formatAuditHead } from '../../protocol/head-text.ts';
import type { SignedHead } from '../../protocol/messages.ts';
import { systemActor } from './actor.ts';
import type { AuditDeps } from './deps.ts';
import type { AuditRecordPhase } from './record.ts';

export type HeadSigner = Awaited<ReturnType<typeof createHeadSigner>>;

/**
 * The delay between an outcome and its head, so that a burst of outcomes shares one. Agents receive at most
 * one every two seconds.
 */
const outcomeDelayMs = 1_000;
const defaultDelayMs = 10_000;

export const toSignedHead = (server: string, row: Omit<Row, 'at'> & { at: Date }): SignedHead => ({
  server,
  generation: row.generation,
  seq: row.seq,
  hash: row.hash,
  at: row.at.toISOString(),
  signature: row.signature,
});

/**
 * If the database's generation differs from that of its newest head, it was restored. That is recorded as
 * `generationBegan`, with the record after which the new generation continues.
 *
 * @param server the installation's id.
 * @param sign signs with the key that agents trust.
 */
export const createHeadSigner = async ({
  db,
  events,
  audit,
  sign,
  server,
  generation,
  clock,
  log,
}: AuditDeps & {
  sign: (text: string) => string;
  server: string;
  generation: string;
}) => {
  const emitter = new EventEmitter().setMaxListeners(0);
  const latestRow = await db.read.auditHead.findFirst({
    where: { generation },
    orderBy: { seq: 'desc' },
  });
  let newest = latestRow && toSignedHead(server, latestRow);
  let cancel = (): void => undefined;
  let dueAtMs = Number.POSITIVE_INFINITY;

  const signHead = (): Promise<SignedHead | null> =>
    db.write(
      async (tx) => {
        const record = await tx.auditRecord.findFirst({
          orderBy: { seq: 'desc' },
          select: { seq: true, hash: true },
        });
        if (!record || record.seq <= (newest?.seq ?? 0)) return null;
        const content = { server, generation, ...record, at: clock.now().toISOString() };
        const head = { ...content, signature: sign(formatAuditHead(content)) };
        const { server: _, ...row } = head;
        await tx.auditHead.create({ data: { ...row, at: new Date(row.at) } });
        return head;
      },
      (head) => {
        if (!head) return;
        newest = head;
        emitter.emit('made');
      },
    );

  const scheduleSigning = (ms: number): void => {
    const atMs = clock.monotonicMs() + ms;
    if (atMs >= dueAtMs) return;
    cancel();
    dueAtMs = atMs;
    cancel = clock.after(ms, () => {
      dueAtMs = Number.POSITIVE_INFINITY;
      signHead().catch((error: unknown) => {
        log.warn({ err: error }, 'a head of the history was not signed');
        scheduleSigning(defaultDelayMs);
      });
    });
  };

  const last = await db.read.auditHead.findFirst({ orderBy: { at: 'desc' } });
  if (last && last.generation !== generation) {
    await events.transact(async (tx, emit) => {
      const record = await tx.auditRecord.findFirst({ orderBy: { seq: 'desc' }, select: { seq: true } });
      const input = { generation, previous: last.generation, afterSeq: record?.seq ?? 0 };
      await audit.append(tx, emit, {
        phase: 'OBSERVED',
        action: 'generationBegan',
        actor: systemActor,
        input,
      });
    });
  }
  await signHead();

  return {
    /** Returns the newest head of this generation, or null if the log is empty. */
    newest: (): SignedHead | null => newest,
    /**
     * Call this after appending a record. An outcome is signed within a second, and other records within ten.
     */
    appended: (phase: AuditRecordPhase): void =>
      scheduleSigning(phase === 'OUTCOME' ? outcomeDelayMs : defaultDelayMs),
    /**
     * Calls the listener after each new head.
     * @returns a function that unsubscribes.
     */
    onSigned: (listener: () => void): (() => void) => {
      emitter.on('made', listener);
      return () => void emitter.off('made', listener);
    },
    /** Signs any unsigned records and stops. */
    stop: async (): Promise<void> => {
      cancel();
      dueAtMs = Number.NEGATIVE_INFINITY;
      await signHead().catch((error: unknown) =>
        log.warn({ err: error }, 'the last head of the history was not signed'),
      );
    },
  };
};
