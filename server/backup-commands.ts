import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Command } from 'commander';
import * as z from 'zod';
import { sh } from '../shared/shell-quote.ts';
import { sendLocalRequest } from './api/local-requests.ts';
import { createBackup } from './features/admin/backup/create-backup.ts';
import { formatManifest } from './features/admin/backup/format-manifest.ts';
import { formatNextSteps, formatRevocations } from './features/admin/backup/format-next-steps.ts';
import type { BackupReport } from './features/admin/backup/history.ts';
import type { Manifest } from './features/admin/backup/manifest.ts';
import { moveToPostgres, moveToSqlite } from './features/admin/backup/move.ts';
import { recipientListSchema } from './features/admin/backup/recipients.ts';
import { restoreBackup } from './features/admin/backup/restore.ts';
import { verifyBackup } from './features/admin/backup/verify.ts';
import { assertExistingKeyMatches } from './features/admin/startup/check-key.ts';
import { privateDataFolder, systemdDataFolder, unitPath } from './install/paths.ts';
import { validateAddress } from './platform/database/postgres/addresses.ts';
import { print, printToStderr } from './platform/print.ts';
import { version } from './version.ts';

const warnAboutAuditLog = ({ auditFault }: Pick<Manifest, 'auditFault'>): void => {
  if (auditFault !== undefined) printToStderr(`warning: the audit log failed its check: ${auditFault}`);
};

/** A server that lost its data starts empty, and its first scheduled backup is then the newest in the folder. */
const noteEmptyBackup = ({ records }: Manifest): void => {
  if (records.Host === 0)
    printToStderr(
      'note: this backup has no hosts; if the server had already lost its data, use an older one',
    );
};

const recordTimeoutMs = 10_000;
const recordResponseSchema = z.object({ recipients: z.array(z.string()) });

export type BackupOptions = {
  data: string;
  database?: string;
  to?: string;
  verify?: string;
  force?: boolean;
  recipient?: string;
  identity?: string;
  /** The server started this process, and reads the result from its standard output. */
  scheduled?: boolean;
};

export const runBackup = async (
  options: BackupOptions,
  command: Command,
  migrations: string,
): Promise<void> => {
  if (options.verify !== undefined) {
    const manifest = await verifyBackup(options.verify, { migrations, identity: options.identity });
    warnAboutAuditLog(manifest);
    noteEmptyBackup(manifest);
    return print(`${options.verify} is a valid backup:\n${formatManifest(manifest)}`);
  }
  if (options.to === undefined) return command.error('error: use --to FILE, --to FOLDER or --to -');
  const toStdout = options.to === '-';
  if (toStdout && process.stdout.isTTY)
    command.error('error: --to - writes the backup to standard output; redirect that to a file or program');
  const recipients = recipientListSchema.safeParse(options.recipient ?? '');
  if (!recipients.success) return command.error(`error: --recipient: ${recipients.error.issues[0]?.message}`);
  const data = resolve(options.data);
  const { manifest, file, skippedFiles } = await createBackup({
    data,
    postgres: options.database ?? null,
    to: toStdout ? process.stdout : options.to,
    force: options.force ?? false,
    recipients: recipients.data,
    migrations,
    version,
    now: new Date(),
  });
  const report: BackupReport = {
    file: file && resolve(file),
    isEncrypted: recipients.data.length > 0,
    auditFault: manifest.auditFault ?? null,
  };
  if (options.scheduled) return print(JSON.stringify(report));
  // Standard output may be the backup itself.
  (toStdout ? printToStderr : print)(
    `${file ?? 'The backup'} is saved and verified${toStdout ? ' while it was written' : ''}:\n${formatManifest(manifest)}`,
  );
  for (const name of skippedFiles)
    printToStderr(`note: ${name} in the data folder is not from Skep, so the backup does not contain it`);
  warnAboutAuditLog(manifest);
  const response = await sendLocalRequest(
    data,
    'record-backup',
    report,
    AbortSignal.timeout(recordTimeoutMs),
  ).catch(() =>
    printToStderr('note: no running server recorded this backup, so skep problems does not know of it'),
  );
  const serverRecipients = recordResponseSchema.safeParse(response).data?.recipients.join(',');
  if (serverRecipients && !report.isEncrypted)
    printToStderr(
      sh`note: this backup is not encrypted; to encrypt it as the server does, add --recipient ${serverRecipients}`,
    );
};

export const runRestore = async (
  { from, to, force = false, identity }: { from: string; to: string; force?: boolean; identity?: string },
  migrations: string,
): Promise<void> => {
  const data = resolve(to);
  const { manifest, previousContentDir, maySuspendEnrolments, pendingRevocations } = await restoreBackup({
    from,
    data,
    force,
    migrations,
    identity,
  });
  if (manifest === null)
    return print(
      `Finished an earlier, interrupted restore of ${data}. To restore ${from} as well, run this again with --force.\n${formatRevocations(data, pendingRevocations).join('\n')}\nIf install commands are suspended once the server runs, check them with skep enrolment ls, then run: skep enrolment confirm --all`,
    );
  print(`${data} is restored:\n${formatManifest(manifest)}`);
  warnAboutAuditLog(manifest);
  noteEmptyBackup(manifest);
  if (previousContentDir !== null) print(`The previous files are in ${previousContentDir}.`);
  if (process.getuid?.() === 0 && statSync(data).uid === 0)
    print('The files belong to root. If the server runs as another user, change their owner (chown -R).');
  const isSystemdFolder = [systemdDataFolder, privateDataFolder].includes(data) && existsSync(unitPath);
  const startCommand = isSystemdFolder
    ? 'systemctl start skep-server'
    : sh`SKEP_DATA_DIR=${data} skep-server`;
  print(formatNextSteps(data, startCommand, pendingRevocations, maySuspendEnrolments));
};

export const runMove = async (
  { to, from, data: folder, force = false }: { to?: string; from?: string; data: string; force?: boolean },
  command: Command,
  migrations: string,
): Promise<void> => {
  const url = to ?? from;
  if (url === undefined)
    return command.error('error: use --to or --from, with the address of a PostgreSQL database');
  const problem = validateAddress(url);
  if (problem !== null) command.error(`error: ${problem}`);
  const data = resolve(folder);
  await assertExistingKeyMatches(data, from ?? null);
  const { head, records, auditFault } = await (to === undefined ? moveToSqlite : moveToPostgres)({
    data,
    url,
    migrations,
    force,
  });
  const rows = Object.values(records).reduce((sum, count) => sum + count, 0);
  const auditResult = ` The audit log is valid on both sides, up to record ${head?.seq ?? 0}.`;
  print(`Moved ${rows} rows.${auditFault === undefined ? auditResult : ''}`);
  warnAboutAuditLog({ auditFault });
  print(
    to === undefined
      ? `Next: remove SKEP_DATABASE from the settings and start the server on ${data}.`
      : 'Next: set SKEP_DATABASE to this address and start the server.',
  );
};
