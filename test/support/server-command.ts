// Runs a subcommand of the built server, as an operator does.
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { getServerNodeFlags } from '../../lab/processes.ts';

const program = fileURLToPath(new URL('../../dist/server.cjs', import.meta.url));

export type ServerCommandResult = {
  code: number | null;
  signal: NodeJS.Signals | null;
  stdout: Buffer;
  /** Standard output and error, as text. */
  text: string;
};

/** @param uid the user to run as; by default the one that runs the test. */
export const runServerCommand = (
  args: readonly string[],
  { env = {}, uid }: { env?: NodeJS.ProcessEnv; uid?: number } = {},
): Promise<ServerCommandResult> =>
  new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [...getServerNodeFlags(), program, ...args], {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
      ...(uid === undefined ? {} : { uid, gid: uid }),
    });
    const stdoutChunks: Buffer[] = [];
    const stderrChunks: Buffer[] = [];
    child.stdout.on('data', (chunk: Buffer) => stdoutChunks.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => stderrChunks.push(chunk));
    child.once('error', reject);
    child.once('close', (code, signal) => {
      const stdout = Buffer.concat(stdoutChunks);
      resolve({ code, signal, stdout, text: stdout.toString() + Buffer.concat(stderrChunks).toString() });
    });
  });
