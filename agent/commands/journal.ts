// The agent's journal of commands that change something. It ensures that each takes effect at most once.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { parseJson } from '../../shared/json.ts';
import { redact, redactFields } from '../../shared/redact.ts';
import { type Completion, completionSchema } from './completion.ts';
import { openJournalFile, padding, reserveBytes } from './journal-file.ts';

const journalLineSchema = z.discriminatedUnion('state', [
  z.object({
    state: z.literal('accepted'),
    id: z.string(),
    at: z.number(),
    kind: z.string(),
    argsHash: z.string(),
    args: z.unknown(),
  }),
  z.object({ state: z.literal('started'), id: z.string(), at: z.number() }),
  z.object({ state: z.literal('result'), id: z.string(), at: z.number(), completion: completionSchema }),
  z.object({ state: z.literal('confirmed'), id: z.string(), at: z.number() }),
]);

type JournalLine = z.infer<typeof journalLineSchema>;

/** The journaled state of a command. */
export interface JournalEntry {
  readonly state: 'accepted' | 'started' | 'result';
  readonly completion?: Completion;
  /** True once the server has received the result. */
  readonly isConfirmed: boolean;
}

/**
 * An effect as it is reported to a server whose database was restored. `at` is in milliseconds since the Unix
 * epoch.
 */
export interface RecalledCommand {
  readonly id: string;
  readonly kind: string;
  readonly at: number;
  readonly outcome: Completion['outcome'] | null;
  readonly args: unknown;
}

/** Each method throws if the disk write fails. Writes are durable once `synced` resolves. */
export type Journal = ReturnType<typeof openJournal>;

const retentionMs = 7 * 24 * 3600 * 1000;
/** The number of settled commands to retain. The oldest are dropped first. */
const maxRetainedCommands = 10_000;
const compactAboveBytes = 4 * 1024 * 1024;
/** On a full disk, other commands leave this much of the reserve to those that free space, and to results. */
const pruneReserveBytes = reserveBytes / 2;

/**
 * Opens the journal of a state folder, which has one JSON object per line. An incomplete last line comes from
 * a crash during an append; nothing was done based on it, so it is removed. A confirmed result is dropped
 * once it is older than seven days or not among the newest 10,000.
 *
 * @param onCompactionError - called if the file could not be rewritten, as on a full disk. The journal still works.
 * @throws Error if any other line is corrupt, because a lost `started` line could let a command run twice
 */
export function openJournal({
  folder,
  now = Date.now,
  onCompactionError,
}: {
  folder: string;
  now?: () => number;
  onCompactionError?: (error: unknown) => void;
}) {
  const path = join(folder, 'journal.jsonl');
  const commands = new Map<string, JournalLine[]>();
  for (const line of readLines(path)) indexLine(redactLine(line));
  const file = openJournalFile(path);
  let compactAbove = compactAboveBytes;
  let pendingSync: Promise<void> | undefined;
  compact();

  function indexLine(line: JournalLine): void {
    commands.set(line.id, [...(commands.get(line.id) ?? []), line]);
  }

  // Also runs on opening, to rewrite the file without an incomplete last line.
  function compact(): void {
    const cutoff = now() - retentionMs;
    // A command that never started counts as settled too: if it is sent again, it is simply accepted again.
    const settled = [...commands].filter(
      ([, lines]) => lines.some((line) => line.state === 'confirmed') || toEntry(lines).state === 'accepted',
    );
    const excess = settled.length - maxRetainedCommands;
    for (const [index, [id, lines]] of settled.entries())
      if (index < excess || lines.every((line) => line.at < cutoff)) commands.delete(id);
    try {
      file.replace([...commands.values()].flat().map((line) => JSON.stringify(line)));
    } catch (error) {
      onCompactionError?.(error);
    }
    compactAbove = Math.max(compactAboveBytes, 2 * file.getUsedBytes());
  }

  function append(line: JournalLine, minReserveBytes = 0): void {
    file.append(JSON.stringify(line), minReserveBytes);
    indexLine(line);
  }

  return {
    folder,
    get: (id: string): JournalEntry | undefined => {
      const lines = commands.get(id);
      return lines === undefined ? undefined : toEntry(lines);
    },
    /** Returns the results that the server has not confirmed, oldest first. */
    unconfirmed: (): { id: string; completion: Completion }[] =>
      [...commands].flatMap(([id, lines]) => {
        const entry = toEntry(lines);
        return entry.completion === undefined || entry.isConfirmed
          ? []
          : [{ id, completion: entry.completion }];
      }),
    /** Returns all journaled effects, oldest first. */
    all: (): RecalledCommand[] =>
      [...commands].flatMap(([id, lines]) => {
        const accepted = lines.find((line) => line.state === 'accepted');
        if (accepted === undefined) return [];
        const { kind, at, args = null } = accepted;
        return [{ id, kind, at, outcome: toEntry(lines).completion?.outcome ?? null, args }];
      }),
    /**
     * Returns the ids of commands that started but have no result, because the process stopped in between.
     */
    interrupted: (): string[] =>
      [...commands].filter(([, lines]) => toEntry(lines).state === 'started').map(([id]) => id),
    /** `args` must not contain secrets, and `argsHash` is computed from those redacted arguments. */
    accepted: (
      id: string,
      command: { kind: string; argsHash: string; args: unknown },
      { freesDisk = false } = {},
    ): void => append({ state: 'accepted', id, at: now(), ...command }, freesDisk ? 0 : pruneReserveBytes),
    started: (id: string): void => append({ state: 'started', id, at: now() }),
    /**
     * Resolves when all earlier writes are on disk. Callers in the same event loop iteration share one fsync.
     */
    synced: (): Promise<void> => {
      pendingSync ??= setImmediate().then(() => {
        pendingSync = undefined;
        file.sync();
      });
      return pendingSync;
    },
    /** This is not synced. If a power cut loses it, the only cost is that the outcome becomes UNKNOWN. */
    result: (id: string, completion: Completion): void => {
      append({ state: 'result', id, at: now(), completion });
      if (file.getUsedBytes() > compactAbove) compact();
    },
    /** This is not synced, because a lost confirmation only causes the result to be sent twice. */
    confirmed: (id: string): void => append({ state: 'confirmed', id, at: now() }),
    close: file.close,
  };
}

function toEntry(lines: readonly JournalLine[]): JournalEntry {
  const result = lines.find((line) => line.state === 'result');
  const isConfirmed = lines.some((line) => line.state === 'confirmed');
  if (result !== undefined) return { state: 'result', completion: result.completion, isConfirmed };
  return { state: lines.some((line) => line.state === 'started') ? 'started' : 'accepted', isConfirmed };
}

/** Earlier versions journaled the values of driver options. Opening the journal rewrites it without them. */
function redactLine(line: JournalLine): JournalLine {
  if (line.state === 'result' && line.completion.outcome !== 'DONE') return redact(line);
  if (line.state !== 'accepted') return line;
  const args = redactFields(line.args);
  // A short value could be guessed from the hash.
  return isDeepStrictEqual(args, line.args) ? line : { ...line, args, argsHash: '' };
}

function readLines(path: string): JournalLine[] {
  if (!existsSync(path)) return [];
  const texts = readFileSync(path, 'utf8').split('\n');
  // The text after the last newline is padding, or a line whose append never finished.
  return texts.slice(0, -1).flatMap((text, index) => {
    // A power cut can lose one block and keep the next, which leaves padding between lines. What that block should
    // have contained was never synced, so nothing was done based on it.
    const start = text.lastIndexOf(padding) + 1;
    const parsed = journalLineSchema.safeParse(parseJson(text.slice(start)));
    if (parsed.success) return [parsed.data];
    if (start > 0) return [];
    throw new Error(`${path}, line ${index + 1} is damaged; check the disk`);
  });
}
