// Journals each hold and release before the engine is called, and keeps it until the server has recorded it.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { maxPinWritesPerRequest, type PinWrite, pinWriteSchema } from '../../protocol/pin-writes.ts';
import type { Clock } from '../../shared/clock.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import { parseJson } from '../../shared/json.ts';
import { openJournalFile, padding } from '../commands/journal-file.ts';
import { failpoint } from '../failpoints.ts';
import type { Session } from '../link/connection-loop.ts';
import type { Log } from '../log.ts';

const resendDelayMs = 5_000;

export type WriteJournal = ReturnType<typeof openWriteJournal>;

/** Each line is a write, or the id of one that needs no record. A later line replaces an earlier one. */
const readWrites = (path: string): Map<string, PinWrite> => {
  const writes = new Map<string, PinWrite>();
  for (const line of existsSync(path) ? readFileSync(path, 'utf8').split('\n') : []) {
    const value = parseJson(line.slice(line.lastIndexOf(padding) + 1));
    const { data } = pinWriteSchema.safeParse(value);
    if (typeof value === 'string') writes.delete(value);
    // The agent has stopped before it knew the outcome.
    else if (data) writes.set(data.id, { ...data, outcome: data.outcome ?? 'UNKNOWN' });
  }
  return writes;
};

export function openWriteJournal({ folder, clock, log }: { folder: string; clock: Clock; log: Log }) {
  const path = join(folder, 'pin-holds.jsonl');
  const writes = readWrites(path);
  let file: ReturnType<typeof openJournalFile> | undefined;
  let isClosed = false;
  let session: Session | undefined;
  let sending = Promise.resolve();

  const getFile = (): NonNullable<typeof file> => {
    if (isClosed) throw new Error('the agent is stopping');
    file ??= openJournalFile(path);
    return file;
  };
  /** Failures are only logged, because the worst result is a second report or the outcome UNKNOWN. */
  const tryWrite = (write: () => void): void => {
    try {
      write();
    } catch (error) {
      log.warn({ error: getErrorMessage(error) }, 'the journal of pin holds could not be written');
    }
  };
  /** Also reserves space, so that a pin can be held on a full disk. */
  const compact = (): void =>
    tryWrite(() => getFile().replace([...writes.values()].map((write) => JSON.stringify(write))));

  const sendSettled = async (): Promise<void> => {
    const receiver = session;
    const batch = [...writes.values()].filter(({ outcome }) => outcome).slice(0, maxPinWritesPerRequest);
    if (!receiver || batch.length === 0) return;
    try {
      await receiver.ask('pinWrites', { writes: batch });
      await failpoint('pins.reported');
    } catch (error) {
      log.warn({ error: getErrorMessage(error) }, 'the server did not take the holds of pins yet');
      if (session === receiver) clock.after(resendDelayMs, () => void send());
      return;
    }
    for (const { id } of batch) writes.delete(id);
    compact();
    await sendSettled();
  };
  const send = (): Promise<void> => {
    sending = sending.then(sendSettled);
    return sending;
  };

  return {
    compact,
    /** Returns when the write is on disk. @throws Error if it is not. */
    begin: (write: PinWrite): void => {
      getFile().append(JSON.stringify(write), 0);
      getFile().sync();
      writes.set(write.id, write);
      session?.ask('pinWrites', { writes: [write] }).catch(() => {});
    },
    /** @param outcome FAILED if the engine has changed nothing, as when another manager's agent was faster. */
    end: (write: PinWrite, outcome: 'DONE' | 'UNKNOWN' | 'FAILED'): void => {
      if (outcome === 'FAILED') writes.delete(write.id);
      else writes.set(write.id, { ...write, outcome });
      tryWrite(() => getFile().append(JSON.stringify(writes.get(write.id) ?? write.id), 0));
      void send();
    },
    /** Resolves when the server has the earlier writes, so that it can explain their changes at its first read. */
    attached: (next: Session): Promise<void> => {
      session = next;
      return send();
    },
    detached: (): void => {
      session = undefined;
    },
    close: (): void => {
      isClosed = true;
      file?.close();
    },
  };
}
