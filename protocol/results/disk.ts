// Results of the commands that measure and free a host's disk.
import * as z from 'zod/mini';
import { strings } from './common.ts';

/** Null if the engine did not measure it. */
const bytes = z.nullable(z.number());

const diskImage = z.object({
  id: z.string(),
  tags: strings,
  digests: strings,
  bytes,
  /** Other images have these layers too, so removing this image does not free them. */
  sharedBytes: bytes,
});
export type DiskImage = z.infer<typeof diskImage>;

const diskContainer = z.object({
  id: z.string(),
  name: z.string(),
  image: z.nullable(z.string()),
  state: z.nullable(z.string()),
  /** Null if the container never belonged to a task. */
  task: z.nullable(z.string()),
  bytes,
});
export type DiskContainer = z.infer<typeof diskContainer>;

export const readDiskResult = z.object({
  layersBytes: bytes,
  images: z.array(diskImage),
  containers: z.array(diskContainer),
  volumes: z.array(z.object({ name: z.string(), bytes, isUsed: z.boolean() })),
  buildCache: z.array(z.object({ bytes: z.number(), isUsed: z.boolean(), isShared: z.boolean() })),
});

export const readRemovableResult = z.object({
  images: z.array(diskImage),
  containers: z.array(diskContainer),
  /** The names of the volumes that no container uses. */
  volumes: strings,
  buildCacheBytes: bytes,
});

export const freeDiskResult = z.object({
  removed: z.number(),
  /** Counts the build cache only. */
  freedBytes: z.number(),
  /** What the engine refused to remove. */
  kept: z.array(z.object({ name: z.string(), reason: z.string() })),
});
