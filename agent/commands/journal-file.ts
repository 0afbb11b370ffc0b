// The file of the journal: lines of text, followed by padding that reserves space for later lines. A line overwrites
// padding, which needs no new blocks. A separate file that is deleted when the disk is full would not do, because
// its blocks would go to the reserve of root, or to whatever has filled the disk.
import { closeSync, constants, fsyncSync, openSync, readFileSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { syncPath } from '../../shared/sync-path.ts';
import { replaceFile } from '../durable-file.ts';

/**
 * Serialized JSON never contains a tab, and a damaged disk returns zeros instead. Earlier versions take the padding
 * for an incomplete last line, and remove it.
 */
export const padding = '\t';
export const reserveBytes = 256 * 1024;

/** Opens or creates the file. It needs no free space if the file exists. */
export function openJournalFile(path: string) {
  let handle = -1;
  /** The offset after the last complete line. */
  let endBytes = 0;
  let sizeBytes = 0;
  let isFolderSynced = false;
  open();

  function open(): void {
    close();
    handle = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600);
    const content = readFileSync(handle);
    endBytes = content.lastIndexOf('\n') + 1;
    sizeBytes = content.length;
    isFolderSynced = false;
  }

  function close(): void {
    if (handle !== -1) closeSync(handle);
    // The descriptor of a closed file may soon be reused for another file.
    handle = -1;
  }

  /** A short write is continued, so that the cause is thrown. */
  function write(data: Buffer, position: number): void {
    for (let offset = 0; offset < data.length;) {
      offset += writeSync(handle, data, offset, data.length - offset, position + offset);
      sizeBytes = Math.max(sizeBytes, position + offset);
    }
  }

  return {
    /** Returns the size of the lines, without the padding. */
    getUsedBytes: (): number => endBytes,
    /**
     * If this throws, the line was written at most in part and without its newline, and the next one overwrites it.
     * @param minReserveBytes how much of the reserve must be left afterwards.
     */
    append: (line: string, minReserveBytes: number): void => {
      if (handle === -1) throw new Error('the journal is closed; restart the agent');
      const data = Buffer.from(`${line}\n`);
      const nextEndBytes = endBytes + data.length;
      try {
        write(Buffer.alloc(Math.max(0, nextEndBytes + reserveBytes - sizeBytes), padding), sizeBytes);
      } catch (error) {
        if (minReserveBytes > 0 && sizeBytes - nextEndBytes < minReserveBytes) throw error;
      }
      write(data, endBytes);
      endBytes = nextEndBytes;
    },
    /** Replaces all lines atomically. The file stays usable if this throws. */
    replace: (lines: readonly string[]): void => {
      try {
        replaceFile(path, `${lines.map((line) => `${line}\n`).join('')}${padding.repeat(reserveBytes)}`);
      } finally {
        // An error can also come after the new file has taken the place of the old one.
        open();
      }
    },
    sync: (): void => {
      fsyncSync(handle);
      if (!isFolderSynced) syncPath(dirname(path));
      isFolderSynced = true;
    },
    close,
  };
}
