// Runs git and the programs of OpenSSH, without the server's environment and without a terminal.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';

export type ProgramOptions = { cwd: string; env?: NodeJS.ProcessEnv };
export type ProgramResult = {
  outcome: 'succeeded' | 'failed' | 'aborted' | 'outputTooLarge' | 'notInstalled';
  stdout: Buffer;
  /** The end of the output. */
  stderr: string;
};

const maxOutputBytes = 32 * 1_024 * 1_024;
const maxErrorLength = 8_192;

/** The program gets its own process group, which `killProgram` ends together with its children. */
export const startProgram = (
  program: string,
  args: readonly string[],
  { cwd, env }: ProgramOptions,
): ChildProcessWithoutNullStreams => {
  const child = spawn(program, args, {
    cwd,
    detached: true,
    env: { PATH: process.env.PATH, LC_ALL: 'C', HOME: cwd, GIT_CONFIG_NOSYSTEM: '1', ...env },
  });
  child.stdin.on('error', () => undefined);
  return child;
};

export const killProgram = ({ pid }: ChildProcessWithoutNullStreams): void => {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL');
  } catch {
    // The group has already ended.
  }
};

export const runProgram = (
  program: string,
  args: readonly string[],
  { signal, ...options }: ProgramOptions & { signal: AbortSignal },
): Promise<ProgramResult> =>
  new Promise((resolve) => {
    if (signal.aborted) return resolve({ outcome: 'aborted', stdout: Buffer.alloc(0), stderr: '' });
    const child = startProgram(program, args, options);
    const chunks: Buffer[] = [];
    let bytes = 0;
    let stderr = '';
    let outcome: ProgramResult['outcome'] | null = null;
    const kill = (reason: ProgramResult['outcome']): void => {
      outcome ??= reason;
      killProgram(child);
    };
    const onAbort = (): void => kill('aborted');
    signal.addEventListener('abort', onAbort, { once: true });
    child.stdin.end();
    child.stdout.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > maxOutputBytes) kill('outputTooLarge');
      else chunks.push(chunk);
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr = (stderr + text).slice(-maxErrorLength);
    });
    child.on('error', (error: NodeJS.ErrnoException) => {
      // A missing working directory has the same code as a missing program.
      outcome ??= error.code === 'ENOENT' && existsSync(options.cwd) ? 'notInstalled' : 'failed';
      stderr = error.message;
    });
    child.once('close', (code) => {
      signal.removeEventListener('abort', onAbort);
      outcome ??= code === 0 ? 'succeeded' : 'failed';
      resolve({ outcome, stdout: Buffer.concat(chunks), stderr });
    });
  });
