// The dependencies of a rolling maintenance.

import type { DataPathChecker } from '../../../hosts/preflight/check-data-paths.ts';
import type { Operations } from '../../../operations/operations.ts';
import type { DrainDeps } from '../../../swarm/drain/drain-plan.ts';
import type { MembershipDeps } from '../../../swarm/membership/deps.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { EngineOutages } from './engine-outages.ts';
import type { MaintenanceHooks } from './hooks.ts';

export type MaintenanceDeps = DrainDeps &
  MembershipDeps & {
    /** A getter, because the operations are created from their actions, including these. */
    operations: () => Operations;
    hooks: MaintenanceHooks;
    engineOutages: EngineOutages;
    dataTracker: DataTracker;
    dataPaths: DataPathChecker;
  };
