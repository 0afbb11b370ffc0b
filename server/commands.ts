// The subcommands of `skep-server`: their options, help, output and exit codes.

import { randomBytes } from 'node:crypto';
import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command, CommanderError, Option } from 'commander';
import * as z from 'zod';
import { getErrorMessage } from '../shared/error-message.ts';
import { sh } from '../shared/shell-quote.ts';
import { sendLocalRequest } from './api/local-requests.ts';
import { type BackupOptions, runBackup, runMove, runRestore } from './backup-commands.ts';
import { BackupError } from './features/admin/backup/backup-error.ts';
import { serverKeyFileName } from './features/admin/backup/data-folder.ts';
import { prepareFreshStart } from './features/admin/startup/fresh-start.ts';
import { addInstallAction } from './install/command.ts';
import { systemdDataFolder } from './install/paths.ts';
import { validateAddress } from './platform/database/postgres/addresses.ts';
import { armFailpoints } from './platform/failpoints.ts';
import { print, printToStderr } from './platform/print.ts';
import { verifyAudit, usage as verifyAuditHelp } from './verify-audit.ts';
import { minNodeMajor, version } from './version.ts';
import type { DataOptions } from './wiring/exclusive-database.ts';

const linkResponseSchema = z.object({ link: z.string() });

/** Hints print these commands without `--data`, and a shell lacks the SKEP_DATA_DIR that the systemd unit sets. */
const findServerFolder = (data: string, command: Command): string =>
  command.getOptionValueSource('data') === 'default' &&
  // The demo of a checkout also creates ./data, without a server directly in it.
  !existsSync(join(data, serverKeyFileName)) &&
  // The folder is a link that only root can follow.
  lstatSync(systemdDataFolder, { throwIfNoEntry: false })
    ? systemdDataFolder
    : resolve(data);

const printSignInLink = async ({ data }: { data: string }, command: Command): Promise<void> => {
  const response = await sendLocalRequest(findServerFolder(data, command), 'sign-in-link', {});
  print(linkResponseSchema.parse(response).link);
};

/** Reads the password from a file or standard input. Without either, it generates one and prints it. */
const resetPassword = async (
  account: string,
  {
    data,
    passwordFile: file,
    removeSecondFactor,
  }: { data: string; passwordFile?: string; removeSecondFactor?: boolean },
  command: Command,
): Promise<void> => {
  if (file === '-' && process.stdin.isTTY)
    command.error('error: standard input is a terminal, which would show the password: leave the option out');
  const password =
    file === undefined
      ? randomBytes(15).toString('base64url')
      : readFileSync(file === '-' ? 0 : file, 'utf8').replace(/\r?\n$/, '');
  const folder = findServerFolder(data, command);
  await sendLocalRequest(folder, 'set-password', { account, password });
  printToStderr(`The password of ${account} is set, and its sessions have ended.`);
  if (file === undefined) {
    printToStderr('The new password is:');
    print(password);
  }
  if (!removeSecondFactor) return;
  await sendLocalRequest(folder, 'remove-second-factor', { account });
  printToStderr(`${account} now signs in without a second factor.`);
};

const exitCodes = { invalidBackup: 1, failed: 2, usage: 64 } as const;
const failureHelp = 'it failed; the message says why and what to do';

export const createProgram = (migrations: string): Command => {
  const program = new Command('skep-server')
    .version(version, '-v, --version')
    .showHelpAfterError()
    .exitOverride()
    .configureOutput({ outputError: (text, write) => write(text.replace(/^error: /, 'skep-server: ')) })
    .addHelpText('after', '\nWithout a command it starts the server.');
  const addCommand = (
    syntax: string,
    summary: string,
    description: string,
    examples: readonly string[],
    codes: Readonly<Record<number, string>> = { 0: 'done', 2: failureHelp },
  ): Command => {
    const command = program.command(syntax).summary(summary).description(description);
    const lines = Object.entries({ ...codes, [exitCodes.usage]: 'wrong usage' });
    return command
      .showHelpAfterError(sh`For help, run: skep-server ${command.name()} --help`)
      .addHelpText('after', examples.length > 0 ? `\nExamples\n  ${examples.join('\n  ')}` : '')
      .addHelpText(
        'after',
        `\nExit codes\n${lines.map(([code, text]) => `  ${code.padEnd(3)} ${text}`).join('\n')}`,
      );
  };
  const backupExitCodes = { 0: 'done', 1: 'the backup is not valid', 2: failureHelp };
  const identityOption = ['--identity <file>', 'the age private key of an encrypted backup'] as const;
  const dataFolderOption = (flags = '--data <folder>', text = 'the server’s data folder'): Option =>
    new Option(flags, text).env('SKEP_DATA_DIR').default('data');
  const databaseOption = (): Option =>
    new Option('--database <address>', 'the server’s PostgreSQL, if it uses one').env('SKEP_DATABASE');
  const serverFolderOption = (): Option =>
    dataFolderOption().default('data', `./data if a server uses it, otherwise ${systemdDataFolder}`);

  addCommand(
    'start',
    'start the server (default)',
    'Starts the server in the foreground. Settings are environment variables: see docs/reference/settings.md.',
    ['SKEP_DATA_DIR=/var/lib/skep skep-server start'],
    { 0: 'stopped by SIGTERM or SIGINT', 2: 'it could not start; the message says why' },
  );
  addInstallAction(
    addCommand(
      'install',
      'set up or upgrade the server under systemd',
      'Writes the settings and the systemd unit, schedules daily backups, starts the server, and invites its owner. Run it as root. Run it again after an upgrade: it then makes a backup first, keeps the files that you edited and the options that you leave out, and restarts the server.',
      [
        'skep-server install --url https://skep.example.org:4000 --owner sam',
        'skep-server install --url https://skep.example.org --owner sam --behind-proxy',
        'skep-server install --cert fullchain.pem --key privkey.pem',
        'skep-server install',
      ],
    ),
    { migrations, version, minNodeMajor },
  );
  addCommand(
    'backup',
    'create or check a backup',
    'Saves everything that a restore needs in one file: the database, the server’s keys and certificates, and the sealed audit log. The server can keep running. Incomplete or damaged backups are not kept. The file contains the server’s private key, so store it safely. Only its owner can read it.',
    [
      'skep-server backup --data /var/lib/skep --to /backup/',
      'skep-server backup --to /backup/ --recipient age1…',
      'skep-server backup --verify /backup/skep-20261201T030000Z.tar.gz',
    ],
    backupExitCodes,
  )
    .option(
      '--to <file>',
      'save to this file, usually .tar.gz; to this folder, with the time as file name; or with - to standard output, for example to encrypt it',
    )
    .addOption(serverFolderOption())
    .addOption(databaseOption())
    .addOption(
      new Option('--verify <file>', 'check an existing backup instead of creating one').conflicts('to'),
    )
    .addOption(
      new Option('--recipient <keys>', 'encrypt to these age public keys, separated by commas').env(
        'SKEP_BACKUP_RECIPIENT',
      ),
    )
    .option(...identityOption)
    .option('--force', 'replace the file if it exists')
    .addOption(new Option('--scheduled').hideHelp())
    .action((options: BackupOptions, command: Command) =>
      runBackup({ ...options, data: findServerFolder(options.data, command) }, command, migrations),
    );
  addCommand(
    'restore',
    'restore a backup',
    'Checks a backup and restores it to a data folder. Backups of older versions of Skep work; backups of newer versions do not. Restore only backups you trust. If a restore is interrupted, run it again. Until then, no server starts on the folder.',
    ['skep-server restore --from /backup/skep-20261201T030000Z.tar.gz --to /var/lib/skep'],
    backupExitCodes,
  )
    .requiredOption('--from <file>', 'the backup')
    .option(...identityOption)
    .addOption(dataFolderOption('--to <folder>', 'the data folder; stop its server first'))
    .option('--force', 'move the folder’s content to before-restore-… in it; nothing is deleted')
    .action((options) => runRestore(options, migrations));
  addCommand(
    'move',
    'move the data to PostgreSQL, or back to SQLite',
    'Moves a server’s data from SQLite to an empty PostgreSQL database, or back. Stop the server first. The audit log is verified on both sides. If anything fails, nothing changes. The SQLite file is kept as skep.db.before-move.',
    ['skep-server move --data /var/lib/skep --to postgres://skep@db1,db2/skep'],
    backupExitCodes,
  )
    .option('--to <address>', 'to this PostgreSQL database')
    .addOption(new Option('--from <address>', 'from this PostgreSQL database to SQLite').conflicts('to'))
    .option('--force', 'move the data although its audit log fails the check')
    .addOption(dataFolderOption())
    .action((options, command: Command) => runMove(options, command, migrations));
  /** Adds the options that locate the data of a stopped server, and prints what `run` returns. */
  const addDataAction = (command: Command, run: (options: DataOptions) => Promise<string>): Command =>
    command
      .addOption(dataFolderOption())
      .addOption(databaseOption())
      .action(async ({ data, database }: { data: string; database?: string }) => {
        const problem = database ? validateAddress(database) : null;
        if (problem !== null) command.error(`error: ${problem}`);
        print(await run({ data: resolve(data), postgresUrl: database || null, migrations }));
      });
  addDataAction(
    addCommand(
      'rotate-key',
      'replace the server’s key',
      'Replaces the server’s key and a self-signed TLS key, encrypts the stored data again, and ends all sessions. Stop all servers first. Afterwards, agents refuse the server until you paste a new install command (skep host add) on their hosts. If it is interrupted, run it again.',
      ['skep-server rotate-key --data /var/lib/skep'],
    ),
    async (options) => (await import('./rotate-key.ts')).rotateKey(options),
  );
  addDataAction(
    addCommand(
      'give-up-key',
      'continue without the server’s lost key',
      'Lets a server start again whose key is lost. It continues with the key in server-key.pem, or creates a key if that file is missing or invalid. Afterwards, agents refuse the server until you paste a new install command (skep host add) on their hosts, and stored credentials, versions and second factors are unreadable. Nothing is deleted: if you find the old key, put it back and run this again.',
      ['skep-server give-up-key --data /var/lib/skep'],
    ),
    async (options) => (await import('./give-up-key.ts')).giveUpKey(options),
  );
  addDataAction(
    addCommand(
      'fresh-start',
      'give up a lost database, and start a new installation',
      'Lets a server start again whose database is lost. It moves what is left of the data to before-fresh-start-… in the data folder, so that the next start is a first start. Keys and certificates stay, and nothing is deleted. It refuses a database that has data.',
      ['skep-server fresh-start --data /var/lib/skep'],
    ),
    ({ data, postgresUrl }) => prepareFreshStart(data, postgresUrl, new Date()),
  );
  addCommand(
    'sign-in-link',
    'print a link that signs you in to the console',
    'Prints a link that signs you in to the console as an owner. It works once, within five minutes. Run this on the server’s machine while the server runs, as root or as the server’s user.',
    ['skep-server sign-in-link --data /var/lib/skep', 'docker exec skep skep-server sign-in-link'],
  )
    .addOption(serverFolderOption())
    .action(printSignInLink);
  addCommand(
    'reset-password <account>',
    'set a new password for an account',
    'Sets a new password, prints it, and ends all sessions of the account. Its second factor stays, unless you remove it. Run this on the server’s machine while the server runs, as root or as the server’s user.',
    [
      'skep-server reset-password alice --data /var/lib/skep',
      'docker exec skep skep-server reset-password alice',
      'skep-server reset-password alice --remove-second-factor',
    ],
  )
    .option(
      '--password-file <file>',
      'read the password from a file, or with - from standard input, and print nothing',
    )
    .option('--remove-second-factor', 'also remove the second factor, for example after a lost phone')
    .addOption(serverFolderOption())
    .action(resetPassword);
  const verifyAuditCommand = program
    .command('verify-audit [words...]')
    .summary('check an audit log without a server');
  verifyAuditCommand.helpInformation = () => `${verifyAuditHelp}\n`;
  verifyAuditCommand.allowUnknownOption().action(async (args: string[]) => {
    process.exitCode = await verifyAudit(args);
  });
  addCommand('version', 'print the version', 'Prints the version.', [], { 0: 'done' }).action(() =>
    print(version),
  );
  return program;
};

/** @param args the name of a subcommand and its arguments. @returns the exit code. */
export const runCommand = async (args: readonly string[], migrations: string): Promise<number> => {
  armFailpoints(process.env.SKEP_FAILPOINTS, {
    warn: (_: unknown, text?: string) => printToStderr(String(text)),
  });
  try {
    await createProgram(migrations).parseAsync(args, { from: 'user' });
    return Number(process.exitCode ?? 0);
  } catch (error) {
    // Commander has already printed the usage error or the help.
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : exitCodes.usage;
    const suffix = error instanceof BackupError ? '.' : '';
    printToStderr(`skep-server ${args[0]}: ${getErrorMessage(error)}${suffix}`);
    return error instanceof BackupError && error.kind === 'bad' ? exitCodes.invalidBackup : exitCodes.failed;
  }
};
