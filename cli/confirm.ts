// Prompts for confirmation before an irreversible change.

import { toSingleLine } from '../shared/printable.ts';
import { interruptedBeforeChange, usageError } from './cli-error.ts';

/** @throws CliError BAD_USAGE if standard input is not a terminal, INTERRUPTED after Ctrl-C or Ctrl-D */
export const confirm = async (question: string, hint: string, signal: AbortSignal): Promise<boolean> => {
  if (process.stdin.isTTY !== true) throw usageError('There is no terminal to ask for confirmation.', hint);
  const { createInterface } = await import('node:readline/promises');
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  // Older versions of Node leave the question pending when Ctrl-C or Ctrl-D closes the interface.
  const closed = new AbortController();
  terminal.once('close', () => closed.abort());
  try {
    const answer = await terminal.question(`${toSingleLine(question)} [y/N] `, {
      signal: AbortSignal.any([signal, closed.signal]),
    });
    return /^y(es)?$/i.test(answer.trim());
  } catch (error) {
    throw error instanceof Error && error.name === 'AbortError' ? interruptedBeforeChange() : error;
  } finally {
    terminal.close();
  }
};
