// What a rolling maintenance is made with.

import type { MembershipDeps } from '../../swarm/membership/join.ts';
import type { DrainDeps } from '../../swarm/nodes/drain.ts';
import type { Away } from './away.ts';
import type { Hooks } from './hooks.ts';

export type MaintenanceDeps = DrainDeps & MembershipDeps & { hooks: Hooks; away: Away };
