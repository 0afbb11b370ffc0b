// The life of machines beyond a single join or leave: adoption, joins by install commands, fleet documents,
// maintenance, replacement, decommission with data, and the removal of ephemeral hosts.

import type { Operations } from '../../operations/operations.ts';
import type { ParseStack } from '../deploy/stacks/source.ts';
import type { FeatureDeps, Stop } from '../deps.ts';
import { watchCaTrust } from './auto-join/ca-trust.ts';
import { startAutoJoin } from './auto-join/join-loop.ts';
import { preserveRevocations } from './auto-join/revocation-file.ts';
import { createEphemeralHosts } from './ephemeral/watch.ts';
import { createDeclarations } from './fleet/declarations.ts';
import { createFleetPlanner } from './fleet/plan.ts';
import { createDriftWatcher } from './fleet/watch.ts';
import { trackEngineOutages } from './maintenance/engine-outages.ts';
import { createMaintenanceHooks } from './maintenance/hooks.ts';

export type MachinesDeps = FeatureDeps & {
  config: {
    maintenanceHooks: Parameters<typeof createMaintenanceHooks>[0]['addresses'];
    maintenanceHookSeconds: number;
    dataDir: string;
    driftIntervalMs: number;
  };
};

type Parsers = { parseStack: ParseStack; parseFleet: Parameters<typeof createFleetPlanner>[1] };

export const openMachines = async (deps: MachinesDeps, { parseStack, parseFleet }: Parsers) => {
  const { config, db, events, hosts, clusters, clock } = deps;
  const declarations = await createDeclarations({ db, events, clusters, clock });
  const planFleet = createFleetPlanner({ ...deps, parseStack }, parseFleet);
  const ephemeralHosts = createEphemeralHosts(deps);
  deps.outages.expectAbsences(ephemeralHosts.isAbsenceExpected);
  const hooks = createMaintenanceHooks({
    addresses: config.maintenanceHooks,
    timeoutSeconds: config.maintenanceHookSeconds,
  });
  return {
    services: { declarations, planFleet, hooks, engineOutages: trackEngineOutages(hosts) },
    ephemeralHosts,
    start: async (operations: Operations): Promise<Stop> => {
      const drift = createDriftWatcher({
        ...deps,
        declarations,
        operations,
        planFleet,
        onObjects: deps.onObjectsChange,
        intervalMs: config.driftIntervalMs,
      });
      // No host may join with an install command that was revoked before a restore.
      await preserveRevocations({ ...deps, dataDir: config.dataDir }, operations);
      watchCaTrust(deps);
      const stopAutoJoin = startAutoJoin(deps, operations);
      ephemeralHosts.start(operations);
      return () => Promise.all([ephemeralHosts.stop(), drift.stop(), stopAutoJoin()]);
    },
  };
};
