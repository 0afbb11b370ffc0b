// Escapes control characters in untrusted text, such as host names, so that a terminal or a chat displays them
// instead of interpreting them.

/** Matches C0 and C1 control characters except tab and newline, and the bidirectional text controls. */
const controlCharacters =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern is meant to match them
  /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g;

const escapeCharacter = (character: string): string =>
  `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Uses JSON escapes, so that a JSON document keeps its meaning. */
export const toPrintable = (text: string): string => text.replace(controlCharacters, escapeCharacter);

/** Also escapes tabs and line breaks, because a name that contains a line break could forge a table row. */
export const toSingleLine = (text: string): string =>
  /^[ -~]*$/.test(text) ? text : toPrintable(text).replace(/[\t\n\u2028\u2029]/g, escapeCharacter);

/** Like `toSingleLine`, for a line whose columns are aligned with tabs. */
export const escapeLineBreaks = (line: string): string => line.split('\t').map(toSingleLine).join('\t');

/** Like `toSingleLine`, for a text whose line breaks are Skep's own. */
export const toPrintableLines = (text: string): string => text.split('\n').map(toSingleLine).join('\n');

/** Turns the lines of a failure into clauses, for a warning or a problem that quotes it. */
export const flattenLines = (text: string): string => text.replaceAll('\n', '; ');

// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern is meant to match the escape character
const colorCodes = /\u001b\[[\d;:]*m/g;

/**
 * Sanitizes a line of a program's output: removes color codes and escapes all other control characters except
 * tabs.
 */
export const toPrintableLogLine = (text: string): string =>
  toSingleLine(text.replace(colorCodes, '')).replaceAll('\\u0009', '\t');

/** Whether `toSingleLine` would escape something. */
export const hasControlCharacters = (text: string): boolean => toSingleLine(text) !== text;
