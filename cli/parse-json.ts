// Parses JSON that a user wrote, and says where it is invalid.
import { getErrorMessage } from '../shared/error-message.ts';
import { usageError } from './cli-error.ts';

const getSyntaxError = (text: string): string | null => {
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    return getErrorMessage(error);
  }
};

/** Whether more text could make it valid. */
const isValidPrefix = (text: string): boolean => {
  const error = getSyntaxError(text);
  if (error === null || error.startsWith('Unexpected end')) return true;
  return Number(/ at position (\d+)/.exec(error)?.[1]) >= text.length;
};

/** Some of V8's messages have no position, and quote the text instead, which may contain a secret. */
const findErrorOffset = (text: string): number => {
  let [valid, invalid] = [0, text.length + 1];
  while (invalid - valid > 1) {
    const middle = (valid + invalid) >> 1;
    if (isValidPrefix(text.slice(0, middle))) valid = middle;
    else invalid = middle;
  }
  return valid;
};

const describeCause = (before: string, rest: string): string => {
  if (rest === '') return 'unexpected end';
  if (/^(\/[/*]|#)/.test(rest)) return 'comments are not allowed';
  if (/^[\]}]/.test(rest) && before.trimEnd().endsWith(',')) return 'a trailing comma is not allowed';
  return rest.startsWith("'") ? 'strings need double quotes' : 'unexpected character';
};

/**
 * @param source begins the message, such as the name of the file.
 * @throws CliError BAD_USAGE
 */
export const parseJson = (text: string, source: string, hint: string | null = null): unknown => {
  if (text.trim() === '') throw usageError(`${source} is empty.`, hint);
  try {
    return JSON.parse(text);
  } catch {
    const offset = findErrorOffset(text);
    const before = text.slice(0, offset);
    const position = `line ${before.split('\n').length}, column ${offset - before.lastIndexOf('\n')}`;
    const cause = describeCause(before, text.slice(offset));
    throw usageError(`${source} is not valid JSON: ${cause} (${position}).`, hint);
  }
};
