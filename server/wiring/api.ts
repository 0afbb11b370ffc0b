// Wires the endpoints for clients, and the part of the GraphQL context that all requests share.
import type { Clock } from '../../shared/clock.ts';
import type { Access } from '../access/open.ts';
import { createSourceAddressReader } from '../api/listen.ts';
import type { SlowReaderLimits } from '../api/live/slow-readers.ts';
import { createTransports } from '../api/transports.ts';
import { createResolveAuditFilter } from '../audit/resolve-filter.ts';
import { listActionNames } from '../audit/schema/actions.ts';
import type { Config } from '../config/config.ts';
import type { Features } from '../features/open.ts';
import { createOpenShell } from '../features/shell/open-shell.ts';
import type { Deps } from '../graphql/context.ts';
import type { AgentInstall } from '../hosts/agents/install.ts';
import type { Operations } from '../operations/operations.ts';
import type { Log } from '../platform/log.ts';
import { listClustersInScope } from '../swarm/clusters/find.ts';
import { createFindMachines } from '../swarm/membership/machine-history.ts';
import { listNodeIdsByName } from '../swarm/nodes/reference.ts';
import type { Swarm } from '../swarm/open.ts';
import type { Agents } from './agents.ts';
import type { AuditArchive, AuditLog } from './audit.ts';
import type { Inventory } from './inventory.ts';
import type { Storage } from './storage.ts';
import type { Telemetry } from './telemetry.ts';

export const wireApi = ({
  config,
  storage: { db, events, installation },
  auditLog: { audit, heads, denials, backfill },
  archive,
  access,
  inventory: { hosts, witnesses },
  agents,
  swarm,
  features,
  operations,
  telemetry,
  agentInstall,
  urls,
  version,
  slowReaderLimits,
  clock,
  log,
}: {
  config: Config;
  storage: Storage;
  auditLog: AuditLog;
  archive: AuditArchive;
  access: Access;
  inventory: Inventory;
  agents: Agents;
  swarm: Swarm;
  features: Features;
  operations: Operations;
  telemetry: Telemetry;
  agentInstall: AgentInstall;
  urls: () => { agent: string; console: string };
  version: string;
  slowReaderLimits: SlowReaderLimits | undefined;
  clock: Clock;
  log: Log;
}) => {
  const { principals, scopeOf } = access;
  const { clusters, services, state } = swarm;
  const { declarations, usage, problems, recordAccess } = features;
  const sharedContext: Deps = {
    db,
    events,
    clock,
    operations,
    version,
    consoleUrl: () => urls().console,
    agentUrl: () => urls().agent,
    getSourceAddress: createSourceAddressReader(config.behindProxy),
    counts: telemetry.requestCounts,
    requests: telemetry.requestTrace,

    heads,
    resolveAuditFilter: createResolveAuditFilter({
      db,
      backfill,
      actionNames: listActionNames(),
      findNodes: (name, scope) => listNodeIdsByName(hosts, listClustersInScope(clusters, scope), name),
      findMachines: createFindMachines({ sql: db.sql, hosts, clusters }),
      isCurrentNode: (id) => clusters.list().some(({ nodes }) => nodes.has(id)),
    }),
    denials,
    witnesses,
    auditLogLock: archive.auditLogLock,
    verifyAudit: telemetry.reportVerification(archive.verifyAudit),

    principals,
    scopeOf,
    apiKeys: access.apiKeys,
    accounts: access.accounts,
    passwords: access.passwords,
    checkPassword: access.checkPassword,
    users: access.users,
    sessions: access.sessions,
    tickets: access.tickets,

    hosts,
    agentInstall,
    agentConnections: agents.agentConnections,
    commands: agents.commands,
    enrolments: agents.enrolments,
    removedHosts: agents.removedHosts,
    rejectedAgents: agents.rejectedAgents,

    clusters,
    services,
    state,
    managers: swarm.managers,
    findNodes: swarm.findNodes,
    sortedNodes: swarm.sortedNodes,
    nodeChanges: swarm.nodeChanges,
    nodeHistory: swarm.nodeHistory,
    workload: swarm.workload,
    registries: swarm.registries,
    approvals: swarm.approvals,
    boundVolumes: swarm.boundVolumes,
    pins: swarm.pins,
    versions: swarm.versions,
    lastKnown: swarm.lastKnown,
    dataTracker: swarm.dataTracker,
    explainTask: swarm.explainTask,

    declarations,
    usage,
    usageHistory: features.usageHistory,
    problems,
    recordAccess,
    readLogs: features.readLogs,
    parseStack: features.parseStack,
    collectSource: features.collectSource,
    writeStackFile: features.writeStackFile,
    planFleet: features.planFleet,
    whatIf: features.whatIf,
    hooks: features.hooks,
    repositories: features.repositories,
    gitSources: features.gitSources,
    syncMonitor: features.syncMonitor,
    unsentFiles: features.unsentFiles,
    silences: features.silences,
    rebuilds: features.rebuilds,
    backups: features.backups,
    webhooks: features.webhooks,
    deliveries: features.deliveries,
  };
  return createTransports({
    deps: sharedContext,
    config,
    audit,
    scrape: telemetry.createScrape({ clusters, hosts, declarations, operations, heads, usage, problems }),
    server: installation,
    openShell: createOpenShell({
      denials,
      principals,
      scopeOf,
      hosts,
      channels: agents.channels,
      approvals: swarm.approvals,
      clusters,
      services,
      state,
      recordAccess,
      clock,
    }),
    slowReaderLimits,
    log,
  });
};
