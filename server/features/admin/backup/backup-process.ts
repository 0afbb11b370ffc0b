// Runs `skep-server backup` as a child process, because copying and verifying a database blocks its thread.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { type BackupReport, backupReportSchema } from './history.ts';

const timeoutMs = 6 * 3_600_000;

/**
 * @param program the script of `skep-server`.
 * @throws Error with a message for the operator.
 */
export const runBackupProcess = async (
  {
    program,
    dataDir,
    database,
    file,
    recipients,
  }: {
    program: string;
    dataDir: string;
    database: string | null;
    file: string;
    recipients: readonly string[];
  },
  signal: AbortSignal,
): Promise<BackupReport> => {
  const args = [
    ...process.execArgv,
    program,
    'backup',
    '--data',
    dataDir,
    '--to',
    file,
    '--force',
    '--scheduled',
  ];
  // The address can contain a password, and other users can read arguments.
  const env = {
    ...process.env,
    SKEP_DATABASE: database ?? undefined,
    SKEP_BACKUP_RECIPIENT: recipients.join(),
  };
  try {
    const { stdout } = await promisify(execFile)(process.execPath, args, { env, signal, timeout: timeoutMs });
    return backupReportSchema.parse(JSON.parse(stdout));
  } catch (cause) {
    const { stderr = '', killed, signal: exitSignal, code } = Object(cause);
    const message = /^skep-server backup: (.*?)\.?$/m.exec(stderr)?.[1];
    if (message === undefined && killed) throw new Error('the backup did not end within 6 hours');
    throw new Error(message ?? `the backup process ended with ${exitSignal ?? code ?? 'no result'}`, {
      cause,
    });
  }
};
