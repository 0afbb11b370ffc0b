// Results of the commands for secrets and configs. Only ReadConfigData returns a value.
import * as z from 'zod/mini';
import { stringMap } from './common.ts';

const secretOrConfig = z.object({
  id: z.string(),
  version: z.number(),
  createdAt: z.string(),
  updatedAt: z.string(),
  name: z.string(),
  labels: stringMap,
  /** Older agents omit it. */
  templateDriver: z.optional(z.string()),
});
export type SecretOrConfig = z.infer<typeof secretOrConfig>;

/** A service with the secrets or configs that it uses. */
const usingService = z.object({
  id: z.string(),
  name: z.string(),
  uses: z.array(z.object({ id: z.string(), file: z.nullable(z.string()) })),
});
export type UsingService = z.infer<typeof usingService>;

export const readSecretsOrConfigsResult = z.object({
  kept: z.array(secretOrConfig),
  services: z.array(usingService),
});

/** `data` is in base64. */
export const readConfigDataResult = z.object({ data: z.string(), templateDriver: z.nullable(z.string()) });

export const createSecretOrConfigResult = z.object({ id: z.string() });

export const compareSecretOrConfigResult = z.object({ isSame: z.boolean() });
