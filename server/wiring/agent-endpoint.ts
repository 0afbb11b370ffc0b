// Wires the WebSocket endpoint that agents connect to.

import { createSourceAddressReader } from '../api/source-address.ts';
import { createLeaveHandler } from '../features/machines/ephemeral/leave-requests.ts';
import { recordPinWrites } from '../features/storage/pin-holds/record-writes.ts';
import { createAgentEndpoint } from '../hosts/agents/endpoint.ts';
import { createIdentityRule } from '../hosts/agents/identity-rule.ts';
import { createRecordReport } from '../hosts/agents/record-report.ts';
import { createRestoreDetector } from '../hosts/agents/restore-detector.ts';
import type { Operations } from '../operations/operations.ts';
import { toLegacyCommand } from '../swarm/services/for-older-agents.ts';
import type { Subsystems } from './subsystems.ts';

export const wireAgentEndpoint = ({
  inventory,
  agents,
  swarm,
  features,
  onRestoreDetected,
  ...core
}: Subsystems & { operations: Operations; onRestoreDetected: () => void }) => {
  const { config, db, telemetry } = core;
  const deps = { ...core, ...inventory, ...agents };
  return createAgentEndpoint({
    ...deps,
    requestLeave: createLeaveHandler(deps),
    identityRule: createIdentityRule(deps),
    recordReport: createRecordReport({ ...deps, onStored: swarm.outages.noteReport }),
    restoreDetector: createRestoreDetector({ ...deps, onOlder: onRestoreDetected }),
    notice: swarm.notice,
    recordPinWrites: recordPinWrites.bind(null, { ...deps, ...swarm }),
    usage: features.usage.record,
    receiveOverlaps: features.receiveOverlaps,
    term: db.term,
    traces: telemetry.isTracing,
    behindProxy: config.behindProxy,
    getSourceAddress: createSourceAddressReader(config),
    forOlderAgents: toLegacyCommand,
  });
};
