// Enums of secrets and configs.
import { builder } from '../../../graphql/builder.ts';
import type { encodings } from '../value.ts';

export const ValueEncodingEnum = builder.enumType('ValueEncoding', {
  description: 'How a value is encoded in the request.',
  values: {
    UTF8: { description: 'Plain text.' },
    BASE64: { description: 'For binary values.' },
  } satisfies Record<(typeof encodings)[number], { description: string }>,
});
