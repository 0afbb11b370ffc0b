// Asks the agent of a node whether its engine still runs. Docker lists a machine that was switched off as Ready for up
// to half a minute.

import type { AgentConnections } from '../../hosts/agents/agent-connections.ts';
import type { Commands } from '../../hosts/agents/commands.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

export type RespondingDeps = {
  hosts: Hosts;
  agentConnections: AgentConnections;
  commands: Pick<Commands, 'read'>;
};

export type IsResponding = (node: NodeObservation) => Promise<boolean>;

const timeoutMs = 3_000;

/** The result asks each agent at most once. A node without an agent counts by Docker's status alone. */
export const createResponseCheck = ({ hosts, agentConnections, commands }: RespondingDeps): IsResponding => {
  const results = new Map<string, Promise<boolean>>();
  const askAgent = async (nodeId: string): Promise<boolean> => {
    const host = hosts.findByMember(nodeId);
    if (!host) return true;
    const { swarm, allow = [] } = host.report ?? {};
    if (!agentConnections.get(host.id) || swarm?.localState !== 'ACTIVE' || swarm.nodeId !== nodeId)
      return false;
    if (!allow.includes('ReadContainers')) return true;
    return (
      (await commands.read(host.id, { kind: 'ReadContainers' }, timeoutMs).catch(ignoreFailure)) !== null
    );
  };
  return ({ id }) => {
    const result = results.get(id) ?? askAgent(id);
    results.set(id, result);
    return result;
  };
};
