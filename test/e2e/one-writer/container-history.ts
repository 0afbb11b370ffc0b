// Records when each container of an engine ran, and finds overlaps. It polls throughout the test, because Swarm
// deletes the containers of all but five tasks of a slot, and those of a replica that was scaled away.
import { setTimeout as delay } from 'node:timers/promises';
import type { LabHost } from '../../../lab/host.ts';
import { createEngineApi } from '../../support/engine-api.ts';

type ContainerRun = {
  id: string;
  service: string;
  startMs: number;
  /** For a container that runs, or that was deleted before its exit was read, this is when it was last seen running. */
  endMs: number;
  hasExited: boolean;
};

export type Overlap = {
  service: string;
  containerIds: [string, string];
  startMs: number;
  durationMs: number;
};

export type ContainerHistory = {
  /** Reads the engine once more, and returns all overlaps since the start. */
  listOverlaps(): Promise<Overlap[]>;
  stop(): Promise<void>;
};

const intervalMs = 1_000;

const findOverlaps = (runs: readonly ContainerRun[]): Overlap[] =>
  runs.flatMap((first, index) =>
    runs.slice(index + 1).flatMap((second): Overlap[] => {
      const startMs = Math.max(first.startMs, second.startMs);
      const durationMs = Math.min(first.endMs, second.endMs) - startMs;
      return first.service === second.service && durationMs > 0
        ? [{ service: first.service, containerIds: [first.id, second.id], startMs, durationMs }]
        : [];
    }),
  );

export const startContainerHistory = (host: LabHost): ContainerHistory => {
  const { get } = createEngineApi(host);
  const runs = new Map<string, ContainerRun>();
  let isStopped = false;

  const readContainers = async (): Promise<void> => {
    const requestedAtMs = Date.now();
    for (const { Id: id, State: state, Labels } of await get('/containers/json?all=true')) {
      const service = Labels['com.docker.swarm.service.name'];
      const known = runs.get(id);
      if (service === undefined || state === 'created' || known?.hasExited) continue;
      if (known && state === 'running') {
        known.endMs = Math.max(known.endMs, requestedAtMs);
        continue;
      }
      // Swarm may have deleted the container since it was listed.
      const { State } = await get(`/containers/${id}/json`).catch(() => ({}));
      const [startMs, finishMs] = [Date.parse(State?.StartedAt), Date.parse(State?.FinishedAt)];
      if (!(startMs > 0)) continue;
      const hasExited = finishMs >= startMs;
      const endMs = hasExited ? finishMs : State.Running ? requestedAtMs : (known?.endMs ?? startMs);
      runs.set(id, { id, service, startMs, endMs, hasExited });
    }
  };

  const polling = (async () => {
    while (!isStopped) {
      // The request fails while the engine is stalled or off.
      await readContainers().catch(() => undefined);
      await delay(intervalMs);
    }
  })();

  return {
    listOverlaps: async () => {
      await readContainers();
      return findOverlaps([...runs.values()]);
    },
    stop: () => {
      isStopped = true;
      return polling;
    },
  };
};
