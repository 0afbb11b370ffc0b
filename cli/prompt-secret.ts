// Prompts for a secret on the terminal without echoing the input.
import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { CliError, usageError } from './cli-error.ts';

/** @throws CliError if the line is empty, or if the input ends or is interrupted before a line is entered */
export const promptSecret = (question: string): Promise<string> =>
  new Promise((resolve, reject) => {
    const mutedOutput = new Writable({ write: (_chunk, _encoding, done) => done() });
    const terminal = createInterface({ input: process.stdin, output: mutedOutput, terminal: true });
    process.stderr.write(question);
    terminal.once('line', (line) => {
      if (line === '') reject(usageError('Nothing entered.'));
      else resolve(line);
      terminal.close();
    });
    terminal.once('SIGINT', () => terminal.close());
    terminal.once('close', () => {
      process.stderr.write('\n');
      reject(new CliError('interrupted', 'INTERRUPTED', 'Cancelled. Nothing was changed.'));
    });
  });
