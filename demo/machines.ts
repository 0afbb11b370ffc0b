// The demo's machines: real engines where they can run, else simulated ones, and why.
import { labFolder, ownPrefix } from '../lab/engines/lab.ts';
import { prepareEngine, stableVersion } from '../lab/engines/packages.ts';
import type { Lifetime } from '../lab/lifetime.ts';
import {
  type EngineKind,
  type Machines,
  startMachines,
  toSimulatedVersion,
  whyNoRealEngines,
} from '../lab/machines.ts';
import { sayWhile } from './progress.ts';

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** Starts `count` machines that end with the lifetime; says which kind, and why not real ones. */
export const startDemoMachines = async ({
  count,
  lifetime,
  say,
}: {
  count: number;
  lifetime: Lifetime;
  say: (line: string) => void;
}): Promise<Machines> => {
  const start = (engines: EngineKind): Promise<Machines> =>
    lifetime.own(
      () =>
        startMachines({
          engines,
          count,
          prefix: ownPrefix('d'),
          hostnamePrefix: 'web-',
          onProgress: say,
        }),
      (machines) => machines.down(),
    );
  const simulated = (why: string): Promise<Machines> => {
    say(`engines: SIMULATED, not real Docker Engines: ${why}`);
    return start({ kind: 'simulated', version: toSimulatedVersion(stableVersion) });
  };
  const why = whyNoRealEngines();
  if (why !== null) return simulated(why);
  try {
    await lifetime.own(
      () => sayWhile(say, () => prepareEngine({ dir: labFolder(), version: stableVersion, onProgress: say })),
      () => undefined,
    );
    say(`engines: ${count} REAL Docker Engines ${stableVersion}, each in its own namespaces …`);
    return await start({ kind: 'real', version: stableVersion });
  } catch (error) {
    if (lifetime.isEnding()) throw error;
    return simulated(messageOf(error));
  }
};
