// Finds npm and checks what it installed. Imports no packages: it runs before `npm ci`.
import { existsSync, readFileSync } from 'node:fs';

/** @typedef {Record<string, { version?: string, integrity?: string, optional?: boolean }>} LockedPackages */

/** @type {(path: string) => LockedPackages | undefined} */
const readLockFile = (path) =>
  existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).packages : undefined;

/** Compares package-lock.json with the hidden lock file in which npm records what it installed. */
export const arePackagesInstalled = () => {
  const locked = readLockFile('package-lock.json') ?? {};
  const installed = readLockFile('node_modules/.package-lock.json');
  if (!installed) return false;
  return Object.entries(locked).every(([path, { version, integrity, optional }]) => {
    if (path === '') return true;
    const actual = installed[path];
    return actual ? actual.version === version && actual.integrity === integrity : optional === true;
  });
};

/**
 * The command and leading arguments of the npm that started this script, or else of the one in PATH.
 *
 * @type {[string, ...string[]]}
 */
export const npmCommand = process.env.npm_execpath?.endsWith('.js')
  ? [process.execPath, process.env.npm_execpath]
  : ['npm'];
