import { closeSync, fsyncSync, openSync } from 'node:fs';

/**
 * Flushes a file's contents, or a folder's entries, to disk. Without it, a new or renamed file can be lost in
 * a power cut.
 */
export const syncPath = (path: string): void => {
  const handle = openSync(path, 'r');
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
};
