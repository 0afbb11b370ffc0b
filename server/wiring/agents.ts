// Wires what the server needs to enrol agents and to send them commands.

import type { Clock } from '../../shared/clock.ts';
import type { Principals } from '../access/principals.ts';
import { createFailedAttemptLimiter } from '../access/rate-limits.ts';
import type { Audit } from '../audit/record.ts';
import { createAgentConnections } from '../hosts/agents/agent-connections.ts';
import { createChannels } from '../hosts/agents/channels.ts';
import { createCommands } from '../hosts/agents/commands.ts';
import { createRejectedAgents } from '../hosts/agents/rejected-agents.ts';
import { createEnrolments } from '../hosts/enrolments.ts';
import { openJoinLines, toLinePrincipal } from '../hosts/join-lines.ts';
import { createProbePorts } from '../hosts/preflight/probe-ports.ts';
import type { Hosts } from '../hosts/registry.ts';
import { createRemovedHosts } from '../hosts/removed-hosts.ts';
import type { Log } from '../platform/log.ts';
import type { Storage } from './storage.ts';
import type { Telemetry } from './telemetry.ts';

export type Agents = Awaited<ReturnType<typeof wireAgents>>;

export const wireAgents = async ({
  storage: { db, events, identity },
  audit,
  hosts,
  principals,
  telemetry,
  clock,
  log,
}: {
  storage: Storage;
  audit: Audit;
  hosts: Hosts;
  principals: Principals;
  telemetry: Telemetry;
  clock: Clock;
  log: Log;
}) => {
  const joinLines = await openJoinLines(db);
  principals.setInstallLines((id) => {
    const line = joinLines.findByActor({ id });
    return line && toLinePrincipal(line);
  });
  const enrolments = createEnrolments({
    db,
    events,
    audit,
    hosts,
    joinLines,
    identity,
    attempts: createFailedAttemptLimiter(),
    clock,
    log,
  });
  const removedHosts = createRemovedHosts({ db, events, audit, hosts, clock, log });
  const rejectedAgents = createRejectedAgents(clock);
  const agentConnections = createAgentConnections();
  const commands = createCommands({
    db,
    agentConnections,
    getHostName: (id) => hosts.find(id)?.name ?? id,
    onSent: telemetry.onCommandSent,
    clock,
  });
  const channels = createChannels(agentConnections);
  const probePorts = createProbePorts({ commands, hosts });
  return {
    enrolments,
    joinLines,
    removedHosts,
    rejectedAgents,
    agentConnections,
    commands,
    channels,
    probePorts,
  };
};
