// Wires what the server needs to enrol agents and to send them commands.

import type { Principals } from '../access/principals.ts';
import { createFailedAttemptLimiter } from '../access/rate-limits.ts';
import { readConfirmedIds, removeConfirmedIds } from '../features/admin/backup/replaced-enrolments.ts';
import { createAgentConnections } from '../hosts/agents/agent-connections.ts';
import { createChannels } from '../hosts/agents/channels.ts';
import { createCommands } from '../hosts/agents/commands.ts';
import { assertWriteIsDeclared } from '../hosts/agents/declared-writes.ts';
import { createRejectedAgents } from '../hosts/agents/rejected-agents.ts';
import { createEnrolments } from '../hosts/enrolments.ts';
import { openJoinLines, toLinePrincipal } from '../hosts/join-lines.ts';
import { createProbePorts } from '../hosts/preflight/probe-ports.ts';
import type { Hosts } from '../hosts/registry.ts';
import { createRemovedHosts } from '../hosts/removed-hosts.ts';
import { findReplacedHost } from '../hosts/replaced-hosts.ts';
import { openSuspendedEnrolments, suspendEnrolments } from '../hosts/suspended-enrolments.ts';
import type { CoreDeps } from './audit.ts';

export type Agents = Awaited<ReturnType<typeof wireAgents>>;

export const wireAgents = async (deps: CoreDeps & { hosts: Hosts; principals: Principals }) => {
  const { config, db, dataGeneration, isShared, hosts, principals, telemetry, clock } = deps;
  if (dataGeneration.restored) {
    // This data folder does not know what another server has revoked.
    const isOnlyServer = !isShared && config.takeOver === null;
    await suspendEnrolments(db, isOnlyServer ? readConfirmedIds(config.dataDir) : [], clock.now());
  }
  removeConfirmedIds(config.dataDir);
  const joinLines = await openJoinLines(db);
  principals.setInstallLines((id) => {
    const line = joinLines.findByActor({ id });
    return line && toLinePrincipal(line);
  });
  const removedHosts = createRemovedHosts(deps);
  const suspendedEnrolments = await openSuspendedEnrolments({
    db,
    hosts,
    listReturnableIds: removedHosts.listEnrolmentIds,
    clock,
  });
  const enrolments = createEnrolments({
    ...deps,
    joinLines,
    suspendedEnrolments,
    attempts: createFailedAttemptLimiter(),
  });
  const rejectedAgents = createRejectedAgents(clock);
  const agentConnections = createAgentConnections();
  const commands = createCommands({
    db,
    agentConnections,
    getHostName: (id) => hosts.find(id)?.name ?? id,
    onSent: telemetry.onCommandSent,
    checkEffect: config.checkWrites ? assertWriteIsDeclared.bind(null, hosts) : undefined,
    clock,
  });
  const channels = createChannels(agentConnections);
  const probePorts = createProbePorts({ commands, hosts });
  return {
    enrolments,
    suspendedEnrolments,
    joinLines,
    removedHosts,
    findReplacedHost: findReplacedHost.bind(null, db),
    rejectedAgents,
    agentConnections,
    commands,
    channels,
    probePorts,
  };
};
