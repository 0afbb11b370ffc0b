// Response schemas for the images, containers, volumes and build cache of this host.
import * as z from 'zod/mini';

const text = z._default(z.nullable(z.string()), null);
const texts = z.pipe(
  z.nullish(z.array(z.string())),
  z.transform((list) => list ?? []),
);
const labels = z.pipe(
  z.nullish(z.record(z.string(), z.string())),
  z.transform((value) => value ?? {}),
);
/** It is -1, 0 or missing if the engine did not compute it. */
const size = z._default(z.nullable(z.number()), null);

const image = z.object({
  Id: z.string(),
  RepoTags: texts,
  RepoDigests: texts,
  Size: size,
  SharedSize: size,
});
const container = z.object({
  Id: z.string(),
  Names: texts,
  ImageID: text,
  State: text,
  Labels: labels,
  SizeRw: size,
});
const volume = z.object({
  Name: z.string(),
  Labels: labels,
  UsageData: z.nullish(z.object({ Size: z.number(), RefCount: z.number() })),
});
const cache = z.object({ Size: size, InUse: z.nullish(z.boolean()), Shared: z.nullish(z.boolean()) });

const listOf = <T extends z.ZodMiniType>(item: T) =>
  z.pipe(
    z.nullish(z.array(item)),
    z.transform((list) => list ?? []),
  );

/** GET /images/json. */
export const imagesSchema = listOf(image);
/** GET /containers/json?all=true. */
export const allContainersSchema = listOf(container);
/** GET /volumes. */
export const volumesSchema = z.object({ Volumes: listOf(volume) });
/** GET /system/df. */
export const diskUsageSchema = z.object({
  LayersSize: size,
  Images: listOf(image),
  Containers: listOf(container),
  Volumes: listOf(volume),
  BuildCache: listOf(cache),
});
/** POST /build/prune. */
export const prunedSchema = z.object({ SpaceReclaimed: size });
