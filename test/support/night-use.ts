// How busy the simulated hosts of the pictures are, and the containers on them.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LabHost } from '../../lab/host.ts';
import { createHostRoot, gib } from '../server/features/usage/host-root.ts';
import { callDocker } from './docker.ts';

export type HostUse = {
  path: string;
  /** Ten seconds pass. */
  pass(host: LabHost | undefined): void;
};

const totalKb = 33_554_432;

/** Some numbers for each, always the same. */
const some = (seed: number, from: number, to: number): number => from + ((seed * 37) % (to - from));

const seedOf = (id: string): number => Number.parseInt(id.replaceAll(/\W/g, '').slice(0, 6), 36) || 1;

export const createHostUse = (index: number): HostUse => {
  const root = createHostRoot(2, 'system.slice');
  const memory = index === 19 ? 0.91 : some(index, 34, 76) / 100;
  const known = new Map<string, number>();
  const findContainers = async (host: LabHost): Promise<void> => {
    const found = await callDocker<{ Id: string }[]>(host, 'GET', '/containers/json');
    for (const id of known.keys()) {
      if (found.some(({ Id }) => Id === id)) continue;
      known.delete(id);
      root.end(id);
    }
    for (const { Id } of found) {
      if (known.has(Id)) continue;
      const seed = seedOf(Id);
      known.set(Id, some(seed, 2, 40));
      root.container(Id, { used: (some(seed, 40, 900) / 1_024) * gib, cache: 1_000, limit: gib });
    }
  };
  return {
    path: root.path,
    pass: (host) => {
      root.pass(10, {
        busyPercent: some(index, 12, 67),
        receivedBytes: 4e6 * (1 + (index % 7)),
        tasks: Object.fromEntries(known),
      });
      writeFileSync(
        join(root.path, 'proc/meminfo'),
        `MemTotal:       ${totalKb} kB\nMemFree:         100000 kB\nMemAvailable:   ${Math.round(totalKb * (1 - memory))} kB\n`,
      );
      // A host that is down has no containers to tell of.
      if (host) findContainers(host).catch(() => undefined);
    },
  };
};
