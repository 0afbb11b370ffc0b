// Reads the contents of files through one `git cat-file --batch`, which ends when it is idle.
import type { Clock } from '../../../../../shared/clock.ts';
import { killProgram, startProgram } from './run-program.ts';

type PendingRead = (content: Buffer | null) => void;

const idleMs = 2_000;

/** A response is the line `ID TYPE SIZE`, the content and a newline, or the line `ID missing`. */
const createResponseParser = (onResponse: PendingRead) => {
  let chunks: Buffer[] = [];
  let bytes = 0;
  let neededBytes = 0;
  return (chunk: Buffer): void => {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes < neededBytes) return;
    let rest = Buffer.concat(chunks);
    for (let start = rest.indexOf('\n') + 1; start > 0; start = rest.indexOf('\n') + 1) {
      const size = rest.toString('latin1', 0, start - 1).split(' ')[2];
      neededBytes = size === undefined ? start : start + Number(size) + 1;
      if (rest.length < neededBytes) break;
      onResponse(size === undefined ? null : rest.subarray(start, neededBytes - 1));
      rest = rest.subarray(neededBytes);
      neededBytes = 0;
    }
    chunks = [rest];
    bytes = rest.length;
  };
};

export const createBlobReader = (gitDir: string, clock: Clock) => {
  const startBatch = () => {
    const child = startProgram('git', ['--git-dir=.', 'cat-file', '--batch'], { cwd: gitDir });
    const pending: PendingRead[] = [];
    let cancelIdle = (): void => undefined;
    const release = (): void => {
      cancelIdle();
      if (current?.child === child) current = null;
    };
    const onResponse: PendingRead = (content) => {
      pending.shift()?.(content);
      if (pending.length > 0) return;
      cancelIdle = clock.after(clock.workTimeoutMs(idleMs), () => {
        release();
        child.stdin.end();
      });
    };
    child.stdout.on('data', createResponseParser(onResponse));
    child.stderr.resume();
    child
      .on('error', () => undefined)
      .once('close', () => {
        release();
        for (const resolve of pending.splice(0)) resolve(null);
      });
    const read = (id: string): Promise<Buffer | null> =>
      new Promise((resolve) => {
        cancelIdle();
        pending.push(resolve);
        child.stdin.write(`${id}\n`);
      });
    return { child, read };
  };
  let current: {
    child: ReturnType<typeof startProgram>;
    read: (id: string) => Promise<Buffer | null>;
  } | null = null;
  return {
    /** Returns null if the object is missing or damaged. */
    read: (id: string): Promise<Buffer | null> => {
      current ??= startBatch();
      return current.read(id);
    },
    /** Ends the process. The next read starts another. */
    reset: (): void => {
      if (current) killProgram(current.child);
      current = null;
    },
  };
};
