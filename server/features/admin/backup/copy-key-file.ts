// Copies a key or certificate out of a data folder, accepting only regular files.
import { closeSync, constants, fstatSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { cannotProceed } from './backup-error.ts';

/**
 * Root may back up a folder that another user owns. With a symbolic link, that user could have root copy a
 * file that the user cannot read, and a pipe would block the backup forever. The type is checked on the open
 * descriptor, so that the file cannot be swapped before it is read.
 * @throws BackupError of kind `cannot`.
 */
export const copyKeyFile = (from: string, to: string): void => {
  const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;
  let fd: number;
  try {
    fd = openSync(from, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ELOOP')
      throw cannotProceed(
        `${from} is a symbolic link, which backups do not follow; replace it with the file, or set the file’s path in the settings and delete the link`,
        error,
      );
    throw error;
  }
  try {
    if (!fstatSync(fd).isFile()) throw cannotProceed(`${from} is not a file; remove it`);
    writeFileSync(to, readFileSync(fd), { flag: 'wx', mode: 0o600 });
  } finally {
    closeSync(fd);
  }
};
