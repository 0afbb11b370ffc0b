// Wires the WebSocket endpoint that agents connect to.
import type { Clock } from '../../shared/clock.ts';
import { createSourceAddressReader } from '../api/listen.ts';
import type { Config } from '../config/config.ts';
import { createLeaveHandler } from '../features/ephemeral/leave-requests.ts';
import type { Features } from '../features/open.ts';
import { createAgentEndpoint } from '../hosts/agents/endpoint.ts';
import { createIdentityRule } from '../hosts/agents/identity-rule.ts';
import { createRecordReport } from '../hosts/agents/record-report.ts';
import { createRestoreDetector } from '../hosts/agents/restore-detector.ts';
import type { Operations } from '../operations/operations.ts';
import type { Log } from '../platform/log.ts';
import type { Swarm } from '../swarm/open.ts';
import { toLegacyCommand } from '../swarm/services/for-older-agents.ts';
import type { Agents } from './agents.ts';
import type { AuditLog } from './audit.ts';
import type { Inventory } from './inventory.ts';
import type { Storage } from './storage.ts';
import type { Telemetry } from './telemetry.ts';

export const wireAgentEndpoint = ({
  config,
  storage: { db, events, identity, dataGeneration, generation },
  auditLog: { audit, heads, denials },
  inventory: { hosts, witnesses },
  agents: { agentConnections, enrolments, joinLines, removedHosts, rejectedAgents, commands, channels },
  swarm,
  features,
  operations,
  telemetry,
  onRestoreDetected,
  clock,
  log,
}: {
  config: Config;
  storage: Storage;
  auditLog: AuditLog;
  inventory: Inventory;
  agents: Agents;
  swarm: Swarm;
  features: Features;
  operations: Operations;
  telemetry: Telemetry;
  onRestoreDetected: () => void;
  clock: Clock;
  log: Log;
}) =>
  createAgentEndpoint({
    identity,
    hosts,
    agentConnections,
    enrolments,
    removedHosts,
    requestLeave: createLeaveHandler({ hosts, joinLines, operations, clock }),
    rejectedAgents,
    commands,
    channels,
    witnesses,
    identityRule: createIdentityRule({ db, events, audit, hosts, agentConnections, commands, clock, log }),
    recordReport: createRecordReport({ hosts, audit, onStored: swarm.outages.noteReport, clock }),
    onTimeout: swarm.outages.noteTimeout,
    denials,
    restoreDetector: createRestoreDetector({
      db,
      events,
      audit,
      heads,
      hosts,
      identity,
      dataGeneration,
      onOlder: onRestoreDetected,
      clock,
      log,
    }),
    notice: swarm.notice,
    usage: features.usage.record,
    generation,
    term: db.term,
    traces: telemetry.isTracing,
    behindProxy: config.behindProxy,
    getSourceAddress: createSourceAddressReader(config.behindProxy),
    forOlderAgents: toLegacyCommand,
    clock,
    log,
  });
