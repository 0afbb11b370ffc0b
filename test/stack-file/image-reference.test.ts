// Image references follow Docker's grammar in stack files and fleet documents.
import { expect, it } from 'vitest';
import { parseDocument } from '../../server/features/machines/fleet/parse.ts';
import { readStack } from '../../stack-file/stack.ts';
import { invalidImages, validImages } from '../support/image-references.ts';

const parsers: ((image: string) => unknown)[] = [
  (image) =>
    readStack('s', [{ name: 'stack.yml', text: JSON.stringify({ services: { a: { image } } }) }], {
      folder: '/',
      getVariable: () => null,
      readFile: () => new Uint8Array(),
    }),
  (image) =>
    parseDocument(
      JSON.stringify({
        skepFleet: 1,
        cluster: 'c',
        nodes: [{ host: 'h', role: 'manager' }],
        services: [{ name: 'a', image }],
      }),
    ),
];

it.each(validImages)('accepts %s', (image) => {
  for (const parse of parsers) expect(() => parse(image)).not.toThrow();
});

it.each(invalidImages)('refuses %s: %s', (image, cause) => {
  for (const parse of parsers) expect(() => parse(image)).toThrow(cause);
});
