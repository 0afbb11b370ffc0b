// Signs the head of the history, keeps what it signed, and tells of the newest.

import { EventEmitter } from 'node:events';
import type { AuditHead as Row } from '../../prisma/generated/client.ts';
import { formatAuditHead } from '../../protocol/head-text.ts';
import type { SignedHead } from '../../protocol/messages.ts';
import { system } from './actor.ts';
import type { Audited } from './audited.ts';
import type { Phase } from './record.ts';

export type Heads = Awaited<ReturnType<typeof createHeads>>;

/** Between an outcome and its head, so that a burst of outcomes has one. Agents are told of one in two seconds. */
const soonMs = 1_000;
const laterMs = 10_000;

export const headOf = (server: string, row: Omit<Row, 'at'> & { at: Date }): SignedHead => ({
  server,
  generation: row.generation,
  seq: row.seq,
  hash: row.hash,
  at: row.at.toISOString(),
  signature: row.signature,
});

/**
 * A database that is of another generation than its newest head was restored: that is put on record as
 * `generationBegan`, with the record after which the new one goes on.
 *
 * @param server the installation's id. @param sign with the key that agents trust.
 */
export const createHeads = async ({
  db,
  events,
  audit,
  sign,
  server,
  generation,
  clock,
  log,
}: Audited & {
  sign: (text: string) => string;
  server: string;
  generation: string;
}) => {
  const emitter = new EventEmitter().setMaxListeners(0);
  const ofGeneration = await db.read.auditHead.findFirst({
    where: { generation },
    orderBy: { seq: 'desc' },
  });
  let newest = ofGeneration && headOf(server, ofGeneration);
  let cancel = (): void => undefined;
  let dueAtMs = Number.POSITIVE_INFINITY;

  const make = (): Promise<SignedHead | null> =>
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

  const within = (ms: number): void => {
    const atMs = clock.monotonicMs() + ms;
    if (atMs >= dueAtMs) return;
    cancel();
    dueAtMs = atMs;
    cancel = clock.after(ms, () => {
      dueAtMs = Number.POSITIVE_INFINITY;
      make().catch((error: unknown) => {
        log.warn({ err: error }, 'a head of the history was not signed');
        within(laterMs);
      });
    });
  };

  const last = await db.read.auditHead.findFirst({ orderBy: { at: 'desc' } });
  if (last && last.generation !== generation) {
    await events.transact(async (tx, emit) => {
      const record = await tx.auditRecord.findFirst({ orderBy: { seq: 'desc' }, select: { seq: true } });
      const input = { generation, previous: last.generation, afterSeq: record?.seq ?? 0 };
      await audit.append(tx, emit, { phase: 'OBSERVED', action: 'generationBegan', actor: system, input });
    });
  }
  await make();

  return {
    /** The newest of this generation; null in an empty history. */
    newest: (): SignedHead | null => newest,
    /** A record was appended: an outcome is signed within a second, others within ten. */
    appended: (phase: Phase): void => within(phase === 'OUTCOME' ? soonMs : laterMs),
    /** Calls when there is a newer one. @returns what forgets the call. */
    onMade: (listener: () => void): (() => void) => {
      emitter.on('made', listener);
      return () => void emitter.off('made', listener);
    },
    /** Signs what is not signed yet, and stops. */
    stop: async (): Promise<void> => {
      cancel();
      dueAtMs = Number.NEGATIVE_INFINITY;
      await make().catch((error: unknown) =>
        log.warn({ err: error }, 'the last head of the history was not signed'),
      );
    },
  };
};
