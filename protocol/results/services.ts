// Results of the commands for services and their images.
import * as z from 'zod/mini';
import { isObject, type Json } from '../../shared/json.ts';
import { dockerObject, stringMap, strings } from './common.ts';

/** The fields that the agent adds to each service of Docker's API. */
export const serviceAnnotations = z.object({
  /** Describes each kind of host access that the spec has. */
  Privileged: z.nullish(strings),
  /** The objects that the previous spec needs and the swarm no longer has. Older agents omit it. */
  MissingToRollBack: z.nullish(strings),
});
export type ServiceAnnotations = z.infer<typeof serviceAnnotations>;
export type AnnotatedService = Json & ServiceAnnotations;

export const readServicesResult = z.object({
  /** The server parses these in time slices, because a cluster can have thousands. */
  services: z.array(z.custom<AnnotatedService>(isObject)),
  /** Empty unless `ofService` was set. */
  tasks: z.array(dockerObject),
  /** The ids of the tasks that match the current spec. */
  upToDate: strings,
  /** The networks in the specs that have the host driver. Older agents omit it. */
  hostNetworks: z.optional(strings),
  /** By service id, for `known` in the next read. Older agents omit it and `gone`, and send all services. */
  marks: z.optional(stringMap),
  /** The requested or known ids that no longer exist. */
  gone: z.optional(strings),
});

export const readServiceTasksResult = z.object({
  /** The tasks that changed after the marks in `known`. */
  tasks: z.array(dockerObject),
  /** By the id of each service with a change: its new mark and the ids of all its tasks. */
  of: z.record(z.string(), z.object({ mark: z.string(), ids: strings })),
});

export const createServiceResult = z.object({ id: z.string(), warnings: strings });

export const serviceWriteResult = z.object({
  /** False if the service already had this spec, so that nothing was written. */
  changed: z.boolean(),
  /** The version that was read before the write. */
  version: z.number(),
  attempts: z.number(),
  warnings: strings,
});
export type ServiceWriteResult = z.infer<typeof serviceWriteResult>;

/** What the image's registry reported to the engine. */
export const readImageResult = z.object({
  digest: z.string(),
  platforms: z.array(z.object({ Architecture: z.optional(z.string()), OS: z.optional(z.string()) })),
});

export const checkRegistryLoginResult = z.object({ accepted: z.boolean() });
