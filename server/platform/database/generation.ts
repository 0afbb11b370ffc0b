// Tracks the generation of the database. A database that is older than its last known state must have been
// restored. That starts a new generation, with its own cursors, heads and open operations.
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { Clock } from '../../../shared/clock.ts';
import { uuidv7 } from '../ids.ts';
import type { Database } from './database.ts';

/**
 * Describes the restore that started a generation. It is stored until the work that was open in the database
 * has been closed (`finishRestore`).
 */
type RestoreInfo = {
  previous: string;
  why: string;
  /**
   * The last event in the database. `knownSeq` is the last event known to have been written, or null if that
   * is unknown.
   */
  eventSeq: number;
  knownSeq: number | null;
  at: string;
  isRecorded: boolean;
};

export type Generation = Awaited<ReturnType<typeof openGeneration>>;

const generationFileSchema = z.object({
  generation: z.string(),
  seq: z.number(),
  doubt: z.string().nullable(),
});
type GenerationFile = z.infer<typeof generationFileSchema>;

/**
 * The file is written in a single write of fixed length, so a reader sees either the old or the new content.
 */
const lineLength = 400;

/**
 * Reads `generation.json`, or returns null if it is missing or corrupt. Its `doubt` field holds the reason to
 * assume a restore.
 */
export const readGenerationFile = (file: string): GenerationFile | null => {
  try {
    return generationFileSchema.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch {
    return null;
  }
};

const formatLine = (content: GenerationFile): string => `${JSON.stringify(content).padEnd(lineLength)}\n`;

/** Must only be called while no server has the database open. */
export const writeGenerationFile = (file: string, content: GenerationFile): void =>
  writeFileSync(file, formatLine(content), { mode: 0o600, flush: true });

/**
 * Notes in the folder of a server on PostgreSQL that its database has data, so that an emptied database is
 * recognized. The file is not compared with that database, and a read-only folder stays without it.
 */
export const markFolderAsUsed = (folder: string, generation: string): void => {
  const file = join(folder, 'generation.json');
  try {
    // Next to an unused SQLite database, the file would describe that database.
    if (!existsSync(file) && !existsSync(join(folder, 'skep.db')))
      writeGenerationFile(file, { generation, seq: 0, doubt: null });
  } catch {
    // The server works without the file.
  }
};

/**
 * Marks a database that no server has open as restored, so that its next start creates a new generation.
 *
 * @param database the generations and the last event that the database holds.
 * @param replaced the `generation.json` of the folder that is being replaced. With it, the generation that
 * agents know is recognized as belonging to this installation.
 */
export const markAsRestored = ({
  folder,
  database,
  replaced,
  why,
}: {
  folder: string;
  database: { generation: string; former: readonly string[]; lastEvent: number };
  replaced: string | null;
  why: string;
}): void => {
  const old = replaced === null ? null : readGenerationFile(replaced);
  const { generation, former, lastEvent } = database;
  const latest = old !== null && !former.includes(old.generation) ? old : { generation, seq: lastEvent };
  // The file of a server on PostgreSQL does not follow the events.
  const seq = latest.generation === generation ? Math.max(latest.seq, lastEvent) : latest.seq;
  const content = { generation: latest.generation, seq, doubt: why.slice(0, 200) };
  writeGenerationFile(join(folder, 'generation.json'), content);
};

/** Returns why the database must be older than `generation.json` indicates, or null. */
export const findRestoreReason = (
  id: string,
  former: readonly string[],
  eventSeq: number,
  marker: GenerationFile | null,
): string | null => {
  if (marker === null)
    return 'the file that stands beside the database is missing: it was restored, or moved';
  if (marker.generation !== id)
    return former.includes(marker.generation)
      ? null
      : 'the data folder was of a generation that the database does not know';
  if (marker.doubt !== null) return marker.doubt;
  return marker.seq > eventSeq ? 'events are missing that the server had written' : null;
};

/**
 * @param folder holds `generation.json`, which the database is compared with and which is never part of a
 * backup. It is null if several servers share the database, because none of their folders is authoritative.
 * Agents can still reveal a restore (`doubt`).
 * @param takeOver the generation of another server with the same key that this server should continue, or
 * null.
 */
export const openGeneration = async ({
  db,
  folder,
  takeOver,
  clock,
}: {
  db: Database;
  folder: string | null;
  takeOver: string | null;
  clock: Clock;
}) => {
  const readSetting = async (key: string): Promise<string | null> =>
    (await db.read.setting.findUnique({ where: { key } }))?.value ?? null;
  const toUpsert = (key: string, value: string) => ({
    where: { key },
    create: { key, value },
    update: { value },
  });

  const eventSeq = (await db.read.event.aggregate({ _max: { seq: true } }))._max.seq ?? 0;
  const storedId = await readSetting('generation');
  const file = folder === null ? null : join(folder, 'generation.json');
  const marker =
    file === null
      ? { generation: storedId ?? '', seq: 0, doubt: await readSetting('doubt') }
      : readGenerationFile(file);
  let id = storedId ?? uuidv7();
  const former: string[] = JSON.parse((await readSetting('formerGenerations')) ?? '[]');
  let restored: RestoreInfo | null = JSON.parse((await readSetting('restored')) ?? 'null');

  const isKnown = (other: string): boolean => other === id || former.includes(other);
  const takenOverId = takeOver !== null && storedId !== null && !isKnown(takeOver) ? takeOver : null;
  const why =
    storedId === null
      ? null
      : takenOverId !== null
        ? `told to take over from generation ${takenOverId}`
        : findRestoreReason(id, former, eventSeq, marker);
  if (storedId === null)
    await db.write(async (tx) => void (await tx.setting.upsert(toUpsert('generation', id))));
  else if (why !== null) {
    const others = [takenOverId, marker?.generation ?? null].filter(
      (candidate) => candidate !== null && !isKnown(candidate),
    );
    former.push(id, ...others.map(String));
    restored = {
      previous: id,
      why,
      eventSeq,
      knownSeq: marker?.seq ?? null,
      at: clock.now().toISOString(),
      isRecorded: false,
    };
    id = uuidv7();
    await db.write(async (tx) => {
      await tx.setting.upsert(toUpsert('generation', id));
      await tx.setting.upsert(toUpsert('formerGenerations', JSON.stringify(former)));
      await tx.setting.upsert(toUpsert('restored', JSON.stringify(restored)));
      await tx.setting.deleteMany({ where: { key: 'doubt' } });
    });
  }

  const fd = file === null ? null : openSync(file, marker === null ? 'w' : 'r+', 0o600);
  let restoreReason: string | null = null;
  const write = (seq: number): void => {
    if (fd !== null) writeSync(fd, formatLine({ generation: id, seq, doubt: restoreReason }), 0);
  };
  let lastSeq = eventSeq;
  write(lastSeq);
  if (fd !== null) fsyncSync(fd);

  return {
    id,
    /** The earlier generations of this database, and those that it took over from. */
    former,
    restored,
    /** Records outside the database that an event was committed. */
    recordEventSeq: (seq: number): void => {
      lastSeq = seq;
      try {
        write(seq);
      } catch {
        // The file then lags behind the database, which is never mistaken for a restore.
      }
    },
    /** Reports evidence that the database is outdated, so that the next start creates a new generation. */
    doubt: (reason: string): void => {
      restoreReason = reason.slice(0, 200);
      write(lastSeq);
      // This write completes before the database is closed for the restart.
      if (fd === null)
        db.write(async (tx) => void (await tx.setting.upsert(toUpsert('doubt', restoreReason ?? '')))).catch(
          () => undefined,
        );
    },
    /** Notes that the handling of the restore has been recorded. */
    markRestoreRecorded: async (): Promise<void> => {
      const value = JSON.stringify({ ...restored, isRecorded: true });
      await db.write(async (tx) => void (await tx.setting.upsert(toUpsert('restored', value))));
    },
    finishRestore: async (): Promise<void> => {
      await db.write(async (tx) => void (await tx.setting.deleteMany({ where: { key: 'restored' } })));
    },
    close: (): void => {
      if (fd !== null) closeSync(fd);
    },
  };
};
