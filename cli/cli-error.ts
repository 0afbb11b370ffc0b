// The CLI's error class, with an exit status, a message and a hint.
import type { ExitStatus } from './exit-codes.ts';

/** An error that the CLI itself detects. main.ts prints it. */
export class CliError extends Error {
  readonly exitStatus: ExitStatus;
  readonly code: string;
  readonly hint: string | null;

  constructor(exitStatus: ExitStatus, code: string, message: string, hint: string | null = null) {
    super(message);
    this.name = 'CliError';
    this.exitStatus = exitStatus;
    this.code = code;
    this.hint = hint;
  }
}

/** Creates the error for an invalid command line. */
export const usageError = (message: string, hint: string | null = null): CliError =>
  new CliError('usage', 'BAD_USAGE', message, hint);

export const notFoundError = (message: string, hint: string | null = null): CliError =>
  new CliError('failed', 'NOT_FOUND', message, hint);

export const clusterNotFoundError = (name: string): CliError =>
  notFoundError(`There is no cluster ${name}.`, 'List clusters: skep cluster ls');

export const serviceNotFoundError = (name: string): CliError =>
  notFoundError(`There is no service ${name}.`, 'List services: skep service ls');

export const sessionEndedError = (loginCommand: string): CliError =>
  new CliError(
    'denied',
    'UNAUTHENTICATED',
    'Your session has expired or was ended.',
    `Log in again: ${loginCommand}. An operation that has started continues: skep op ls`,
  );

export const interruptedBeforeChange = (): CliError =>
  new CliError('interrupted', 'INTERRUPTED', 'Stopped. The change was not made.');

/**
 * Prints the items that were found, then reports the missing ones, as the Docker CLI does.
 *
 * @param results contains a CliError in place of each missing item
 * @throws CliError if an item is missing
 */
export const showFound = async <Item>(
  results: readonly (Item | CliError)[],
  show: (found: readonly Item[]) => void | Promise<void>,
): Promise<void> => {
  const missing = results.filter((result) => result instanceof CliError);
  const found = results.filter((result): result is Item => !(result instanceof CliError));
  if (found.length > 0) await show(found);
  const [first] = missing;
  if (first) throw notFoundError(missing.map(({ message }) => message).join(' '), first.hint);
};

/** A secret is returned only once, so a call that reuses an idempotency key does not receive it again. */
export const secretAlreadyShownError = (operationId: string): CliError =>
  new CliError(
    'failed',
    'SHOWN_BEFORE',
    `The secret of operation ${operationId} was already shown.`,
    'Run the command again without --idempotency-key, or with a new one',
  );
