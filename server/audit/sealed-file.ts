// Names, locates and hashes the files of sealed segments.
import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { join } from 'node:path';

/**
 * The name of a file that has no seal yet, so that a file left by a killed process is not mistaken for a
 * sealed one.
 */
export const toUnsealedName = (file: string): string => `unsealed-${file}`;

/** Returns the hex SHA-256 of a file. */
export const hashFile = async (path: string): Promise<string> => {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer);
  return hash.digest('hex');
};

/**
 * Returns the path of a sealed file, even if the server was killed before renaming it, or null if it is
 * missing. Names that lead to another folder are rejected, because a foreign database could contain any name.
 */
export const findSealedFile = (folder: string, file: string): string | null =>
  /^\w[\w.-]*$/.test(file)
    ? ([join(folder, file), join(folder, toUnsealedName(file))].find((path) => existsSync(path)) ?? null)
    : null;
