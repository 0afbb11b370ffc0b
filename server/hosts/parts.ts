import type { Audited } from '../audit/audited.ts';
import type { Links } from './agents/agent-connections.ts';
import type { Commands } from './agents/commands.ts';
import type { Hosts } from './registry.ts';

/** What a part is made with that also speaks to the agents of hosts. */
export type HostDeps = Audited & { hosts: Hosts; links: Links; commands: Commands };
