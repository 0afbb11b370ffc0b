// Writes files so that they survive a power cut intact.
import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { syncPath } from '../shared/sync-path.ts';

/** Writes a file and syncs its content. If that fails, the file is removed, so that it takes no space on a full disk. */
export function writeSyncedFile(path: string, content: string | Buffer, mode: number): void {
  const handle = openSync(path, 'w', mode);
  try {
    writeFileSync(handle, content);
    fsyncSync(handle);
  } catch (error) {
    rmSync(path, { force: true });
    throw error;
  } finally {
    closeSync(handle);
  }
}

/**
 * Replaces a file atomically, with mode 0600: readers and crashes see either the old or the new content. A
 * file that already has this content is not written, which saves an fsync at startup.
 */
export function replaceFile(path: string, content: string): void {
  if (existsSync(path) && readFileSync(path, 'utf8') === content) return;
  const temporary = `${path}.new`;
  writeSyncedFile(temporary, content, 0o600);
  renameSync(temporary, path);
  syncPath(dirname(path));
}
