// Pastes a printed command into a real shell, in which `skep` only reports its arguments.
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const standIn = String.raw`skep() { printf '%s\0' "$@"; }`;

/** Returns the arguments that `skep` got, and the files that the command created in its empty working folder. */
export const pasteCommand = async (
  command: string,
  shell = 'bash',
): Promise<{ args: string[]; files: string[] }> => {
  const cwd = mkdtempSync(join(tmpdir(), 'skep-paste-'));
  try {
    const env = { PATH: process.env.PATH };
    const { stdout } = await promisify(execFile)(shell, ['-c', `${standIn}\n${command}`], { cwd, env });
    return { args: stdout.split('\0').slice(0, -1), files: readdirSync(cwd) };
  } finally {
    rmSync(cwd, { recursive: true });
  }
};
