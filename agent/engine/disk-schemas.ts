// Response schemas for the images, containers, volumes and build cache of this host.
import * as z from 'zod/mini';

const nullableStringSchema = z._default(z.nullable(z.string()), null);
const stringListSchema = z.pipe(
  z.nullish(z.array(z.string())),
  z.transform((list) => list ?? []),
);
const labelsSchema = z.pipe(
  z.nullish(z.record(z.string(), z.string())),
  z.transform((value) => value ?? {}),
);
/** It is -1, 0 or missing if the engine did not compute it. */
const sizeSchema = z._default(z.nullable(z.number()), null);

const imageSchema = z.object({
  Id: z.string(),
  RepoTags: stringListSchema,
  RepoDigests: stringListSchema,
  Size: sizeSchema,
  SharedSize: sizeSchema,
});
const containerSchema = z.object({
  Id: z.string(),
  Names: stringListSchema,
  ImageID: nullableStringSchema,
  State: nullableStringSchema,
  Labels: labelsSchema,
  SizeRw: sizeSchema,
  /** Only volumes have a name. */
  Mounts: z.nullish(z.array(z.object({ Name: z.nullish(z.string()), Destination: nullableStringSchema }))),
});
const volumeSchema = z.object({
  Name: z.string(),
  Driver: nullableStringSchema,
  Mountpoint: nullableStringSchema,
  CreatedAt: nullableStringSchema,
  /** These can contain passwords, so they never leave the agent. */
  Options: labelsSchema,
  Labels: labelsSchema,
  UsageData: z.nullish(z.object({ Size: z.number(), RefCount: z.number() })),
});
const buildCacheSchema = z.object({
  Size: sizeSchema,
  InUse: z.nullish(z.boolean()),
  Shared: z.nullish(z.boolean()),
});

const listOf = <T extends z.ZodMiniType>(item: T) =>
  z.pipe(
    z.nullish(z.array(item)),
    z.transform((list) => list ?? []),
  );

/** GET /images/json. */
export const imagesSchema = listOf(imageSchema);
/** GET /containers/json?all=true. */
export const allContainersSchema = listOf(containerSchema);
/** GET /volumes. */
export const volumesSchema = z.object({ Volumes: listOf(volumeSchema) });
/** POST /volumes/create. */
export const createdVolumeSchema = volumeSchema;
/** GET /containers/{id}/json, reduced to when it last ran. */
export const containerTimesSchema = z.object({
  State: z.object({
    StartedAt: nullableStringSchema,
    FinishedAt: nullableStringSchema,
    Running: z.nullish(z.boolean()),
    ExitCode: z.nullish(z.number()),
  }),
});
/** GET /system/df. */
export const diskUsageSchema = z.object({
  LayersSize: sizeSchema,
  Images: listOf(imageSchema),
  Containers: listOf(containerSchema),
  Volumes: listOf(volumeSchema),
  BuildCache: listOf(buildCacheSchema),
});
/** POST /build/prune. */
export const prunedSchema = z.object({ SpaceReclaimed: sizeSchema });
