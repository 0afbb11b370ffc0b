import type { Audited } from '../audit/audited.ts';
import type { AgentConnections } from './agents/agent-connections.ts';
import type { Commands } from './agents/commands.ts';
import type { Hosts } from './registry.ts';

/** The dependencies of code that communicates with the agents of hosts. */
export type HostDeps = Audited & { hosts: Hosts; links: AgentConnections; commands: Commands };
