// Content hashes, which tell whether generated code or the build is stale. Imports no packages: it runs before `npm ci`.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** @type {(path: string) => string[]} */
const listFiles = (path) =>
  statSync(path).isDirectory()
    ? readdirSync(path)
        // Generated files are derived from the others and may not exist yet.
        .filter((name) => name !== 'generated')
        .sort()
        .flatMap((name) => listFiles(join(path, name)))
    : [path];

/**
 * Returns the SHA-256 (hex) of the names and contents of files, recursing into folders. A missing path is part of the hash.
 *
 * @param {readonly string[]} paths relative to the working directory
 */
export const hashFiles = (paths) => {
  const hash = createHash('sha256');
  for (const file of paths.flatMap((path) => (existsSync(path) ? listFiles(path) : [`${path} is missing`]))) {
    hash.update(`${file}\0`);
    if (existsSync(file)) hash.update(readFileSync(file));
  }
  return hash.digest('hex');
};

/**
 * Returns the hash in a stamp file, or null if the step has not run.
 *
 * @param {string} path
 */
export const readStamp = (path) => (existsSync(path) ? readFileSync(path, 'utf8') : null);
