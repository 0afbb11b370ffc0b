// Parses the public keys that backups are encrypted to.
import * as z from 'zod';

/** No message repeats the value, because it may be a private key. */
export const recipientListSchema = z
  .string()
  .transform((list) => list.toLowerCase().match(/[^\s,]+/g) ?? [])
  .refine(
    (keys) => keys.every((key) => /^age1[a-z\d]{58,}$/.test(key)),
    'use the public key that age-keygen prints, age1…, or several with commas',
  );
