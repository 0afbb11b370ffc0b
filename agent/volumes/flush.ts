// Writes the host's page cache to disk. The engine does not do that after an import, and Node has no call for it.
// sync(2) covers all file systems of the kernel and needs no privilege, so it also works from a container or a sandbox.
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { getErrorMessage } from '../../shared/error-message.ts';
import { CommandFailure } from '../commands/failure.ts';

/** A network file system whose server is down blocks `sync` for good. */
const timeoutMs = 30 * 60_000;

const flushIntervalBytes = 32 * 2 ** 20;

const isExecutable = (path: string): boolean => {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
};

export const findSyncProgram = (): string | null =>
  (process.env.PATH ?? '/usr/bin:/bin')
    .split(delimiter)
    .filter((folder) => folder.startsWith('/'))
    .map((folder) => join(folder, 'sync'))
    .find(isExecutable) ?? null;

/** @throws CommandFailure FLUSH_FAILED */
export function requireSyncProgram(): string {
  const program = findSyncProgram();
  if (program === null)
    throw new CommandFailure('REFUSED', 'FLUSH_FAILED', 'the agent cannot find the program sync');
  return program;
}

/** @throws CommandFailure FLUSH_FAILED */
export async function flushDisks(program: string, signal: AbortSignal): Promise<void> {
  // The module is not imported, so that an agent that copies nothing does not load it.
  const { spawn } = process.getBuiltinModule('node:child_process');
  await new Promise<void>((resolve, reject) => {
    // A process that waits for a disk ignores signals, so the timeout must not wait for its exit.
    const deadline = AbortSignal.timeout(timeoutMs);
    const child = spawn(program, { stdio: 'ignore', env: {}, signal: AbortSignal.any([signal, deadline]) });
    child.once('error', (error) =>
      reject(deadline.aborted ? new Error('it did not end within 30 minutes') : error),
    );
    child.once('exit', (code, signalName) =>
      code === 0 ? resolve() : reject(new Error(`it exited with ${code ?? signalName}`)),
    );
  }).catch((error: unknown) => {
    throw new CommandFailure('FAILED', 'FLUSH_FAILED', `sync failed: ${getErrorMessage(error)}`);
  });
}

/**
 * Flushes while data arrives. Otherwise the kernel writes gigabytes at once, and every program on the host that
 * commits to the same disk has to wait for that, such as a database or a manager.
 * @returns a function to call with the size of each chunk. It never waits, and only the final flush reports errors.
 */
export function createBackgroundFlusher(program: string, signal: AbortSignal): (bytes: number) => void {
  let unflushedBytes = 0;
  let isFlushing = false;
  return (bytes) => {
    unflushedBytes += bytes;
    if (isFlushing || unflushedBytes < flushIntervalBytes) return;
    unflushedBytes = 0;
    isFlushing = true;
    flushDisks(program, signal).then(
      () => {
        isFlushing = false;
      },
      // After a timeout, the process is still there, so no further one is started.
      () => {},
    );
  };
}
