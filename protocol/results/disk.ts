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
  /** The name of that task's service. Older agents omit it. */
  service: z.nullish(z.string()),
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

const containerLog = z.object({
  id: z.string(),
  name: z.string(),
  /** The name of its service, or null if the container never belonged to a task. */
  service: z.nullable(z.string()),
  isRunning: z.boolean(),
  path: z.nullable(z.string()),
  /** The limit of all its files together. Null if the log is not rotated. */
  maxBytes: z.nullable(z.number()),
  /** An estimate. */
  bytes,
  /** The part of `bytes` that was not extrapolated. */
  countedBytes: z.number(),
});
export type ContainerLog = z.infer<typeof containerLog>;

/** `omitted` is the number of containers beyond the agent's limit. */
export const readLogSizesResult = z.object({ logs: z.array(containerLog), omitted: z.number() });

export const readRemovableResult = z.object({
  images: z.array(diskImage),
  containers: z.array(diskContainer),
  /** The names of the local volumes that no container uses. Agents up to 0.2.0 include other drivers. */
  volumes: strings,
  /** When these volumes were created, if their driver reports it. Older agents omit the list. */
  volumeTimes: z.nullish(z.array(z.object({ name: z.string(), createdAt: z.nullable(z.string()) }))),
  buildCacheBytes: bytes,
});

export const readVolumesResult = z.object({
  volumes: z.array(
    z.object({
      name: z.string(),
      driver: z.nullable(z.string()),
      stack: z.nullable(z.string()),
      /** The id of the move that created it as a copy. Agents up to 0.3.0 omit it. */
      copiedBy: z.nullish(z.string()),
      /** Agents up to 0.6.0 omit it. */
      createdAt: z.nullish(z.string()),
      /** Also stopped ones. `serviceId` is null if a container never belonged to a task. */
      containers: z.array(
        z.object({
          name: z.string(),
          serviceId: z.nullable(z.string()),
          /** The path in the container. Agents up to 0.2.0 omit this and `isRunning`. */
          target: z.nullish(z.string()),
          isRunning: z.nullish(z.boolean()),
        }),
      ),
    }),
  ),
});

export const freeDiskResult = z.object({
  removed: z.number(),
  /** Counts the build cache only. */
  freedBytes: z.number(),
  /** What the engine refused to remove. */
  kept: z.array(z.object({ name: z.string(), reason: z.string() })),
});

/** Volumes and images that the host lacks are omitted, and so are paths that the agent cannot see. */
export const readLocalResourcesResult = z.object({
  volumes: z.array(
    z.object({
      name: z.string(),
      /** Whether it is network storage. */
      isShared: z.boolean(),
      /** Agents up to 0.2.0 omit this and `optionsDigest`. */
      driver: z.nullish(z.string()),
      /** See `hashVolumeOptions`. */
      optionsDigest: z.nullish(z.string()),
      /** The stack that created it, if it binds a host folder. Agents up to 0.3.0 omit this. */
      boundByStack: z.nullish(z.string()),
    }),
  ),
  /** SHARED: on a network file system. SPECIAL: a socket, device or pipe. */
  paths: z.array(z.object({ path: z.string(), state: z.enum(['MISSING', 'LOCAL', 'SHARED', 'SPECIAL']) })),
  /** The paths on a local disk by the host's mount table, which may not exist. Agents up to 0.6.0 omit this. */
  unseenLocalPaths: z.nullish(z.array(z.string())),
  /** `isFromRegistry`: it was pulled or pushed. Null if the engine does not report it. */
  images: z.array(z.object({ name: z.string(), isFromRegistry: z.nullable(z.boolean()) })),
  /** The requested ids that the engine lists. Agents up to 0.2.0 omit this. */
  networks: z.nullish(z.array(z.string())),
  /** Present only if it was requested. Agents up to 0.6.0 omit this. */
  pulls: z.nullish(
    z.object({
      /** `pulledAtMs`: when its last pull ended, since the Unix epoch. Null if the engine's recent events have none. */
      images: z.array(
        z.object({ name: z.string(), isPresent: z.boolean(), pulledAtMs: z.nullable(z.number()) }),
      ),
      /** The free space of each disk to which a pull writes. It is empty if the agent cannot see them. */
      freeBytes: z.array(z.number()),
    }),
  ),
});
