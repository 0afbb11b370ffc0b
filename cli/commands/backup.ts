// `skep backup`: shows the last and the next backup of the server.
import type { Command } from 'commander';
import { toSingleLine } from '../../shared/printable.ts';
import { CliError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { BackupStatusDocument, type BackupStatusFieldsFragment } from '../generated/documents.ts';
import { isUnknownQueryError } from '../older-server.ts';
import { formatTimeAgo } from '../output/print.ts';
import type { Session } from '../session.ts';

const fetchStatus = async (session: Session): Promise<BackupStatusFieldsFragment> => {
  const { backupStatus } = await session.request(BackupStatusDocument, {}).catch((error: unknown) => {
    if (!isUnknownQueryError(error)) throw error;
    throw new CliError(
      'failed',
      'UNSUPPORTED',
      'This server is too old to report its backups.',
      'See whether they fail or are late: skep problems',
    );
  });
  if (backupStatus) return backupStatus;
  throw new CliError(
    'denied',
    'FORBIDDEN',
    'Backups belong to the whole server, and your key is limited to some clusters.',
    'Use a key for all clusters',
  );
};

const formatStatus = ({ last, folder, nextAt, failure }: BackupStatusFieldsFragment): string[] => [
  `Last backup:  ${last ? `${formatTimeAgo(last.at)}, ${last.isEncrypted ? 'encrypted' : 'not encrypted'}` : 'none'}`,
  ...(last ? [`File:         ${toSingleLine(last.file ?? 'written to standard output')}`] : []),
  folder === null
    ? 'Next backup:  not scheduled; set SKEP_BACKUP_DIR on the server and restart it'
    : `Next backup:  ${nextAt ?? 'due now'}, to ${toSingleLine(folder)}`,
  ...(failure
    ? [`Failing:      first ${formatTimeAgo(failure.since)}: ${toSingleLine(failure.message)}`]
    : []),
  'To make one now, run on the server: skep-server backup --to FOLDER',
];

export const addBackup = (runtime: CliRuntime, program: Command): void => {
  addSubcommand(
    runtime,
    program,
    'backup',
    {
      summary: 'Show the last and the next backup of the server',
      examples: ['backup', 'backup --format json'],
    },
    noOptions,
    async (session) => {
      const status = await fetchStatus(session);
      if (session.format === 'json') session.out(JSON.stringify(status, null, 2));
      else if (!session.quiet) session.out(formatStatus(status).join('\n'));
      else if (status.last?.file) session.out(toSingleLine(status.last.file));
      return status.last && !status.failure ? 'succeeded' : 'differs';
    },
  );
};
