// Validates the write-only value of a secret or config: text or base64, within the size that a swarm accepts.

import * as z from 'zod';
import { optional } from '../../operations/input.ts';

export const encodings = ['UTF8', 'BASE64'] as const;

/** Returns null if the value is not valid in its encoding. */
const decodeValue = (value: string, encoding: (typeof encodings)[number]): Buffer | null => {
  if (encoding === 'UTF8') return Buffer.from(value, 'utf8');
  const bytes = Buffer.from(value, 'base64');
  // Node skips characters that are not base64, so only a value that survives a round trip is valid.
  return bytes.toString('base64').replace(/=+$/, '') === value.replace(/=+$/, '') ? bytes : null;
};

/**
 * Adds `value` and `encoding` to an input schema. The parsed `value` is base64, and error messages never
 * contain it. A secret that a driver provides may have an empty value.
 */
export const withValueFields = <Shape extends z.ZodRawShape>(schema: z.ZodObject<Shape>, maxBytes: number) =>
  schema
    .extend({
      value: z.string(),
      encoding: optional(z.enum(encodings), 'UTF8'),
    })
    .transform((input, context) => {
      const { value, encoding } = input as { value: string; encoding: (typeof encodings)[number] };
      const bytes = decodeValue(value, encoding);
      const problem =
        bytes === null
          ? 'is not valid base64'
          : bytes.length === 0 && (input as { driver?: unknown }).driver == null
            ? 'must not be empty'
            : bytes.length > maxBytes
              ? `has ${bytes.length} bytes; the limit is ${maxBytes}`
              : null;
      if (bytes === null || problem !== null) {
        context.addIssue({ code: 'custom', message: problem ?? '', path: ['value'] });
        return z.NEVER;
      }
      return { ...input, value: bytes.toString('base64') };
    });
