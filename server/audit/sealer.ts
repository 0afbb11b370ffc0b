// Seals the oldest part of the audit log: writes it to a file, verifies the file, records the seal, and only
// then deletes the records.

import { createWriteStream, existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { failpoint } from '../platform/failpoints.ts';
import { systemActor } from './actor.ts';
import type { AuditLogLock } from './audit-log-lock.ts';
import type { AuditDeps } from './deps.ts';
import { exportLines } from './export.ts';
import { createAuditChecker } from './offline/check.ts';
import { readExport } from './offline/read-lines.ts';
import { readRecords } from './read-records.ts';
import { type AuditSeal, formatSealText } from './seal.ts';
import { hashFile, toUnsealedName } from './sealed-file.ts';
import { toSharedFileRow } from './shared-files.ts';
import type { Installation } from './signing-keys.ts';

export type AuditSealer = ReturnType<typeof createAuditSealer>;

const maxRecordsPerSeal = 50_000;
/** How many records are deleted in one transaction. */
const deleteBatchSize = 500;

const syncPath = async (path: string): Promise<void> => {
  const handle = await open(path, 'r');
  await handle.sync().finally(() => handle.close());
};

/**
 * @param folder holds the sealed files.
 * @param isShared other servers need the files too.
 * @param sign signs with the key that agents trust.
 */
export const createAuditSealer = ({
  db,
  events,
  audit,
  folder,
  isShared,
  installation,
  sign,
  auditLogLock,
  clock,
  log,
}: AuditDeps & {
  folder: string;
  isShared: boolean;
  installation: Installation;
  sign: (text: string) => string;
  auditLogLock: AuditLogLock;
}) => {
  const lastSeal = () => db.read.auditSeal.findFirst({ orderBy: { toSeq: 'desc' } });
  // Calls from the mutation and from the timer run one at a time.
  let tail: Promise<unknown> = Promise.resolve();
  const runExclusive = <T>(work: () => Promise<T>): Promise<T> => {
    const result = tail.then(work);
    tail = result.catch(() => undefined);
    return result;
  };

  /** The file is durable when this resolves. The database is not changed. */
  const writeFile = async (fromSeq: number, toSeq: number): Promise<{ file: string; digest: string }> => {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const tempPath = join(folder, `audit-${fromSeq}.part`);
    const header = { ...installation, at: clock.now(), sealed: true } as const;
    const lines = exportLines(db, { filters: [{}], scope: null, fromSeq, toSeq }, header);
    await pipeline(Readable.from(lines), createGzip(), createWriteStream(tempPath, { mode: 0o600 }));
    await syncPath(tempPath);
    const digest = await hashFile(tempPath);
    const file = `audit-${String(fromSeq).padStart(12, '0')}-${String(toSeq).padStart(12, '0')}-${digest.slice(0, 8)}.ndjson.gz`;
    renameSync(tempPath, join(folder, toUnsealedName(file)));
    await syncPath(folder);
    return { file, digest };
  };

  /** @throws Error unless the file is a valid audit log that covers exactly this range. */
  const verifyFile = async (file: string, fromSeq: number, toSeq: number): Promise<void> => {
    const check = createAuditChecker({ savedHeads: [], ...installation });
    for await (const line of readExport(join(folder, toUnsealedName(file)))) check.take(line);
    const { ok, from, to, records, faults } = check.end();
    if (ok && from === fromSeq && to === toSeq && records === toSeq - fromSeq + 1) return;
    rmSync(join(folder, toUnsealedName(file)));
    const [fault] = faults;
    throw new Error(
      `the audit log is not valid, so it was not sealed: ${fault ? `record ${fault.seq}: ${fault.message}` : 'records are missing'}`,
    );
  };

  /** Gives a sealed file its final name, unless an earlier process already did. */
  const finalizeFile = async (file: string): Promise<void> => {
    if (!existsSync(join(folder, toUnsealedName(file)))) return;
    renameSync(join(folder, toUnsealedName(file)), join(folder, file));
    await syncPath(folder);
  };

  const seal = async (fromSeq: number, toSeq: number): Promise<AuditSeal> => {
    const { file, digest } = await writeFile(fromSeq, toSeq);
    await verifyFile(file, fromSeq, toSeq);
    await failpoint('seal.fileWritten');
    const boundaries = await db.read.auditRecord.findMany({
      where: { seq: { in: [fromSeq, toSeq] } },
      select: { previousHash: true, hash: true },
      orderBy: { seq: 'asc' },
    });
    const content: Omit<AuditSeal, 'signature'> = {
      server: installation.server,
      generation: installation.generation,
      fromSeq,
      toSeq,
      firstPreviousHash: boundaries[0]?.previousHash ?? '',
      lastHash: boundaries.at(-1)?.hash ?? '',
      count: toSeq - fromSeq + 1,
      file,
      digest,
      at: clock.now().toISOString(),
    };
    const created: AuditSeal = { ...content, signature: sign(formatSealText(content)) };
    await events.transact(async (tx, emit) => {
      await tx.auditSeal.create({ data: created });
      if (isShared) await tx.sealedFile.create({ data: toSharedFileRow(folder, file) });
      await audit.append(tx, emit, {
        phase: 'OBSERVED',
        action: 'auditSealed',
        actor: systemActor,
        input: created,
      });
    });
    await failpoint('seal.sealed');
    await finalizeFile(file);
    log.info({ fromSeq, toSeq, file }, 'a part of the history is sealed');
    return created;
  };

  let isDeferred = false;
  /**
   * Nothing is deleted while the audit log is being read. The deletion resumes when the last reader finishes.
   */
  const deleteSealed = async (): Promise<void> => {
    for (const { fromSeq, toSeq, file, digest } of await db.read.auditSeal.findMany({
      orderBy: { toSeq: 'asc' },
    })) {
      if (!(await db.read.auditRecord.findFirst({ where: { seq: { gte: fromSeq, lte: toSeq } } }))) continue;
      await finalizeFile(file);
      const path = join(folder, file);
      if (!existsSync(path) || (await hashFile(path)) !== digest) {
        log.error({ file }, 'a sealed file is missing or was changed: its records are not deleted');
        return;
      }
      for (let upTo = fromSeq; upTo <= toSeq;) {
        upTo = Math.min(upTo + deleteBatchSize, toSeq + 1);
        const seq = { lt: upTo };
        const isDeleted = await auditLogLock.tryDelete(() =>
          db.write(async (tx) => {
            await tx.auditTarget.deleteMany({ where: { seq } });
            await tx.auditHead.deleteMany({ where: { seq } });
            await tx.auditRecord.deleteMany({ where: { seq } });
          }),
        );
        if (!isDeleted) {
          isDeferred = true;
          return;
        }
        await failpoint('seal.someDeleted');
      }
    }
  };

  auditLogLock.onFree(() => {
    if (!isDeferred) return;
    isDeferred = false;
    void runExclusive(deleteSealed).catch((error: unknown) =>
      log.error({ err: error }, 'sealed records could not be deleted'),
    );
  });

  return {
    /** Returns the number of the last unsealed record before this time, or null. */
    findLastBefore: async (before: Date): Promise<number | null> => {
      const sealed = (await lastSeal())?.toSeq ?? 0;
      const newest = await db.read.auditRecord.findFirst({ orderBy: { seq: 'desc' }, select: { seq: true } });
      const range = { above: sealed, below: newest?.seq ?? 0, order: 'desc', take: 1 } as const;
      const [found] = await readRecords(db.sql, { filter: { to: before }, scope: null, ...range });
      return found?.seq ?? null;
    },
    /**
     * Seals and deletes all records up to `seq`, resuming an interrupted attempt.
     * @returns the new seals.
     */
    sealUpTo: (seq: number): Promise<AuditSeal[]> =>
      runExclusive(async () => {
        const created: AuditSeal[] = [];
        for (;;) {
          const fromSeq = ((await lastSeal())?.toSeq ?? 0) + 1;
          if (fromSeq > seq) break;
          created.push(await seal(fromSeq, Math.min(seq, fromSeq + maxRecordsPerSeal - 1)));
        }
        await deleteSealed();
        return created;
      }),
    /** Deletes sealed records that still exist because an earlier process was killed. */
    deleteSealed: (): Promise<void> => runExclusive(deleteSealed),
  };
};
