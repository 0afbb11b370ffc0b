// Simulates the resource usage of the hosts and containers in the screenshots.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LabHost } from '../../lab/host.ts';
import { createHostRoot, gib } from '../server/features/inspect/usage/host-root.ts';
import { callDocker } from './docker.ts';

export type SimulatedUsage = {
  path: string;
  /** Advances the counters by ten seconds. */
  tick(host: LabHost | undefined): void;
};

const totalKb = 33_554_432;

/** Derives a deterministic number in a range from a seed. */
const pickInRange = (seed: number, from: number, to: number): number => from + ((seed * 37) % (to - from));

const toSeed = (id: string): number => Number.parseInt(id.replaceAll(/\W/g, '').slice(0, 6), 36) || 1;

export const createSimulatedUsage = (index: number): SimulatedUsage => {
  const root = createHostRoot(2, 'system.slice');
  const memory = pickInRange(index, 34, 76) / 100;
  const containerLoads = new Map<string, number>();
  const syncContainers = async (host: LabHost): Promise<void> => {
    const containers = await callDocker<{ Id: string }[]>(host, 'GET', '/containers/json');
    for (const id of containerLoads.keys()) {
      if (containers.some(({ Id }) => Id === id)) continue;
      containerLoads.delete(id);
      root.removeContainer(id);
    }
    for (const { Id } of containers) {
      if (containerLoads.has(Id)) continue;
      const seed = toSeed(Id);
      containerLoads.set(Id, pickInRange(seed, 2, 40));
      root.addContainer(Id, { used: (pickInRange(seed, 40, 900) / 1_024) * gib, cache: 1_000, limit: gib });
    }
  };
  return {
    path: root.path,
    tick: (host) => {
      root.advance(10, {
        busyPercent: containerLoads.size === 0 ? 2 : pickInRange(index, 12, 67),
        receivedBytes: 4e6 * (1 + (index % 7)),
        tasks: Object.fromEntries(containerLoads),
      });
      writeFileSync(
        join(root.path, 'proc/meminfo'),
        `MemTotal:       ${totalKb} kB\nMemFree:         100000 kB\nMemAvailable:   ${Math.round(totalKb * (1 - (containerLoads.size === 0 ? 0.04 : memory)))} kB\n`,
      );
      // A host that is down has no containers to report.
      if (host) syncContainers(host).catch(() => undefined);
    },
  };
};
