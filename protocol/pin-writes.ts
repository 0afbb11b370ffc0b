// The writes with which a manager's agent holds and releases pins, as it journals and reports them.
import * as z from 'zod/mini';
import type { DeepReadonly } from './deep-readonly.ts';

const idSchema = z.string().check(z.maxLength(100));

export const maxPinWritesPerRequest = 100;

export const pinWriteSchema = z.object({
  id: idSchema,
  /** When it was journaled, in milliseconds since the Unix epoch. */
  at: z.number().check(z.gte(0), z.lte(8.64e15)),
  cluster: idSchema,
  action: z.enum(['hold', 'release']),
  nodeId: idSchema,
  /** The version of the node that the write replaces. */
  version: z.number(),
  /** The names of the services, in lower case. */
  services: z.array(idSchema).check(z.maxLength(10_000)),
  /** Null announces a write, so that the server does not take its effect for a change by docker. */
  outcome: z.nullable(z.enum(['DONE', 'UNKNOWN'])),
});

export type PinWrite = DeepReadonly<z.infer<typeof pinWriteSchema>>;
