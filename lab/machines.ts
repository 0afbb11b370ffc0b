// Starts machines to run Skep on, with either real engines in namespaces or simulated ones. Both have the
// same interface (host.ts).
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Clock, createClock } from '../shared/clock.ts';
import { createFastClock } from '../shared/fast-clock.ts';
import { findRealEngineBlocker } from './engines/can-run.ts';
import { createLab, getLabFolder } from './engines/lab.ts';
import { type EngineVersion, prepareEngine } from './engines/packages.ts';
import type { LabHost } from './host.ts';
import {
  isEngineVersion as isSimulatedVersion,
  type EngineVersion as SimulatedVersion,
} from './simulated/engine-versions.ts';
import { createWorld } from './simulated/world.ts';

type World = ReturnType<typeof createWorld>;

export type EngineKind =
  | { kind: 'real'; version: EngineVersion }
  | { kind: 'simulated'; version: SimulatedVersion | 'newest'; speed?: number };

export type Machines = {
  kind: EngineKind['kind'];
  hosts: readonly LabHost[];
  addHost(version?: EngineVersion): Promise<LabHost>;
  /** The actual state of the simulation, or null for real engines. */
  world: World | null;
  /**
   * The environment variables that make a server or an agent run at the same clock speed as these engines.
   */
  clockEnv: NodeJS.ProcessEnv;
  /** The engines' clock, for a server or an agent in this process. */
  clock: Clock;
  down(): Promise<void>;
};

export { findRealEngineBlocker };

/** The simulated engine that the contract tests compare with the newest real one. */
const newestSimulated = '28.5';

/** @throws Error if there is no simulated engine of that version. */
export const toSimulatedVersion = (version: EngineVersion): SimulatedVersion => {
  if (version === 'newest') return newestSimulated;
  if (isSimulatedVersion(version)) return version;
  throw new Error(`There is no simulated Docker Engine ${version}`);
};

/**
 * @param prefix identifies the lab on this machine, with at most 8 letters (see engines/lab.ts).
 * @param hostnamePrefix precedes each host's index in its hostname. Defaults to `prefix`.
 * @param isSingleProcess no other process needs the date of simulated engines, so it can stop during a stall.
 */
export const startMachines = async ({
  engines,
  count,
  prefix,
  hostnamePrefix = prefix,
  subnet,
  isSingleProcess = false,
  onProgress,
}: {
  engines: EngineKind;
  count: number;
  prefix: string;
  hostnamePrefix?: string;
  subnet?: string;
  isSingleProcess?: boolean;
  onProgress?: (line: string) => void;
}): Promise<Machines> => {
  const hosts: LabHost[] = [];
  if (engines.kind === 'real') {
    const dir = getLabFolder();
    await prepareEngine({ dir, version: engines.version, ...(onProgress ? { onProgress } : {}) });
    const lab = createLab({
      dir,
      prefix,
      hostnamePrefix,
      subnet: subnet ?? '10.88.0',
      ...(onProgress ? { onProgress } : {}),
    });
    const addHost: Machines['addHost'] = async (version = engines.version) => {
      const host = await lab.addHost({ version });
      hosts.push(host);
      return host;
    };
    try {
      await Promise.all(Array.from({ length: count }, () => addHost()));
    } catch (error) {
      await lab.down();
      throw error;
    }
    hosts.sort((a, b) => a.index - b.index);
    return {
      kind: 'real',
      hosts,
      addHost,
      world: null,
      clockEnv: {},
      clock: createClock(),
      down: () => lab.down(),
    };
  }
  const folder = mkdtempSync(join(tmpdir(), 'skep-sim-'));
  const { speed = 1 } = engines;
  const startedAt = Date.now();
  const clock =
    speed === 1 ? createClock() : createFastClock({ speed, since: isSingleProcess ? undefined : startedAt });
  const world = createWorld({ version: toSimulatedVersion(engines.version), clock });
  const addHost = async (version: EngineVersion = engines.version): Promise<LabHost> => {
    const index = hosts.length + 1;
    const hostname = `${hostnamePrefix}${index}`;
    const host = await world.addEngine({
      hostname,
      address: `${subnet ?? `10.99.${Math.floor(index / 250)}`}.${(index % 250) + 1}`,
      socketPath: join(folder, `${hostname}.sock`),
      version: toSimulatedVersion(version),
    });
    hosts.push(host);
    return host;
  };
  for (let n = 0; n < count; n += 1) await addHost();
  return {
    kind: 'simulated',
    hosts,
    addHost,
    world,
    clockEnv: speed === 1 ? {} : { SKEP_CLOCK_SPEED: `${speed}@${startedAt}` },
    clock,
    down: async () => {
      await world.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
};
