// The composition root: starts the subsystems in dependency order, and stops them.

import type { Clock } from '../shared/clock.ts';
import { createClockFromSpec } from '../shared/fast-clock.ts';
import { openAccess } from './access/open.ts';
import { createConsoleHandler } from './api/console-handler.ts';
import { type HttpListener, listen } from './api/listen.ts';
import type { SlowReaderLimits } from './api/live/slow-readers.ts';
import { getPublicUrls } from './api/public-urls.ts';
import { recordRestore } from './audit/restored.ts';
import { startRetention } from './audit/retention.ts';
import type { Config } from './config/config.ts';
import { rehash } from './features/admin/key-rotation/hash-keys.ts';
import { startHeartbeat } from './features/monitoring/notifications/heartbeat.ts';
import { openFeatures } from './features/open.ts';
import { bootstrapAdmin, type FirstStart } from './first-start.ts';
import { createAgentInstall } from './hosts/agents/install.ts';
import { createLineTrustReader } from './hosts/agents/line-trust.ts';
import type { Operations } from './operations/operations.ts';
import { startOperationRetention } from './operations/retention.ts';
import { storeActiveServer } from './platform/database/metadata.ts';
import type { Log } from './platform/log.ts';
import { createSeal } from './platform/seal.ts';
import { createDigest } from './swarm/objects/read.ts';
import { openSwarm } from './swarm/open.ts';
import { version } from './version.ts';
import { wireAgentEndpoint } from './wiring/agent-endpoint.ts';
import { wireAgents } from './wiring/agents.ts';
import { wireApi } from './wiring/api.ts';
import type { CoreDeps } from './wiring/audit.ts';
import { wireAuditArchive, wireAuditLog } from './wiring/audit.ts';
import { wireInventory } from './wiring/inventory.ts';
import { wireOperations } from './wiring/operations.ts';
import { checkReadiness } from './wiring/readiness.ts';
import { openStorage } from './wiring/storage.ts';
import type { Subsystems } from './wiring/subsystems.ts';
import { createTelemetry } from './wiring/telemetry.ts';

export type App = {
  /** The URL of the listener. */
  url: string;
  port: number;
  /** For tests: while paused, clusters are still read, but the results are not published. */
  pauseWatcher(paused: boolean): void;
  /** Reloads the TLS certificate. @throws Error if the files are invalid; the old certificate stays in use. */
  renewCertificate(): Promise<void>;
  close(): Promise<void>;
};

export type AppOptions = {
  config: Config;
  /** The folder with the database migrations. */
  migrations: string;
  /** The script of `skep-server`, which makes scheduled backups. @default the script of this process */
  program?: string;
  /** The folder with the built console, or null if it was not built. */
  web: string | null;
  /** Receives the admin key of a new database, once, as soon as the server listens. */
  showFirstStart: (firstStart: FirstStart) => void;
  /** Lets tests disconnect slow clients sooner than after 30 seconds. */
  slowReaderLimits?: SlowReaderLimits;
  /** An agent revealed that the database is a restored copy. The caller must close the app and create a new one. */
  onRestoreDetected?: () => void;
  /** Another server may be active now. The caller must end the process at once. */
  onLeaseLost?: (error: Error) => void;
  /** Another server is active, so this one waits. */
  onStandby?: () => void;
  /** @default a clock with the configured speed */
  clock?: Clock;
  log: Log;
};

export const createApp = async ({
  config,
  migrations,
  program = process.argv[1] ?? '',
  web,
  showFirstStart,
  slowReaderLimits,
  onRestoreDetected = () => undefined,
  onStandby = () => undefined,
  onLeaseLost = (error) => {
    throw error;
  },
  log,
  clock = createClockFromSpec(config.clockSpeed, log),
}: AppOptions): Promise<App> => {
  const storage = await openStorage({ config, migrations, onStandby, onLeaseLost, clock, log });
  const { db, identity, hashKeys, dataGeneration, tls } = storage;
  const isRestored = dataGeneration.restored !== null;
  const telemetry = await createTelemetry({ otlpUrl: config.otlpUrl, version, clock, log });
  const auditLog = await wireAuditLog({ storage, telemetry, clock, log });
  const core: CoreDeps = { ...storage, ...auditLog, config, telemetry, clock, log };
  const access = await openAccess({
    ...core,
    wasRestored: isRestored,
    totpSeal: createSeal(identity.derive('second factors')),
  });
  const { principals, scopeOf } = access;
  const inventory = await wireInventory(core);
  const { hosts, witnesses } = inventory;
  const archive = await wireAuditArchive({ ...core, witnesses });
  const agents = await wireAgents({ ...core, hosts, principals });
  const swarm = await openSwarm({
    ...core,
    ...agents,
    hosts,
    dataPathFaults: inventory.dataPathFaults,
    scopeOf,
    digest: createDigest(hashKeys.environments, (hash) => rehash(hash, hashKeys.rotations)),
    seal: createSeal(identity.derive('registries')),
    versionSeal: createSeal(identity.derive('versions')),
    unlockKeySeal: createSeal(identity.derive('unlock keys')),
    openOperations: () => operations.listOpen(),
    isDecommission: (action) => operations.findAction(action)?.traits.outOfService?.isDecommission === true,
  });
  const getLineTrust = createLineTrustReader(() => (config.behindProxy ? null : tls.certificate()));
  const features = await openFeatures({
    ...core,
    ...access,
    ...inventory,
    ...agents,
    wasRestored: isRestored,
    consoleUrl: () => urls().console,
    swarm,
    authorize: principals.authorize,
    getLineTrust,
    serverVersion: version,
    program,
    getServerCertificate: () => {
      const certificate = tls.certificate();
      return certificate && { cert: certificate.cert, isSelfSigned: config.tls?.kind === 'self-signed' };
    },
  });
  const subsystems: Subsystems = { ...core, archive, access, inventory, agents, swarm, features };
  const operations: Operations = wireOperations({
    ...subsystems,
    getAgentProgram: () => agentInstall.getAgentHash(),
  });
  // The URLs depend on the port, which is known only once the server listens.
  let listening: HttpListener | null = null;
  const urls = () => getPublicUrls(config, listening?.url ?? 'http://localhost');
  const agentInstall = createAgentInstall({
    agentUrl: () => urls().agent,
    agentUrls: config.agentUrls,
    behindProxy: config.behindProxy,
    nodeMirror: config.nodeMirror,
    nodeChecksums: config.nodeChecksums,
    getCertificate: tls.certificate,
    identity,
    log,
  });
  const api = wireApi({ ...subsystems, operations, agentInstall, urls, version, slowReaderLimits });
  const agentEndpoint = wireAgentEndpoint({ ...subsystems, operations, onRestoreDetected });

  await recordRestore(core);
  await operations.recover(isRestored);
  if (isRestored) await dataGeneration.finishRestore();
  await swarm.outages.start();
  const stopFeatures = await features.watch(operations);
  const retention = startRetention({
    sealHistory: archive.sealHistory,
    days: config.auditRetentionDays,
    clock,
    log,
  });
  const operationRetention = startOperationRetention({ days: config.operationRetentionDays, db, clock, log });
  const getReadiness = () => checkReadiness(db, config.dataDir, features.problems.isAuditUnavailable());
  listening = await listen({
    host: config.host,
    port: config.port,
    socket: config.socket,
    sockets: config.sockets,
    certificate: tls.certificate(),
    routes: new Map([...api.routes, ...agentInstall.endpoints]),
    serveConsole: createConsoleHandler(web),
    upgrades: { ...api.upgrades, '/agent': agentEndpoint.upgrade },
    checkReadiness: getReadiness,
  });
  const { url, port, renewCertificate, close: closeListener } = listening;
  const consoleUrl = urls().console;
  const pin = tls.pin();
  const stopLocalCommands = await bootstrapAdmin({
    ...core,
    ...access,
    operations,
    backups: features.backups,
    backupHistory: features.backupHistory,
    consoleUrl,
    pin,
    showFirstStart,
  });
  if (storage.isShared) await storeActiveServer(db, { activeUrl: consoleUrl, publicKey: identity.publicKey });
  log.info({ url, console: consoleUrl, pin, socket: config.socket, version }, 'listening');
  const isHealthy = () => getReadiness().then(({ isReady, problem }) => isReady && problem === null);
  const heartbeat = startHeartbeat({ settings: config, isHealthy, clock, log });

  return {
    url,
    port,
    pauseWatcher: swarm.read.pause,
    renewCertificate: async () => {
      const certificate = await tls.reload();
      if (certificate) renewCertificate(certificate);
    },
    close: async () => {
      stopLocalCommands();
      // Stop watchers and operations first but await them last: pending commands settle only after the agent
      // connections close.
      const stopped = Promise.all([swarm.stop(), operations.stop(), stopFeatures(), heartbeat.stop()]);
      await Promise.all([api.close(), agentEndpoint.close()]);
      await stopped;
      await closeListener();
      await retention.stop();
      await operationRetention.stop();
      await swarm.lastKnown.stop();
      await auditLog.backfill.stop();
      await auditLog.tagBackfill.stop();
      await auditLog.denials.stop();
      await auditLog.heads.stop();
      await telemetry.stop();
      await db.close();
      dataGeneration.close();
    },
  };
};
