// What callers say of a service beside its options.

import * as z from 'zod';
import { optional } from '../../operations/input.ts';
import { objectNameRule } from '../clusters/object-rules/object-name.ts';

/**
 * A secret of the caller: it leaves here as one text, which `act` finds in `run.given` and nobody else does. The message
 * of a refusal never has a value in it.
 */
export const envInput = optional(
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

/** The environment as it was given; null: none was, or to an earlier process, which kept nothing. */
export const givenEnv = (
  given: Readonly<Record<string, string>>,
  field: 'env' | 'setEnv' = 'env',
): string[] | null => {
  const text = given[field];
  return text === undefined ? null : JSON.parse(text);
};

/** Ends once the managers have taken the change, as docker does with --detach. */
export const detachInput = optional(z.boolean(), false);

/** How long it may take, from the start of the operation. */
export const deadlineInput = optional(z.number().int().min(1).max(86_400), 600);

/** One name in a DNS label's form (swarmkit manager/controlapi/common.go). */
export const serviceName = z
  .string()
  .trim()
  .max(63)
  .regex(...objectNameRule);

export const serviceRef = z.string().trim().min(1, 'must not be empty').max(255);
