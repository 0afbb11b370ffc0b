// Stores the overlaps that the server lacks, and what the last scan saw, so that both outlast a restart of the agent.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { overlapSchema } from '../../protocol/overlaps.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import { parseJson } from '../../shared/json.ts';
import { replaceFile } from '../durable-file.ts';
import type { Log } from '../log.ts';
import type { TrackedOverlap } from './find-overlaps.ts';

const stateSchema = z.object({
  bootId: z.string(),
  bootTimeMs: z.number(),
  containers: z.array(z.object({ id: z.string(), serviceName: z.string(), isRunning: z.boolean() })),
  overlaps: z.array(z.extend(overlapSchema, { containerIds: z.array(z.string()), isSent: z.boolean() })),
});

export type StoredOverlap = TrackedOverlap & { isSent: boolean };

export type OverlapState = {
  bootId: string;
  /** The clock minus the uptime. It changes when the clock is set. */
  bootTimeMs: number;
  /** All overlaps of a container that has ended are known, so later scans skip it. */
  containers: readonly { id: string; serviceName: string; isRunning: boolean }[];
  /** The open overlaps, and the ended ones that the server lacks. */
  overlaps: readonly StoredOverlap[];
};

export type OverlapStore = ReturnType<typeof openOverlapStore>;

/** Most overlaps are harmless, and those of one service must not displace the others. */
const maxEndedPerService = 10;
const maxEnded = 500;

/** Keeps the earliest overlaps of a service, because they decide which backup is intact. */
const limitOverlaps = (overlaps: readonly StoredOverlap[]): StoredOverlap[] => {
  const counts = new Map<string, number>();
  const ended = overlaps.filter(({ isOpen, isSent, serviceName }) => {
    if (isOpen || isSent) return false;
    const count = (counts.get(serviceName) ?? 0) + 1;
    counts.set(serviceName, count);
    return count <= maxEndedPerService;
  });
  return [...ended.slice(-maxEnded), ...overlaps.filter(({ isOpen }) => isOpen)];
};

export function openOverlapStore({ folder, log }: { folder: string; log: Log }) {
  const path = join(folder, 'overlaps.json');
  let state: OverlapState | undefined = existsSync(path)
    ? stateSchema.safeParse(parseJson(readFileSync(path, 'utf8'))).data
    : undefined;
  let isFailing = false;

  return {
    /** Returns undefined before the first scan of this host. */
    get: (): OverlapState | undefined => state,
    /** If the file cannot be written, the state stays in memory. */
    save: (next: OverlapState): void => {
      state = { ...next, overlaps: limitOverlaps(next.overlaps) };
      try {
        replaceFile(path, JSON.stringify(state));
        isFailing = false;
      } catch (error) {
        if (!isFailing)
          log.warn({ error: getErrorMessage(error) }, 'the overlaps of tasks could not be saved');
        isFailing = true;
      }
    },
  };
}
