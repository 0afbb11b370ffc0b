// Creates the features that build on the swarm layer. Their services are created before the operations exist;
// their watchers start afterwards.

import type { ApiKeys } from '../access/api-keys.ts';
import type { Principals } from '../access/principals.ts';
import type { Channels } from '../hosts/agents/channels.ts';
import type { LineTrust } from '../hosts/agents/line-trust.ts';
import type { RejectedAgents } from '../hosts/agents/rejected-agents.ts';
import type { ServerIdentity } from '../hosts/agents/server-identity.ts';
import type { Enrolments } from '../hosts/enrolments.ts';
import type { JoinLines } from '../hosts/join-lines.ts';
import type { DataPathFaults } from '../hosts/preflight/data-path-faults.ts';
import type { SuspendedEnrolments } from '../hosts/suspended-enrolments.ts';
import type { Authorize } from '../operations/action.ts';
import type { Operations } from '../operations/operations.ts';
import { createSeal } from '../platform/seal.ts';
import type { ClusterDeps } from '../swarm/clusters/deps.ts';
import { startCleanUp } from '../swarm/drain/clean-up.ts';
import type { Swarm } from '../swarm/open.ts';
import { openBackupHistory } from './admin/backup/history.ts';
import { type BackupSettings, createBackupSchedule } from './admin/backup/schedule.ts';
import { type HashKeys, hashGitInputs } from './admin/key-rotation/hash-keys.ts';
import { readKeyRotatedAt } from './admin/key-rotation/rotated-at.ts';
import { openGitSources } from './deploy/git/follow/open.ts';
import { type GitSettings, openRepositories } from './deploy/git/repository/repositories.ts';
import { watchReleases } from './deploy/stacks/releases/watch-releases.ts';
import { createRollbackBudget } from './deploy/stacks/rollback/rollback-budget.ts';
import { openRebuildRecords } from './disaster-recovery/recovery/rebuild-records.ts';
import { createWhatIf } from './disaster-recovery/what-if/what-if.ts';
import { createReadLogs } from './inspect/logs/read-logs.ts';
import { createRecordAccess } from './inspect/logs/record-access.ts';
import { diagnoseDisk } from './inspect/usage/diagnose-disk.ts';
import { createUsageHistory } from './inspect/usage/history/history.ts';
import { createUsage } from './inspect/usage/usage.ts';
import { watchCaTrust } from './machines/auto-join/ca-trust.ts';
import { startAutoJoin } from './machines/auto-join/join-loop.ts';
import { preserveRevocations } from './machines/auto-join/revocation-file.ts';
import { createEphemeralHosts } from './machines/ephemeral/watch.ts';
import { createDeclarations } from './machines/fleet/declarations.ts';
import { createFleetPlanner } from './machines/fleet/plan.ts';
import { createDriftWatcher } from './machines/fleet/watch.ts';
import { trackEngineOutages } from './machines/maintenance/engine-outages.ts';
import { createMaintenanceHooks } from './machines/maintenance/hooks.ts';
import { createSendToChannel } from './monitoring/notifications/send.ts';
import { type NotificationSettings, startNotifier } from './monitoring/notifications/watch.ts';
import type { GetServerCertificate } from './monitoring/problems/detect-certificates.ts';
import { createStandbyDetector } from './monitoring/problems/detect-standby.ts';
import { createSilences } from './monitoring/problems/silences.ts';
import { createProblems } from './monitoring/problems/watch.ts';
import { openWebhooks, type WebhookSettings } from './monitoring/webhooks/open.ts';
import { createParsers } from './parsers.ts';
import { startMoveFinisher } from './storage/move/finish.ts';
import { openMoveStore } from './storage/move/store.ts';

export type Features = Awaited<ReturnType<typeof openFeatures>>;

type FeatureDeps = Omit<ClusterDeps, 'clusters' | 'managers'> & {
  config: WebhookSettings &
    GitSettings &
    BackupSettings &
    NotificationSettings & {
      maintenanceHooks: Parameters<typeof createMaintenanceHooks>[0]['addresses'];
      maintenanceHookSeconds: number;
      dataDir: string;
      driftIntervalMs: number;
      requestBudgetMib: number;
      expectStandby: 'auto' | 'no';
      usageHistory: 'yes' | 'no';
      agentUrls: readonly string[];
    };
  swarm: Swarm;
  channels: Channels;
  authorize: Authorize;
  principals: Principals;
  apiKeys: ApiKeys;
  identity: ServerIdentity;
  hashKeys: HashKeys;
  wasRestored: boolean;
  serverVersion: string;
  /** The script of `skep-server`. */
  program: string;
  enrolments: Enrolments;
  suspendedEnrolments: SuspendedEnrolments;
  joinLines: JoinLines;
  getLineTrust: () => LineTrust;
  rejectedAgents: RejectedAgents;
  dataPathFaults: DataPathFaults;
  /** Without a trailing slash. */
  consoleUrl: () => string;
  getServerCertificate: GetServerCertificate;
};

export const openFeatures = async ({ swarm, ...base }: FeatureDeps) => {
  const deps = { ...base, ...swarm };
  const { config, identity, hashKeys, hosts, clusters, versions, joinLines, getLineTrust, consoleUrl } = deps;
  const { db, events, audit, clock, log } = deps;
  const declarations = await createDeclarations({ db, events, clusters, clock });
  const usage = createUsage({
    hosts,
    onHostSample: (...sample): void => usageHistory.recordHost(...sample),
    clock,
  });
  const usageHistory = createUsageHistory({ ...deps, isEnabled: config.usageHistory === 'yes', usage });
  const { parseStack, collectSource, writeStackFile, parseFleet, stop: stopParsers } = createParsers();
  const planFleet = createFleetPlanner({ ...deps, parseStack }, parseFleet);
  const {
    watch: watchAlarms,
    stop: stopAlarms,
    ...webhooks
  } = await openWebhooks({ ...deps, settings: config, createSendToChannel });
  const repositories = await openRepositories({
    ...deps,
    settings: config,
    seal: createSeal(identity.derive('repositories')),
  });
  const following = await openGitSources({
    ...deps,
    repositories,
    parseStack,
    collectSource,
    seal: { ...createSeal(identity.derive('git sources')), digest: (text) => hashGitInputs(hashKeys, text) },
  });
  const backupHistory = await openBackupHistory({ db, events, audit, clock });
  const backups = createBackupSchedule({
    ...deps,
    settings: config,
    history: backupHistory,
    serverId: identity.id,
    publicKey: identity.publicKey,
  });
  // The grace period covers a reboot of the other machine.
  const standbyGraceMs = config.webhookGraceSeconds * 4_000;
  const standby = await createStandbyDetector({ db, settings: config, graceMs: standbyGraceMs, clock, log });
  const silences = await createSilences({ db, clock, hosts });
  const rebuilds = await openRebuildRecords(db);
  const moves = await openMoveStore(db, deps.wasRestored);
  const ephemeralHosts = createEphemeralHosts(deps);
  swarm.outages.expectAbsences(ephemeralHosts.isAbsenceExpected);
  const problems = await createProblems({
    ...deps,
    ephemeralHosts,
    usage,
    declarations,
    backups,
    rebuilds,
    moves,
    keyRotatedAt: await readKeyRotatedAt(db),
    standby,
    webhooks: webhooks.webhooks,
    repositories,
    gitSources: following.services.gitSources,
    silences,
    diagnoseDisk: (host, space) => diagnoseDisk(deps, host, space),
    connectionGraceMs: config.webhookGraceSeconds * 1_000,
    agentUrls: config.agentUrls,
  });
  return {
    readLogs: createReadLogs(deps),
    recordAccess: createRecordAccess({ events, audit, clock, log }),
    declarations,
    parseStack,
    collectSource,
    writeStackFile,
    planFleet,
    usage,
    usageHistory,
    problems,
    repositories,
    ...following.services,
    silences,
    rebuilds,
    moves,
    backups,
    backupHistory,
    consoleUrl,
    joinLines,
    getLineTrust,
    whatIf: createWhatIf(swarm),
    rollbackBudget: createRollbackBudget({ maxBytes: config.requestBudgetMib * 1_048_576, versions, clock }),
    hooks: createMaintenanceHooks({
      addresses: config.maintenanceHooks,
      timeoutSeconds: config.maintenanceHookSeconds,
    }),
    engineOutages: trackEngineOutages(hosts),
    ...webhooks,
    /** Reports whether the latest change could be written to the audit log. */
    onAuditWrite: (succeeded: boolean): void => {
      problems.onAuditWrite(succeeded);
      webhooks.onAuditWrite(succeeded);
    },
    /**
     * Starts the watchers.
     * @returns a function that stops them.
     */
    watch: async (operations: Operations): Promise<() => Promise<unknown>> => {
      const drift = createDriftWatcher({
        ...deps,
        declarations,
        operations,
        planFleet,
        onObjects: swarm.onObjectsChange,
        intervalMs: config.driftIntervalMs,
      });
      const stopCleanUp = startCleanUp({ ...deps, operations: () => operations });
      const stopMoves = startMoveFinisher({ ...deps, moves, operations: () => operations });
      const stopReleases = watchReleases(deps, operations.listOpen);
      await preserveRevocations({ ...deps, dataDir: config.dataDir }, operations);
      watchCaTrust(deps);
      const stopAutoJoin = startAutoJoin(deps, operations);
      const stopUsageHistory = usageHistory.start();
      swarm.dataTracker.start();
      following.start(operations);
      repositories.start();
      backups.start();
      ephemeralHosts.start(operations);
      problems.start(operations.listOpen);
      await watchAlarms({ hosts, clusters, declarations, problems, outages: swarm.outages });
      const notifier = await startNotifier({
        ...deps,
        ...webhooks,
        problems,
        repositories,
        settings: config,
      });
      return () =>
        Promise.all([
          problems.stop(),
          ephemeralHosts.stop(),
          usage.stop(),
          stopUsageHistory(),
          backups.stop(),
          standby.stop(),
          following.stop(),
          repositories.stop(),
          drift.stop(),
          stopCleanUp(),
          stopMoves(),
          stopReleases(),
          stopAutoJoin(),
          swarm.dataTracker.stop(),
          notifier.stop(),
          stopAlarms(),
          stopParsers(),
        ]);
    },
  };
};
