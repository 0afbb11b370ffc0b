// Writes YAML that a stack file's parser reads back as the same values.
import { Document, Scalar, visit } from 'yaml';
import { parsePlainScalar } from './scalar.ts';

const readsAsString = (text: string): boolean => {
  try {
    return text !== '<<' && parsePlainScalar(text) === text;
  } catch {
    return false;
  }
};

/** Block scalars are for ordinary lines. Parsers disagree about leading, trailing and unusual whitespace. */
const isFragile = (text: string): boolean => /[^\P{Cc}\n]|\p{Cf}|[^\S \n]|^\s|[ \n]\n$| $| \n/u.test(text);

/** @param escapeVariables writes each $ in a value as $$, so that interpolation restores it */
export const createYamlDocument = (value: unknown, escapeVariables: boolean): Document => {
  // YAML 1.1 quotes `yes` and `on`, which other parsers would read as booleans.
  const document = new Document(value, { version: '1.1', aliasDuplicateObjects: false });
  // The merge tag would write a key << without its quotes.
  document.schema.tags = document.schema.tags.filter(({ tag }) => !tag.endsWith(':merge'));
  visit(document, {
    Scalar: (position, node) => {
      if (typeof node.value !== 'string') return;
      const text = escapeVariables && position !== 'key' ? node.value.replaceAll('$', '$$$$') : node.value;
      node.value = text;
      if (!readsAsString(text) || isFragile(text)) node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  return document;
};

const escapeCharacter = (character: string): string =>
  `\\U${character.codePointAt(0)?.toString(16).padStart(8, '0')}`;

/** JSON leaves some control characters as they are. They can occur only in double quotes, where escapes work. */
export const formatYamlDocument = (document: Document): string =>
  document
    .toString({ lineWidth: 0, doubleQuotedAsJSON: true })
    .replace(/[\x7f-\x9f\u2028\u2029\p{Cf}]/gu, escapeCharacter);
