// Creates the groups of features, each of which may use those before it. Their services are created before the
// operations exist; their background work starts afterwards.

import type { Operations } from '../operations/operations.ts';
import { startCleanUp } from '../swarm/drain/clean-up.ts';
import type { Swarm } from '../swarm/open.ts';
import { repeatRevocations } from './admin/backup/pending-revocations.ts';
import type { AdminDeps } from './admin/open.ts';
import { openAdmin } from './admin/open.ts';
import type { DeployDeps } from './deploy/open.ts';
import { openDeploy } from './deploy/open.ts';
import type { Stop } from './deps.ts';
import { openDisasterRecovery } from './disaster-recovery/open.ts';
import type { InspectDeps } from './inspect/open.ts';
import { openInspect } from './inspect/open.ts';
import type { MachinesDeps } from './machines/open.ts';
import { openMachines } from './machines/open.ts';
import type { MonitoringDeps } from './monitoring/open.ts';
import { openMonitoring } from './monitoring/open.ts';
import { createParsers } from './parsers.ts';
import { openStorage } from './storage/open.ts';

export type Features = Awaited<ReturnType<typeof openFeatures>>;

type Deps = Omit<AdminDeps & InspectDeps & DeployDeps & MachinesDeps & MonitoringDeps, keyof Swarm> & {
  swarm: Swarm;
};

export const openFeatures = async ({ swarm, ...base }: Deps) => {
  const deps = { ...base, ...swarm };
  const { consoleUrl, joinLines, getLineTrust } = deps;
  const { parseStack, collectSource, writeStackFile, parseFleet, stop: stopParsers } = createParsers();
  const admin = await openAdmin(deps);
  const inspect = openInspect(deps);
  const deploy = await openDeploy({ ...deps, parseStack, collectSource });
  const storage = await openStorage(deps);
  const machines = await openMachines(deps, { parseStack, parseFleet });
  const disasterRecovery = await openDisasterRecovery(deps);
  const monitoring = await openMonitoring(deps, {
    backups: admin.services.backups,
    usage: inspect.services.usage,
    repositories: deploy.services.repositories,
    gitSources: deploy.services.gitSources,
    moves: storage.services.moves,
    automaticPins: storage.services.automaticPins,
    declarations: machines.services.declarations,
    ephemeralHosts: machines.ephemeralHosts,
    rebuilds: disasterRecovery.services.rebuilds,
  });
  return {
    ...admin.services,
    ...inspect.services,
    ...deploy.services,
    ...storage.services,
    ...machines.services,
    ...disasterRecovery.services,
    ...monitoring.services,
    parseStack,
    collectSource,
    writeStackFile,
    consoleUrl,
    joinLines,
    getLineTrust,
    /** Starts the background work. */
    watch: async (operations: Operations): Promise<Stop> => {
      await repeatRevocations(deps.config.dataDir, operations, deps.log);
      swarm.dataTracker.start();
      swarm.networkWatcher.start();
      // Monitoring starts last, because it reads the state of the other groups.
      const stops = [
        startCleanUp({ ...deps, operations: () => operations }),
        storage.start(operations),
        await machines.start(operations),
        deploy.start(operations),
        inspect.start(),
        admin.start(),
        await monitoring.start(operations),
      ];
      return () =>
        Promise.all([...stops.toReversed().map((stop) => stop()), swarm.dataTracker.stop(), stopParsers()]);
    },
  };
};
