// Creates a folder with its parents.
import { existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * The new folders are accessible only to their owner. Node's `recursive` option is not used, because it never
 * returns on a file system that reports ENOENT for each new folder, as /proc does.
 *
 * @throws Error when the folder cannot be created.
 */
export const createFolder = (path: string): void => {
  if (existsSync(path)) return;
  createFolder(dirname(path));
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    // Another process may have created it meanwhile.
    if (!existsSync(path)) throw error;
  }
};
