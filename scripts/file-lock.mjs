// A lock between processes, held as a file with the holder's pid. Imports no packages: it runs before `npm ci`.
import { linkSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

/** @type {(error: unknown, code: string) => boolean} */
const hasCode = (error, code) => error instanceof Error && 'code' in error && error.code === code;

/** @param {number} pid */
const isAlive = (pid) => {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return hasCode(error, 'EPERM');
  }
};

/** @param {string} path */
const readHolder = (path) => {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return null;
  }
};

/** @type {(path: string, pidFile: string) => boolean} */
const tryAcquire = (path, pidFile) => {
  try {
    // A hard link creates the lock together with its content, atomically.
    linkSync(pidFile, path);
    return true;
  } catch (error) {
    if (!hasCode(error, 'EEXIST')) throw error;
    return false;
  }
};

/**
 * Removes the lock of a dead process. If another process has acquired the lock meanwhile, its lock is restored.
 *
 * @type {(path: string, holder: string) => void}
 */
const removeStaleLock = (path, holder) => {
  const renamed = `${path}.${process.pid}.old`;
  try {
    renameSync(path, renamed);
    if (readHolder(renamed) !== holder) tryAcquire(path, renamed);
    rmSync(renamed, { force: true });
  } catch {
    // Another process removed it first.
  }
};

/**
 * Waits for the lock and holds it while `task` runs.
 *
 * @template T
 * @param {string} path of the lock file
 * @param {(line: string) => void} print is called once if another process holds the lock
 * @param {() => Promise<T>} task
 * @returns {Promise<T>}
 */
export const withLock = async (path, print, task) => {
  mkdirSync(dirname(path), { recursive: true });
  const pidFile = `${path}.${process.pid}`;
  writeFileSync(pidFile, `${process.pid}\n`);
  let hasPrinted = false;
  try {
    while (!tryAcquire(path, pidFile)) {
      const holder = readHolder(path);
      if (holder !== null && !isAlive(Number(holder))) removeStaleLock(path, holder);
      else if (!hasPrinted && holder !== null) {
        print(
          `waiting for process ${holder.trim()}, which prepares this checkout (remove ${path} if it does not)`,
        );
        hasPrinted = true;
      }
      await delay(100);
    }
    try {
      return await task();
    } finally {
      rmSync(path, { force: true });
    }
  } finally {
    rmSync(pidFile, { force: true });
  }
};
