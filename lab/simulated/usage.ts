// Simulates the CPU, memory, disk and network usage of a host and its containers, for the demo and the screenshots.

import { statfs } from 'node:fs/promises';
import type { Statfs } from '../../agent/observe/usage-disks.ts';
import { createHostRoot, gib } from './host-root.ts';
import { getString } from './json-fields.ts';
import { NODE_MEMORY_BYTES } from './placement.ts';
import { measureVolume } from './volume-files.ts';
import type { SimulatedEngine } from './world.ts';

export type SimulatedUsage = {
  /** The agent's SKEP_AGENT_HOST_ROOT. */
  path: string;
  /** Advances the counters to the present, with the load of the containers that the engine runs. */
  tick(engine: SimulatedEngine): void;
};

/** The CPU usage of a container in percent of one core, and its memory. */
type Load = { cpuPercent: number; memoryBytes: number };

/** These equal the resources that a simulated engine reports. */
const cores = 2;
const diskBytes = 80 * gib;
/** A crowded host stays below the usage that Skep reports as a problem. */
const maxShare = 0.7;

/** Derives a deterministic number in a range from a seed. */
const pickInRange = (seed: number, from: number, to: number): number => from + ((seed * 37) % (to - from));

/** A factor near 1 that changes slowly, so that charts are not flat. */
const getFluctuation = (seed: number, seconds: number): number =>
  1 + 0.25 * Math.sin(seconds / 50 + seed) + 0.1 * Math.sin(seconds / 7 + seed * 2);

const pickLoad = (containerId: string): Load => {
  const seed = Number.parseInt(containerId.slice(0, 6), 16);
  return { cpuPercent: pickInRange(seed, 4, 24), memoryBytes: pickInRange(seed, 40, 900) * 2 ** 20 };
};

/** @param dir the folder in which the host's files are created. Default: the temporary folder. */
export const createSimulatedUsage = (seed: number, dir?: string): SimulatedUsage => {
  const root = createHostRoot(2, 'system.slice', dir);
  const loads = new Map<string, Load>();
  let lastTickSeconds = performance.now() / 1_000;

  const syncContainers = (ids: readonly string[]): void => {
    for (const id of loads.keys()) {
      if (ids.includes(id)) continue;
      loads.delete(id);
      root.removeContainer(id);
    }
    for (const id of ids.filter((candidate) => !loads.has(candidate))) {
      const load = pickLoad(id);
      loads.set(id, load);
      root.addContainer(id, { used: load.memoryBytes, cache: 1_000 });
    }
  };
  const sumLoads = (name: keyof Load): number =>
    [...loads.values()].reduce((sum, load) => sum + load[name], 0);

  return {
    path: root.path,
    tick: (engine) => {
      syncContainers(engine.listContainers().map((container) => getString(container, 'Id')));
      const nowSeconds = performance.now() / 1_000;
      const seconds = nowSeconds - lastTickSeconds;
      lastTickSeconds = nowSeconds;
      const factor = getFluctuation(seed, nowSeconds);
      const usedBytes = (pickInRange(seed, 10, 30) / 100) * NODE_MEMORY_BYTES + sumLoads('memoryBytes');
      root.advance(seconds, {
        busyPercent: Math.min((3 + sumLoads('cpuPercent') / cores) * factor, maxShare * 100),
        receivedBytes: Math.round(seconds * factor * (20_000 + 150_000 * loads.size)),
        tasks: Object.fromEntries([...loads].map(([id, { cpuPercent }]) => [id, cpuPercent * factor])),
        memory: {
          totalBytes: NODE_MEMORY_BYTES,
          usedBytes: Math.min(usedBytes, maxShare * NODE_MEMORY_BYTES),
        },
      });
    },
  };
};

/** Measures the simulated disk, because a full disk of the user's own machine would be a problem on every node. */
export const createSimulatedStatfs =
  ({ index, disk }: SimulatedEngine): Statfs =>
  async (path) => {
    const stats = await statfs(path);
    const volumeBytes = [...disk.volumes.values()].reduce((sum, volume) => sum + measureVolume(volume), 0);
    const blocks = Math.round(diskBytes / stats.bsize);
    const free = blocks - Math.round((pickInRange(index, 9, 30) * gib + volumeBytes) / stats.bsize);
    return Object.assign(stats, { blocks, bfree: free, bavail: free, files: 5_000_000, ffree: 4_800_000 });
  };
