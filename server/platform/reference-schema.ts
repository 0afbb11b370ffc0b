// Validates the id or name with which an input refers to an existing object.
import * as z from 'zod';

/** No cluster, host, node, service, network, secret or volume has a longer id or name. */
export const maxReferenceLength = 255;

export const referenceSchema = z
  .string()
  .trim()
  .min(1, 'must not be empty')
  .max(maxReferenceLength, `is longer than ${maxReferenceLength} characters`);
