// Compares the task containers of this host with the last scan, and stores their new and ended overlaps.
import { groupBy } from '../../shared/group-by.ts';
import type { Engine } from '../engine/engine.ts';
import {
  type ContainerRun,
  findFirstEndMs,
  findOverlaps,
  listCommonMounts,
  type TaskContainer,
} from './find-overlaps.ts';
import { listWriters, readRun } from './read-containers.ts';
import type { OverlapStore, StoredOverlap } from './store.ts';

export type ScanDeps = {
  engine: Engine;
  store: OverlapStore;
  bootId: string;
  /** Returns the clock minus the uptime. */
  readBootTimeMs: () => number;
  /** Aborts when the agent stops. Another agent may then own the state folder. */
  signal: AbortSignal;
};

/** Two readings of the boot time differ by less than this, unless the clock was set. */
const bootTimeJitterMs = 100;
/** For more services, one list of all containers is cheaper than a list for each. */
const maxFilteredLists = 3;

const listContainers = async (
  engine: Engine,
  names: ReadonlySet<string> | null,
): Promise<TaskContainer[]> => {
  if (names && names.size <= maxFilteredLists)
    return (await Promise.all([...names].map((name) => listWriters(engine, name)))).flat();
  return (await listWriters(engine, null)).filter(({ serviceName }) => names?.has(serviceName) ?? true);
};

/**
 * Inspects only the containers that share a mount with another one whose overlaps are not known yet.
 * @param serviceNames null scans all services.
 * @param exitTimesMs the times of `die` events by container id. Docker removes the container of a removed task at once.
 * @throws CommandFailure
 */
export async function scanOverlaps(
  { engine, store, bootId, readBootTimeMs, signal }: ScanDeps,
  serviceNames: ReadonlySet<string> | null,
  exitTimesMs: ReadonlyMap<string, number>,
): Promise<void> {
  const previous = store.get();
  const isScanned = ({ serviceName }: { serviceName: string }): boolean =>
    serviceNames?.has(serviceName) ?? true;
  const containers = await listContainers(engine, serviceNames);
  const wasRunning = new Map(previous?.containers.map(({ id, isRunning }) => [id, isRunning]));
  // The first scan ignores the containers that have ended. Nothing is known about the clock in their time.
  const unchecked = containers.filter(
    ({ id, isRunning }) => isRunning || (previous && wasRunning.get(id) !== false),
  );
  const openIds = new Set(
    previous?.overlaps.flatMap(({ isOpen, containerIds }) => (isOpen ? containerIds : [])),
  );
  const runsByService: ContainerRun[][] = [];
  for (const group of groupBy(unchecked, ({ serviceName }) => serviceName).values()) {
    const runs: ContainerRun[] = [];
    for (const container of group) {
      const sharesMount = group.some(
        (other) => other !== container && listCommonMounts(container, other).length > 0,
      );
      if (!sharesMount && !openIds.has(container.id)) continue;
      const run = await readRun(
        engine,
        container,
        wasRunning.has(container.id) && previous?.bootId !== bootId,
      );
      if (run) runs.push(run);
    }
    runsByService.push(runs);
  }

  if (signal.aborted) return;
  const bootTimeMs = readBootTimeMs();
  const shiftMs = bootTimeMs - (previous?.bootTimeMs ?? 0);
  const isSteady = Math.abs(shiftMs) < bootTimeJitterMs;
  const clockStepBackMs = isSteady ? 0 : Math.max(0, -shiftMs);
  const runsById = new Map(runsByService.flat().map((run) => [run.id, run]));
  const closeIfEnded = (overlap: StoredOverlap): StoredOverlap => {
    const { isOpen, containerIds } = overlap;
    if (!isOpen || !isScanned(overlap) || containerIds.every((id) => runsById.get(id)?.isRunning))
      return overlap;
    const endedAtMs = findFirstEndMs(
      containerIds.map(
        (id) => runsById.get(id) ?? { endedAtMs: exitTimesMs.get(id) ?? null, isEndUnknown: false },
      ),
    );
    return { ...overlap, isOpen: false, endedAtMs, isSent: false };
  };
  // The server may have confirmed some overlaps during the scan.
  const known = (store.get()?.overlaps ?? []).map(closeIfEnded);
  const added = runsByService
    .flatMap((runs) => findOverlaps(runs, clockStepBackMs))
    .filter(({ id }) => !known.some((overlap) => overlap.id === id));
  store.save({
    bootId,
    bootTimeMs: isSteady ? bootTimeMs - shiftMs : bootTimeMs,
    containers: [
      ...(previous?.containers.filter((container) => !isScanned(container)) ?? []),
      ...containers.map(({ id, serviceName, isRunning }) => ({ id, serviceName, isRunning })),
    ].sort((a, b) => (a.id < b.id ? -1 : 1)),
    overlaps: [...known, ...added.map((overlap) => ({ ...overlap, isSent: false }))],
  });
}
