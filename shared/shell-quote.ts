// Quotes values for the commands that Skep prints for people to paste.
import { hasControlCharacters } from './printable.ts';

/** No program takes a lone dash or a negative number for an option. */
const optionPattern = /^-(?!\d*$)/;

const toOctalEscapes = (character: string): string =>
  [...new TextEncoder().encode(character)].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');

/**
 * Uses `$'…'`, which bash, zsh and BusyBox decode. An older dash reads it as ordinary single quotes, so a quote must
 * not appear inside, even after a backslash. NUL would end the word early, and leave the name of something else.
 */
const quoteWithEscapes = (text: string): string =>
  `$'${[...text.replaceAll('\0', '\ufffd')]
    .map((each) => (/['\\]/.test(each) || hasControlCharacters(each) ? toOctalEscapes(each) : each))
    .join('')}'`;

/** Quotes a text as one shell word on one line, so that nothing in it is executed. The text may be an option. */
export const quoteShellWord = (text: string): string => {
  if (/^[\w@%+=:,./-]+$/.test(text)) return text;
  return hasControlCharacters(text) ? quoteWithEscapes(text) : `'${text.replaceAll("'", "'\\''")}'`;
};

/**
 * Quotes a value for a printed command. Quotes do not keep a program from reading `--help` as an option, so such a
 * value gets a leading space, which `skep` removes again. Punctuation at its end is quoted, so that it does not seem to
 * belong to the sentence around the command.
 */
export const quoteForShell = (value: string | number): string => {
  const word = quoteShellWord(String(value).replace(optionPattern, ' -'));
  return /[.,:]$/.test(word) ? `'${word}'` : word;
};

/** Removes the space that `quoteForShell` puts before a leading dash. */
export const restoreLeadingDash = (argument: string): string => argument.replace(/^ -/, '-');

/** Builds a command line in which each interpolated value is one quoted word: sh`docker pull ${image}`. */
export const sh = (texts: TemplateStringsArray, ...values: readonly (string | number)[]): string =>
  texts.map((text, index) => (index === 0 ? '' : quoteForShell(String(values[index - 1]))) + text).join('');
