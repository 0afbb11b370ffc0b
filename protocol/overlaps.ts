// An agent's report that two containers of one service ran at the same time with the same writable mounts.
import * as z from 'zod/mini';
import type { DeepReadonly } from './deep-readonly.ts';

const idSchema = z.string().check(z.maxLength(100));
/** Milliseconds since the Unix epoch, on the clock of the host's engine. */
const timeSchema = z.number().check(z.minimum(0), z.maximum(8.64e15));

export const maxMountsPerOverlap = 10;
export const maxOverlapsPerRequest = 20;

export const overlapSchema = z.object({
  /** Stays the same when the overlap is reported again. */
  id: z.string().check(z.regex(/^[0-9a-f]{12}$/)),
  /** The service of the newer container. */
  serviceId: idSchema,
  serviceName: z.string().check(z.maxLength(255)),
  /** REPLICA: the tasks have different slots. RECREATED: the older task belongs to a removed service of that name. */
  relation: z.enum(['SUCCESSOR', 'REPLICA', 'RECREATED']),
  /** `source` is the name of a volume or a path on the host. */
  mounts: z
    .array(z.object({ kind: z.enum(['VOLUME', 'BIND']), source: z.string().check(z.maxLength(4_096)) }))
    .check(z.maxLength(maxMountsPerOverlap)),
  startedAtMs: timeSchema,
  /** Whether both containers still run. */
  isOpen: z.boolean(),
  /** Null while the overlap is open, and if its end is unknown, as after a power cut. */
  endedAtMs: z.nullable(timeSchema),
});

export type Overlap = DeepReadonly<z.infer<typeof overlapSchema>>;
