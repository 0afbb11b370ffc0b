// The input schemas of service mutations, other than the service options.

import * as z from 'zod';
import { optional } from '../../operations/input.ts';
import { objectNameRule } from '../clusters/object-rules/object-name.ts';

/**
 * The environment is a secret input. It is serialized to one string, which only the executing action can read
 * from its run. Validation messages never contain a value.
 */
export const envInputSchema = optional(
  z
    .array(
      z.object({
        name: z
          .string()
          .min(1, 'must not be empty')
          .max(255)
          .regex(/^[^=\s\p{Cc}]+$/u, 'must have no =, white space or control characters'),
        value: optional(z.string().max(65_536), ''),
        unset: optional(z.boolean()),
      }),
    )
    .max(1_000)
    .transform((list) =>
      JSON.stringify(list.map(({ name, value, unset }) => (unset ? name : `${name}=${value}`))),
    ),
);

/**
 * Returns the environment from the input. Returns null if there was none, or if it was sent to an earlier
 * server process, which did not store it.
 */
export const readEnvInput = (
  secretInputs: Readonly<Record<string, string>>,
  field: 'env' | 'setEnv' = 'env',
): string[] | null => {
  const text = secretInputs[field];
  return text === undefined ? null : JSON.parse(text);
};

/** Ends the operation once the managers have accepted the change, like docker's --detach. */
export const detachSchema = optional(z.boolean(), false);

/** The time limit in seconds, counted from the start of the operation. */
export const deadlineSchema = optional(z.number().int().min(1).max(86_400), 600);

/** A name in the form of a DNS label (swarmkit manager/controlapi/common.go). */
export const serviceNameSchema = z
  .string()
  .trim()
  .max(63)
  .regex(...objectNameRule);
