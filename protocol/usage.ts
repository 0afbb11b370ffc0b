// An agent's report of the resource usage of its host and tasks. An amount is null if it is unknown.
import * as z from 'zod/mini';
import type { DeepReadonly } from './deep-readonly.ts';

const idSchema = z.string().check(z.maxLength(100));
const amountSchema = z.nullable(z.number().check(z.gte(0)));

const hostUsageSchema = z.object({
  /** Busy time of all cores together, 0 to 100. */
  cpuPercent: amountSchema,
  /** The memory that is unavailable to programs. Caches count as free. */
  memoryUsedBytes: amountSchema,
  memoryTotalBytes: amountSchema,
  /**
   * Refers to the fullest file system that holds engine data. The total excludes the space reserved for root.
   */
  diskUsedBytes: amountSchema,
  diskTotalBytes: amountSchema,
  inodesUsed: amountSchema,
  inodesTotal: amountSchema,
  /** Counts network cards only, not bridges and containers. */
  receivedBytesPerSecond: amountSchema,
  sentBytesPerSecond: amountSchema,
});
export type HostAmounts = DeepReadonly<z.infer<typeof hostUsageSchema>>;

const taskUsageSchema = z.object({
  /** 100 is one core, as in `docker stats`. */
  cpuPercent: amountSchema,
  /** Without the file cache that the kernel can drop, as in `docker stats`. */
  memoryUsedBytes: amountSchema,
  /** Null if there is no limit. */
  memoryLimitBytes: amountSchema,
});
export type TaskAmounts = DeepReadonly<z.infer<typeof taskUsageSchema>>;

/** A folder with the engine’s data, and the error code of statfs, such as EACCES. */
const unreadableDiskSchema = z.object({ path: z.string().check(z.maxLength(4_096)), code: idSchema });
export type UnreadableDisk = DeepReadonly<z.infer<typeof unreadableDiskSchema>>;

export const usageSchema = z.object({
  host: hostUsageSchema,
  unreadableDisk: z.optional(unreadableDiskSchema),
  /** The host's clock, in milliseconds since the Unix epoch. */
  clockMs: z.optional(z.number()),
  /** The tasks that run on the host. */
  tasks: z
    .array(
      z.extend(taskUsageSchema, {
        id: idSchema,
        service: idSchema,
        serviceName: z.string().check(z.maxLength(255)),
        /** True if the container was frozen with `docker pause`, which the managers do not know about. */
        isPaused: z.optional(z.boolean()),
      }),
    )
    .check(z.maxLength(5_000)),
});
export type Usage = DeepReadonly<z.infer<typeof usageSchema>>;
