// The entry point of `skep-server`: starts the server and handles signals, or runs a subcommand.
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { getErrorMessage } from '../shared/error-message.ts';
import { findAddressWarnings } from './api/address-warnings.ts';
import type { App } from './app.ts';
import { findSettingTypos, readConfig } from './config/config.ts';
import { type FirstStart, formatFirstStart } from './first-start.ts';
import { describeDamage } from './platform/database/damage.ts';
import { DatabaseError } from './platform/database/database-error.ts';
import { armFailpoints } from './platform/failpoints.ts';
import { createLog } from './platform/log.ts';
import { findNodeWarnings } from './platform/node-support.ts';
import { setStartupFlags } from './platform/v8-flags.ts';

const findExistingPath = (paths: readonly string[]): string | undefined =>
  paths.map((path) => fileURLToPath(new URL(path, import.meta.url))).find((path) => existsSync(path));

// The first path of each pair applies to the bundle, the second to a run from source.
const migrations = findExistingPath(['./migrations', '../prisma/migrations']);
const web = findExistingPath(['./web', '../dist/web']) ?? null;

const start = async (): Promise<void> => {
  const config = readConfig(process.env);
  const log = createLog({ level: config.logLevel });
  const warnings = [
    ...findSettingTypos(process.env),
    ...findAddressWarnings(config),
    ...findNodeWarnings(process.versions.node, new Date()),
  ];
  for (const warning of warnings) log.warn({}, warning);
  armFailpoints(config.failpoints, log);
  if (migrations === undefined)
    throw new Error('the folder of migrations is missing beside the server; build again');
  // The admin key goes to standard output, because the log redacts secrets.
  const showFirstStart = (firstStart: FirstStart): void =>
    void process.stdout.write(formatFirstStart(firstStart));
  let isStopping = false;
  // Several agents can reveal the same restore, and one restart is enough.
  let isRestarting = false;
  /** The running app, or the one that is starting. */
  let app: Promise<App>;
  // The app is imported lazily, because that builds the GraphQL schema, which no subcommand needs.
  const startApp = async (port: number): Promise<App> =>
    (await import('./app.ts')).createApp({
      config: { ...config, port },
      migrations,
      web,
      showFirstStart,
      onRestoreDetected,
      onLeaseLost,
      onStandby,
      log,
    });
  let isStandby = false;
  const onStandby = (): void => {
    isStandby = true;
  };
  // The process exits without closing the app, because another server may already be doing its work.
  const onLeaseLost = (error: Error): void => {
    log.error({ err: error }, 'this server is no longer the active one');
    process.exit(1);
  };
  const onRestoreDetected = (): void => {
    if (isRestarting || isStopping) return;
    isRestarting = true;
    setImmediate(() => {
      if (isStopping) return;
      app = app.then(async ({ port, close }) => {
        await close();
        const next = await startApp(port);
        isRestarting = false;
        return next;
      });
      app.catch((error: unknown) => {
        log.error({ err: error }, 'the server did not start anew');
        process.exit(1);
      });
    });
  };
  // A signal does not interrupt the start: the app finishes starting and then closes as usual.
  const stop = (): void => {
    // A standby server has nothing to close.
    if (isStandby) process.exit(0);
    if (isStopping) process.exit(1);
    isStopping = true;
    app
      .then(({ close }) => close())
      .then(
        () => process.exit(0),
        (error: unknown) => {
          log.error({ err: error }, 'the server did not stop cleanly');
          process.exit(1);
        },
      );
  };
  // The handlers are installed before the start, because migrations can take long.
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
  process.on('SIGHUP', () => {
    app
      .then(({ renewCertificate }) => renewCertificate())
      .then(
        () => log.info({}, 'the certificate was read again'),
        (error: unknown) =>
          log.error({ err: error }, 'the certificate was not read again; the old one stays'),
      );
  });
  app = startApp(config.port);
  await app;
  isStandby = false;
};

setStartupFlags();
const [name, ...args] = process.argv.slice(2);
const exitWithError = (error: unknown): void => {
  const damage = error instanceof DatabaseError ? null : describeDamage(error);
  const message = damage
    ? `${damage.message}. Restore a backup with skep-server restore`
    : getErrorMessage(error);
  process.stderr.write(`skep-server: ${message}\n`);
  process.exit(2);
};
if (name === undefined || (name === 'start' && args.length === 0)) start().catch(exitWithError);
else {
  // A reader such as `head` may close the pipe. The command must still finish, and a backup to it fails by itself.
  for (const stream of [process.stdout, process.stderr])
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPIPE') throw error;
    });
  import('./commands.ts')
    .then(({ runCommand }) => runCommand([name, ...args], migrations ?? ''))
    .then((code) => {
      process.exitCode = code;
    }, exitWithError);
}
