// Raw Docker JSON in the input of an action. It is normalized once, here, so that plans, checks and commands agree.
import * as z from 'zod';
import type { Json } from '../../../../shared/json.ts';
import type { StructField } from '../../../../shared/spec-policy/fields.ts';
import { InvalidSpecError, normalizeSpec } from '../../../../shared/spec-policy/normalize.ts';

export const createSpecInputSchema = (fields: StructField) =>
  z.record(z.string(), z.unknown()).transform((spec, context): Json => {
    try {
      return normalizeSpec(fields, spec);
    } catch (error) {
      if (!(error instanceof InvalidSpecError)) throw error;
      context.addIssue({ code: 'custom', message: `is not valid: ${error.message}` });
      return z.NEVER;
    }
  });
