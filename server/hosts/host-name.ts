// The rules for a new name of a host or an install command. Stored names may be older than these rules.
import * as z from 'zod';
import { hasControlCharacters } from '../../shared/printable.ts';

const maxLength = 100;

export const hostNameSchema = z
  .string()
  .trim()
  .min(1)
  .max(maxLength)
  .refine((name) => !hasControlCharacters(name), 'must have no line breaks, tabs or other control characters')
  .refine(
    (name) => !name.startsWith('-'),
    'must not start with a dash, because commands would read it as an option',
  );

/** Derives a valid name from a hostname or a stored name, so that no machine is refused for its hostname. */
export const toHostName = (text: string): string =>
  [...text]
    .slice(0, maxLength)
    .map((character) => (hasControlCharacters(character) ? '-' : character))
    .join('')
    .replace(/^[\s-]+/, '')
    .trimEnd() || 'host';
