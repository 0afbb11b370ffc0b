// Runs command lines with docker's own CLI, and with `skep` inside this process, which is faster than a
// hundred child processes.
import { spawn } from 'node:child_process';
import { normalizeBooleanFlags } from '../../../cli/boolean-flags.ts';
import type { ExitState } from '../../../cli/command.ts';
import { createProgram } from '../../../cli/program.ts';

export type CommandOutput = { out: string; failure: string | null };

/** Splits a line as a shell does, without expanding variables. */
const splitShellWords = (line: string): string[] =>
  [...line.matchAll(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g)].map(([word]) =>
    word.replace(/'([^']*)'|"([^"]*)"/g, (_, single?: string, double?: string) => single ?? double ?? ''),
  );

/** Calls must not overlap, because the output is captured by patching this process's stdout and stderr. */
export const runSkep = async (line: string, env: NodeJS.ProcessEnv): Promise<CommandOutput> => {
  const args = ['node', 'skep', ...splitShellWords(line)];
  const outcome: ExitState = { status: 'succeeded' };
  const program = await createProgram(
    { exit: outcome, signal: new AbortController().signal, env },
    args.slice(2),
  );
  const captured = { out: '', err: '' };
  const originalWrite = { out: process.stdout.write, err: process.stderr.write };
  process.stdout.write = (text) => {
    captured.out += text;
    return true;
  };
  process.stderr.write = (text) => {
    captured.err += text;
    return true;
  };
  try {
    await program.parseAsync(normalizeBooleanFlags(program, args));
    const isDone =
      outcome.status === 'succeeded' || (outcome.status === 'open' && args.includes('--no-wait'));
    return { out: captured.out, failure: isDone ? null : `${outcome.status}: ${captured.err}` };
  } catch (error) {
    return { out: captured.out, failure: `${(error as Error).message}\n${captured.err}` };
  } finally {
    process.stdout.write = originalWrite.out;
    process.stderr.write = originalWrite.err;
  }
};

export const runDocker = async (line: string, socket: string, input = ''): Promise<CommandOutput> => {
  const child = spawn('docker', ['--host', `unix://${socket}`, ...splitShellWords(line)], {
    env: process.env,
  });
  const captured = { out: '', err: '' };
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    captured.out += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    captured.err += text;
  });
  child.stdin.end(input);
  const code = await new Promise((resolve) => child.once('close', resolve));
  return { out: captured.out, failure: code === 0 ? null : captured.err };
};
