// `skep-server install`: checks the machine, backs up existing data, writes the files and starts the server.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { getErrorMessage } from '../../shared/error-message.ts';
import { findAddressWarnings } from '../api/address-warnings.ts';
import { sendLocalRequest } from '../api/local-requests.ts';
import { type Config, defaultPort, findSettingTypos, readConfig } from '../config/config.ts';
import { createBackup } from '../features/admin/backup/create-backup.ts';
import { serverKeyFileName } from '../features/admin/backup/data-folder.ts';
import { readStoredState } from '../features/admin/backup/stored-state.ts';
import { DatabaseError } from '../platform/database/database-error.ts';
import { type FileLock, lockFile } from '../platform/database/lock-file.ts';
import { print, printToStderr } from '../platform/print.ts';
import { checkProgram } from './check-program.ts';
import { checkCertificate, checkPort, checkSystemdVersion, findAddressWarning } from './checks.ts';
import type { Environment } from './environment.ts';
import { formatFileChange, formatNextSteps, formatNotes } from './format-output.ts';
import { backupStatusResponseSchema, ownerResponseSchema } from './local-responses.ts';
import { needsWrite, readOptionalFile, writeManagedFile } from './managed-file.ts';
import {
  dropInPath,
  privateDataFolder,
  settingsPath,
  systemdDataFolder,
  unitName,
  unitPath,
  upgradeBackupFolder,
} from './paths.ts';
import { type InstallPlan, type PlanOptions, planInstallation } from './plan.ts';
import { listPlanWarnings } from './plan-warnings.ts';
import { readSystemdVersion, readUnitState, systemctl } from './systemd.ts';
import { waitUntilReady } from './wait-until-ready.ts';

/** The version of Skep that is being installed. `migrations` is its folder of migrations. */
export type Release = { version: string; minNodeMajor: number; migrations: string };

type InstallOptions = PlanOptions & Release & { owner?: string; isDryRun: boolean };

type Preflight = {
  plan: InstallPlan;
  config: Config;
  /** Null if there is no data to back up. */
  existingData: string | null;
  warnings: string[];
};

const shippedCommand = '/usr/bin/env skep-server';

const warn = (text: string): void => printToStderr(`warning: ${text}`);

/** The first path applies to the bundle, the second to a run from source. */
const readShippedUnit = (): string => {
  const bundled = new URL('./skep-server.service', import.meta.url);
  const source = new URL('../../packages/systemd/skep-server.service', import.meta.url);
  return readFileSync(existsSync(bundled) ? bundled : source, 'utf8');
};

/** The files of the OpenID settings can be credentials that exist only for the running service. */
const toConfig = (environment: Environment): Config => {
  try {
    return readConfig(
      Object.fromEntries(Object.entries(environment).filter(([name]) => !name.startsWith('SKEP_OIDC_'))),
    );
  } catch (error) {
    throw new Error(`${settingsPath}: ${getErrorMessage(error)}`);
  }
};

/** Without its key, the server refuses to start, and its message names the ways out. */
const findExistingData = async ({ dataDir, database }: Config): Promise<string | null> => {
  const folder = dataDir === systemdDataFolder && !existsSync(dataDir) ? privateDataFolder : dataDir;
  if (!existsSync(join(folder, serverKeyFileName))) return null;
  return (await readStoredState(folder, database)).hasData ? folder : null;
};

/** @throws Error that names the cause. Nothing is changed. */
const runPreflight = async (options: InstallOptions): Promise<Preflight> => {
  const unit = await readUnitState();
  if (unit.isMasked)
    throw new Error('the unit is masked. To allow it again, run: systemctl unmask skep-server');
  const current = {
    ...unit,
    settings: readOptionalFile(settingsPath),
    unit: readOptionalFile(unitPath),
    dropIn: readOptionalFile(dropInPath),
  };
  const plan = planInstallation(options, current, readShippedUnit());
  const { environment, previousEnvironment, certificate } = plan;
  const config = toConfig(environment);
  if ((unit.command ?? shippedCommand) === shippedCommand && environment.PATH === undefined)
    checkProgram(process.argv[1] ?? '', options.minNodeMajor);
  if (certificate) checkCertificate(certificate, config.consoleUrl, new Date());
  const isOwnPort = unit.pid !== 0 && Number(previousEnvironment.SKEP_PORT ?? defaultPort) === config.port;
  if (!isOwnPort) await checkPort(config);

  // The PostgreSQL client reads its password and options from these variables.
  for (const [name, value] of Object.entries(environment))
    if (name.startsWith('PG')) process.env[name] = value;
  const existingData = await findExistingData(config);
  if (existingData === null && options.owner === undefined && current.dropIn === null)
    throw new Error('--owner is missing. Add the name of your account, such as --owner sam');
  const addressWarning = options.url && (await findAddressWarning(options.url.href));
  return {
    plan,
    config,
    existingData,
    warnings: [
      ...findSettingTypos(environment),
      ...findAddressWarnings(config),
      ...listPlanWarnings(plan),
      ...(addressWarning ? [addressWarning] : []),
    ],
  };
};

const backUp = async (data: string, config: Config, { migrations, version }: Release): Promise<void> => {
  const { file, manifest } = await createBackup({
    data,
    postgres: config.database,
    to: `${upgradeBackupFolder}/`,
    force: false,
    recipients: config.backupRecipient ?? [],
    migrations,
    version,
    now: new Date(),
  }).catch((error: unknown) => {
    throw new Error(`the backup failed, so nothing was changed: ${getErrorMessage(error)}`);
  });
  print(`Saved and verified a backup: ${file}`);
  if (manifest.auditFault !== undefined) warn(`the audit log failed its check: ${manifest.auditFault}`);
};

const startServer = async (
  { plan, config }: Preflight,
  { owner, version }: InstallOptions,
): Promise<void> => {
  await systemctl('daemon-reload');
  await systemctl('enable', unitName);
  // A server that has failed repeatedly would otherwise hit systemd's start limit. The unit may not be loaded yet.
  await systemctl('reset-failed', unitName).catch(() => undefined);
  print('Starting the server …');
  const startedAt = new Date();
  await systemctl('restart', unitName);
  const readiness = await waitUntilReady(config, startedAt);
  if (readiness.startsWith('standby')) return print(`Skep ${version} is running on ${readiness}`);
  if (readiness !== 'ready') warn(readiness.replace(/^ready: /, ''));

  const access = ownerResponseSchema.parse(
    await sendLocalRequest(config.dataDir, 'ensure-owner', { name: owner }),
  );
  const backups = backupStatusResponseSchema.parse(
    await sendLocalRequest(config.dataDir, 'wait-for-backup', {}),
  );
  print(`Skep ${version} is running: ${access.consoleUrl}`);
  if (backups.folder === null) warn('no backups are scheduled, because SKEP_BACKUP_DIR is not set');
  else if (backups.failure === null) print(`Scheduled backups go to ${backups.folder}.`);
  for (const note of formatNotes(config, plan)) print(note);
  print(formatNextSteps(access, owner));
  if (backups.failure !== null)
    throw new Error(`the server runs, but its scheduled backup failed: ${backups.failure}`);
};

const lockInstallation = (): FileLock => {
  try {
    return lockFile('/run/skep-server-install');
  } catch (error) {
    if (error instanceof DatabaseError && error.code === 'DATABASE_IN_USE')
      throw new Error('another skep-server install is running. Wait until it has ended');
    throw error;
  }
};

/** @throws Error with a message for the user. */
export const installServer = async (options: InstallOptions): Promise<void> => {
  const systemdVersion = await readSystemdVersion();
  if (systemdVersion === null)
    throw new Error(
      'this machine does not run systemd. Run the server in a container, or start it yourself: SKEP_HOST=0.0.0.0 SKEP_TLS=self-signed skep-server',
    );
  checkSystemdVersion(systemdVersion);
  if (process.getuid?.() !== 0) throw new Error('only root can install a service. Run this with sudo');
  const lock = lockInstallation();
  try {
    const preflight = await runPreflight(options);
    const { plan, config, existingData, warnings } = preflight;
    const { isDryRun } = options;
    if (existingData !== null) {
      if (isDryRun) print(`Would back up ${existingData} to ${upgradeBackupFolder}`);
      else await backUp(existingData, config, options);
    }
    for (const file of plan.files) {
      if (!isDryRun && needsWrite(file)) writeManagedFile(file);
      print(formatFileChange(file, isDryRun));
    }
    if (isDryRun)
      print(
        [
          ...formatNotes(config, plan),
          `Would ${existingData === null ? 'start' : 'restart'} the server. Nothing was changed.`,
        ].join('\n'),
      );
    else await startServer(preflight, options);
    for (const warning of warnings) warn(warning);
  } finally {
    lock.release();
  }
};
