// Types command lines: `skep` inside this process, which is faster than a hundred processes, and docker's own client.
import { spawn } from 'node:child_process';
import type { ExitState } from '../../../cli/command.ts';
import { normalizeBooleanFlags } from '../../../cli/plain-flags.ts';
import { createProgram } from '../../../cli/program.ts';

export type Typed = { out: string; failure: string | null };

/** As a shell splits them, without variables. */
export const wordsOf = (line: string): string[] =>
  [...line.matchAll(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g)].map(([word]) =>
    word.replace(/'([^']*)'|"([^"]*)"/g, (_, single?: string, double?: string) => single ?? double ?? ''),
  );

/** One at a time, for it takes what is printed from the process's own output. */
export const typeSkep = async (line: string, env: NodeJS.ProcessEnv): Promise<Typed> => {
  const args = ['node', 'skep', ...wordsOf(line)];
  const outcome: ExitState = { status: 'succeeded' };
  const program = createProgram({ exit: outcome, signal: new AbortController().signal, env }, args[2]);
  const told = { out: '', err: '' };
  const earlier = { out: process.stdout.write, err: process.stderr.write };
  process.stdout.write = (text) => {
    told.out += text;
    return true;
  };
  process.stderr.write = (text) => {
    told.err += text;
    return true;
  };
  try {
    await program.parseAsync(normalizeBooleanFlags(program, args));
    const isDone =
      outcome.status === 'succeeded' || (outcome.status === 'open' && args.includes('--no-wait'));
    return { out: told.out, failure: isDone ? null : `${outcome.status}: ${told.err}` };
  } catch (error) {
    return { out: told.out, failure: `${(error as Error).message}\n${told.err}` };
  } finally {
    process.stdout.write = earlier.out;
    process.stderr.write = earlier.err;
  }
};

export const typeDocker = async (line: string, socket: string, input = ''): Promise<Typed> => {
  const child = spawn('docker', ['--host', `unix://${socket}`, ...wordsOf(line)], { env: process.env });
  const told = { out: '', err: '' };
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    told.out += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    told.err += text;
  });
  child.stdin.end(input);
  const code = await new Promise((resolve) => child.once('close', resolve));
  return { out: told.out, failure: code === 0 ? null : told.err };
};
