// Removes secrets from error output, because a user may have typed one where none belongs.

import { toPrintable } from '../../shared/printable.ts';
import { scrubSecrets as scrubKnownFormats } from '../../shared/secrets.ts';

/** A truncated or mistyped secret matches no known format, so everything after its prefix is hidden too. */
const secretPrefix =
  /\b(skep_(?:key|enr|invitation|ticket|session|token|signin|hook)_|SWMTKN-|SWMKEY-|whsec_)[^\s'"]+/g;

/** Control characters are escaped after the first pass, because they separate the lines of a private key. */
export const scrubSecrets = (text: string): string =>
  toPrintable(scrubKnownFormats(text)).replace(secretPrefix, '$1…');
