// Prompts for confirmation before an irreversible change.
import { usageError } from './cli-error.ts';

/** @throws CliError BAD_USAGE if standard input is not a terminal */
export const confirm = async (question: string, hint: string, signal: AbortSignal): Promise<boolean> => {
  if (process.stdin.isTTY !== true) throw usageError('There is no terminal to ask for confirmation.', hint);
  const { createInterface } = await import('node:readline/promises');
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return /^y(es)?$/i.test((await terminal.question(`${question} [y/N] `, { signal })).trim());
  } finally {
    terminal.close();
  }
};
