// Starts the demo's machines, with real engines where they can run and simulated ones otherwise.
import { createProcessPrefix, getLabFolder } from '../lab/engines/lab.ts';
import { prepareEngine, stableVersion } from '../lab/engines/packages.ts';
import type { Lifetime } from '../lab/lifetime.ts';
import {
  type EngineKind,
  findRealEngineBlocker,
  type Machines,
  startMachines,
  toSimulatedVersion,
} from '../lab/machines.ts';
import { withProgress } from './progress.ts';

const getErrorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/**
 * Starts `count` machines that stop when the lifetime ends. Prints which kind of engine is used and, for
 * simulated ones, why.
 */
export const startDemoMachines = async ({
  count,
  lifetime,
  print,
}: {
  count: number;
  lifetime: Lifetime;
  print: (line: string) => void;
}): Promise<Machines> => {
  const start = (engines: EngineKind): Promise<Machines> =>
    lifetime.manage(
      () =>
        startMachines({
          engines,
          count,
          prefix: createProcessPrefix('d'),
          hostnamePrefix: 'web-',
          onProgress: print,
        }),
      (machines) => machines.down(),
    );
  const startSimulated = async (reason: string): Promise<Machines> => {
    print(`engines: SIMULATED, not real Docker Engines: ${reason}`);
    const machines = await start({ kind: 'simulated', version: toSimulatedVersion(stableVersion) });
    // The tutorial moves a volume that a task has created.
    machines.world?.createTaskVolumes();
    machines.world?.publishAllImages();
    return machines;
  };
  const reason = findRealEngineBlocker();
  if (reason !== null) return startSimulated(reason);
  try {
    await lifetime.manage(
      () =>
        withProgress(print, () =>
          prepareEngine({ dir: getLabFolder(), version: stableVersion, onProgress: print }),
        ),
      () => undefined,
    );
    print(`engines: ${count} REAL Docker Engines ${stableVersion}, each in its own namespaces …`);
    return await start({ kind: 'real', version: stableVersion });
  } catch (error) {
    if (lifetime.isEnding()) throw error;
    return startSimulated(getErrorMessage(error));
  }
};
