// The entry point of `skep`: runs the command line and sets the exit code.

import type { Command } from 'commander';
import { normalizeBooleanFlags } from './boolean-flags.ts';
import type { ExitState } from './command.ts';
import { toExitCode } from './command.ts';
import type { ExitStatus } from './exit-codes.ts';
import { formatError } from './output/format-finding.ts';
import { printError, reportError } from './output/report-error.ts';
import { createProgram } from './program.ts';

const interrupt = new AbortController();
const exit: ExitState = { status: 'succeeded' };
// The first Ctrl-C stops waiting gracefully; the second one exits the process.
process.once('SIGINT', () => {
  interrupt.abort();
  process.once('SIGINT', () => process.exit(toExitCode('interrupted')));
});
// EPIPE means that the reader has all it needs, as in `skep node ls | head -1`.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(0);
  const hint = 'The change itself may be done. Check: skep op ls';
  printError(formatError('OUTPUT_LOST', `Cannot write the output (${error.code}).`, hint));
  process.exit(toExitCode('failed'));
});

const formatCommandPath = (command: Command): string =>
  command.parent ? `${formatCommandPath(command.parent)} ${command.name()}` : command.name();

const run = async (): Promise<ExitStatus> => {
  let commandPath: string | undefined;
  try {
    const args = process.argv.slice(2);
    const isCompletion = args[0] === 'complete' && args[1] === '--';
    const runtime = { exit, signal: interrupt.signal, env: process.env };
    // The last word of a completion may be unfinished, so it does not select a command.
    const program = await createProgram(runtime, isCompletion ? args.slice(2, -1) : args);
    program.hook('preAction', (_, command) => {
      commandPath = formatCommandPath(command);
    });
    if (isCompletion) {
      const { complete } = await import('./complete.ts');
      await complete(program, args.slice(2), process.env);
    } else await program.parseAsync(normalizeBooleanFlags(program, process.argv));
    return exit.status;
  } catch (error) {
    return reportError(error, commandPath);
  }
};

run().then((status) => {
  process.exitCode = exit.code ?? toExitCode(status);
  // A failed write is reported in a later turn of the event loop.
  process.stdout.write('', () => setImmediate(() => process.exit()));
});
