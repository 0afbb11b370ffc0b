// The input of rebuildCluster.
import * as z from 'zod';
import { optional } from '../../../operations/input.ts';
import { maxReferenceLength, referenceSchema } from '../../../platform/reference-schema.ts';
import { secretOrConfigKinds, secretOrConfigNameSchema } from '../../../swarm/secrets/secret-or-config.ts';
import { withValueFields } from '../../../swarm/secrets/value.ts';

const namesSchema = optional(z.array(referenceSchema).max(5_000), []);

/** A secret input is one string. This one is JSON: pairs of a name and a value in base64. */
const createValuesSchema = (maxBytes: number) =>
  optional(
    z
      .array(withValueFields(z.object({ name: secretOrConfigNameSchema }), maxBytes))
      .max(1_000)
      .transform((list) => JSON.stringify(list.map(({ name, value }) => [name, value]))),
  );

export const rebuildInputSchema = z.object({
  cluster: referenceSchema,
  into: referenceSchema,
  confirm: z.string().max(maxReferenceLength),
  poweredOff: namesSchema,
  skip: namesSchema,
  startEmpty: namesSchema,
  placements: optional(z.array(z.object({ service: referenceSchema, node: referenceSchema })).max(5_000), []),
  secrets: createValuesSchema(secretOrConfigKinds.SECRET.maxBytes),
  configs: createValuesSchema(secretOrConfigKinds.CONFIG.maxBytes),
});

export type RebuildOptions = Omit<z.output<typeof rebuildInputSchema>, 'secrets' | 'configs'>;

/** The values in base64, by name. */
export type FileValues = Record<'SECRET' | 'CONFIG', ReadonlyMap<string, string>>;

export const parseFileValues = (input: { secrets?: string | null; configs?: string | null }): FileValues => ({
  SECRET: new Map(JSON.parse(input.secrets ?? '[]')),
  CONFIG: new Map(JSON.parse(input.configs ?? '[]')),
});
