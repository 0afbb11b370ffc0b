// The dependencies of a rolling maintenance.

import type { MembershipDeps } from '../../swarm/membership/join.ts';
import type { DrainDeps } from '../../swarm/nodes/drain.ts';
import type { EngineOutages } from './engine-outages.ts';
import type { MaintenanceHooks } from './hooks.ts';

export type MaintenanceDeps = DrainDeps &
  MembershipDeps & { hooks: MaintenanceHooks; engineOutages: EngineOutages };
