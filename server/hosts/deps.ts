import type { AuditDeps } from '../audit/deps.ts';
import type { AgentConnections } from './agents/agent-connections.ts';
import type { Commands } from './agents/commands.ts';
import type { Hosts } from './registry.ts';

/** The dependencies of code that communicates with the agents of hosts. */
export type HostDeps = AuditDeps & { hosts: Hosts; agentConnections: AgentConnections; commands: Commands };
