// How full a host and its tasks are, as an agent tells it. Null: it cannot be told.
import * as z from 'zod/mini';
import type { DeepReadonly } from './fixed.ts';

const id = z.string().check(z.maxLength(100));
const amount = z.nullable(z.number().check(z.gte(0)));

const host = z.object({
  /** Busy time of all cores together, 0 to 100. */
  cpuPercent: amount,
  /** What programs cannot have; caches count as free. */
  memoryUsedBytes: amount,
  memoryTotalBytes: amount,
  /** Of the fullest file system with the engine’s data. The total leaves out what only root may fill. */
  diskUsedBytes: amount,
  diskTotalBytes: amount,
  inodesUsed: amount,
  inodesTotal: amount,
  /** Of network cards, without bridges and containers. */
  receivedBytesPerSecond: amount,
  sentBytesPerSecond: amount,
});
export type HostAmounts = DeepReadonly<z.infer<typeof host>>;

const task = z.object({
  /** 100 is one core, as in `docker stats`. */
  cpuPercent: amount,
  /** Without the file cache that the kernel can drop, as in `docker stats`. */
  memoryUsedBytes: amount,
  /** Null: no limit. */
  memoryLimitBytes: amount,
});
export type TaskAmounts = DeepReadonly<z.infer<typeof task>>;

/** A folder with the engine’s data, and the error code of statfs, such as EACCES. */
const unreadableDisk = z.object({ path: z.string().check(z.maxLength(4_096)), code: id });
export type UnreadableDisk = DeepReadonly<z.infer<typeof unreadableDisk>>;

export const usage = z.object({
  host,
  unreadableDisk: z.optional(unreadableDisk),
  /** The host’s clock, in milliseconds since 1970. */
  clockMs: z.optional(z.number()),
  /** Those that run on the host. */
  tasks: z
    .array(
      z.extend(task, {
        id,
        service: id,
        serviceName: z.string().check(z.maxLength(255)),
        /** `docker pause` froze it; the managers do not know. */
        isPaused: z.optional(z.boolean()),
      }),
    )
    .check(z.maxLength(5_000)),
});
export type Usage = DeepReadonly<z.infer<typeof usage>>;
