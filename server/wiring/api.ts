// Wires the endpoints for clients, and the part of the GraphQL context that all requests share.

import type { SlowReaderLimits } from '../api/live/slow-readers.ts';
import { createSourceAddressReader } from '../api/source-address.ts';
import { createTransports } from '../api/transports.ts';
import { createResolveAuditFilter } from '../audit/resolve-filter.ts';
import { listActionNames } from '../audit/schema/actions.ts';
import { createOpenShell } from '../features/inspect/shell/open-shell.ts';
import type { Deps } from '../graphql/context.ts';
import type { AgentInstall } from '../hosts/agents/install.ts';
import { guardNames } from '../operations/operation.ts';
import type { Operations } from '../operations/operations.ts';
import { listClustersInScope } from '../swarm/clusters/find.ts';
import { createFindMachines } from '../swarm/membership/machine-history.ts';
import { listNodeIdsByName } from '../swarm/nodes/reference.ts';
import type { Subsystems } from './subsystems.ts';

type ApiDeps = Subsystems & {
  operations: Operations;
  agentInstall: AgentInstall;
  urls: () => { agent: string; console: string };
  version: string;
  slowReaderLimits: SlowReaderLimits | undefined;
};

export const wireApi = ({ archive, access, inventory, agents, swarm, features, ...core }: ApiDeps) => {
  const { config, db, events, heads, denials, backfill, operations, telemetry, urls, clock } = core;
  const { hosts, witnesses } = inventory;
  const { principals, scopeOf } = access;
  const { clusters, services, state } = swarm;
  const { declarations, usage, problems, recordAccess } = features;
  const sharedContext: Deps = {
    db,
    events,
    clock,
    operations,
    version: core.version,
    consoleUrl: () => urls().console,
    agentUrl: () => urls().agent,
    getSourceAddress: createSourceAddressReader(config),
    counts: telemetry.requestCounts,
    requests: telemetry.requestTrace,

    heads,
    resolveAuditFilter: createResolveAuditFilter({
      db,
      backfill,
      tagBackfill: core.tagBackfill,
      listCreatedKeyIds: (creatorId) => access.apiKeys.listCreatedBy(creatorId).map(({ id }) => id),
      actionNames: listActionNames(),
      checkNames: guardNames,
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
    secondFactors: access.secondFactors,
    invitations: access.invitations,
    users: access.users,
    sessions: access.sessions,
    tickets: access.tickets,

    hosts,
    agentInstall: core.agentInstall,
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
    ...core,
    deps: sharedContext,
    scrape: telemetry.createScrape({ clusters, hosts, declarations, operations, heads, usage, problems }),
    server: core.installation,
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
  });
};
