// Outputs a one-time secret: to a file that only its owner can read, or as the only line of standard output.
import { existsSync, writeFileSync } from 'node:fs';
import { toSingleLine } from '../../shared/printable.ts';
import { CliError, usageError } from '../cli-error.ts';
import type { Session } from '../session.ts';

/**
 * Call this before creating the secret, because a later error would lose it.
 * @throws CliError BAD_USAGE
 */
export const checkSecretOutput = (session: Session, path: string | undefined): void => {
  if (path === undefined) return;
  if (session.format === 'json') throw usageError('Use either --output or --format json, not both.');
  if (existsSync(path)) throw usageError(`${path} already exists.`, 'Choose a new file name');
};

/**
 * @param messages notes for the user, printed to standard error
 * @param warnings follow the messages, and are also printed with --quiet
 * @returns the lines to print to standard output
 */
export const outputSecret = (
  session: Session,
  secret: string | null,
  path: string | undefined,
  messages: readonly string[],
  warnings: readonly string[] = [],
): string[] => {
  if (secret === null)
    throw new CliError(
      'failed',
      'SHOWN_BEFORE',
      'The secret was shown before, or its answer was lost on the way.',
      'Create another one, without --idempotency-key or with a new one, and remove this one',
    );
  if (!session.quiet) for (const line of messages) session.err(toSingleLine(line));
  for (const warning of warnings) session.err(`Warning: ${warning}`);
  if (path === undefined) return [secret];
  try {
    writeFileSync(path, `${secret}\n`, { mode: 0o600, flag: 'wx' });
  } catch (error) {
    throw usageError(
      `Cannot write ${path} (${(error as NodeJS.ErrnoException).code}). The new secret is lost.`,
      'Choose a new file name and create another secret',
    );
  }
  return [];
};
