// Reads a cluster through one host's engine. The agent sends only the nodes that changed since the previous
// request.
import type { AgentConnections } from '../../../hosts/agents/agent-connections.ts';
import type { Commands } from '../../../hosts/agents/commands.ts';
import { correctReachability } from '../health/shared-addresses.ts';
import { type ListedCluster, type Observation, parseObservation } from './observation.ts';

/**
 * Starts a new read.
 * @throws Failure HOST_OFFLINE, ENGINE_TIMEOUT, or the engine's error.
 */
export type ListCluster = (
  hostId: string,
  options?: { timeoutMs?: number; withNodeEvents?: boolean; managersOnly?: boolean },
) => Promise<Observation>;

export const createListCluster = ({
  commands,
  agentConnections,
}: {
  commands: Commands;
  agentConnections: AgentConnections;
}): ListCluster => {
  const last = new Map<string, ListedCluster>();
  agentConnections.onClose((hostId) => void last.delete(hostId));
  return async (hostId, { timeoutMs, withNodeEvents, managersOnly } = {}) => {
    const before = managersOnly ? null : (last.get(hostId) ?? null);
    const body = {
      kind: 'ReadCluster',
      known: before?.state ?? null,
      ...(withNodeEvents && { withNodeEvents }),
      ...(managersOnly && { managersOnly }),
    } as const;
    const listed = await parseObservation(await commands.read(hostId, body, timeoutMs), before);
    if (!managersOnly) last.set(hostId, listed);
    // The next read builds on the engine's own list, because a correction ends without a change of its node.
    return { ...listed, nodes: correctReachability(listed.nodes) };
  };
};
