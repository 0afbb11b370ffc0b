// Runs the built CLI as a child process, as a user does.
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { System } from './system.ts';

export const skepFile = fileURLToPath(new URL('../../dist/skep-launcher.cjs', import.meta.url));

export type CliRunResult = { code: number; out: string; err: string };

export type CliRunner = {
  /** @param line the arguments, split as by a shell: at whitespace, except inside single quotes. */
  (line: string, options?: { env?: NodeJS.ProcessEnv; input?: string }): Promise<CliRunResult>;
  /** Starts the CLI without waiting for it. */
  start(line: string, env?: NodeJS.ProcessEnv): ChildProcess;
  /** The CLI's environment. It inherits only PATH from this process. */
  env: NodeJS.ProcessEnv;
};

export const splitArgs = (line: string): string[] =>
  [...line.matchAll(/(?:'[^']*'|[^\s'])+/g)].map(([word]) => word.replaceAll("'", ''));

/**
 * Creates a runner with its own configuration directory in `dir`.
 * @param program by default the CLI built from this checkout.
 */
export const createCliRunner = (dir: string, settings: NodeJS.ProcessEnv, program = skepFile): CliRunner => {
  const home = mkdtempSync(join(dir, 'home-'));
  const env = { PATH: process.env.PATH, HOME: home, XDG_CONFIG_HOME: join(home, 'config'), ...settings };
  const start = (line: string, extraEnv: NodeJS.ProcessEnv = {}): ChildProcess =>
    spawn(process.execPath, [program, ...splitArgs(line)], { env: { ...env, ...extraEnv }, cwd: home });
  const run = async (
    line: string,
    { env: extraEnv, input = '' }: { env?: NodeJS.ProcessEnv; input?: string } = {},
  ): Promise<CliRunResult> => {
    const child = start(line, extraEnv);
    const output = { out: '', err: '' };
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      output.out += text;
    });
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      output.err += text;
    });
    // The CLI may exit before it reads its input.
    child.stdin?.on('error', () => undefined).end(input);
    const code = await new Promise<number>((resolve, reject) => {
      child.once('error', reject).once('close', (exitCode) => resolve(exitCode ?? -1));
    });
    return { code, ...output };
  };
  return Object.assign(run, { start, env });
};

/** Creates a runner that is signed in to a system as its first admin. */
export const createAdminCli = (system: Pick<System, 'dir' | 'server'>, program = skepFile): CliRunner =>
  createCliRunner(system.dir, { SKEP_SERVER: system.server.url, SKEP_KEY: system.server.adminKey }, program);
