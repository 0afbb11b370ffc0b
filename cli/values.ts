// Parses command-line values in the formats of the Docker CLI, and reads secrets and documents.

import { readFileSync } from 'node:fs';
import { isatty } from 'node:tty';
import { sh } from '../shared/shell-quote.ts';
import { decodeText } from '../stack-file/decode-text.ts';
import { usageError } from './cli-error.ts';

const secondsPerUnit: readonly [unit: RegExp, seconds: number][] = [
  [/^ms$/, 0.001],
  [/^(s|secs?|seconds?)$/, 1],
  [/^(m|mins?|minutes?)$/, 60],
  [/^(h|hrs?|hours?)$/, 3_600],
  [/^(d|days?)$/, 86_400],
  [/^(w|weeks?)$/, 7 * 86_400],
  [/^(y|years?)$/, 365 * 86_400],
];

/**
 * Parses a Go duration (`10m`, `1h30m`, `2160h0m0s`) or a bare number of seconds. It also takes days, weeks and years,
 * and units as words (`90 days`).
 *
 * @returns seconds
 * @throws CliError BAD_USAGE
 */
export const parseDuration = (text: string): number => {
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text);
  // `6M` could mean months.
  const normalized = /\dM$/.test(text) && !/\d[HD]/.test(text) ? '' : text.trim().toLowerCase();
  const parts = [...normalized.matchAll(/(\d+(?:\.\d+)?) *([a-z]+) */g)];
  const seconds = parts.reduce(
    (sum, [, amount, unit = '']) =>
      sum + Number(amount) * (secondsPerUnit.find(([pattern]) => pattern.test(unit))?.[1] ?? Number.NaN),
    0,
  );
  if (parts.length === 0 || Number.isNaN(seconds) || parts.map(([part]) => part).join('') !== normalized)
    throw usageError(`'${text}' is not a duration.`, 'Examples: 90s, 10m, 1h30m, 7d');
  return seconds;
};

/**
 * Parses an ISO 8601 time, or a duration before now (`2h`).
 * @returns an ISO 8601 time
 */
export const parseTime = (text: string): string => {
  if (/^(\d+(\.\d+)?(ms|[smhd]))+$/.test(text))
    return new Date(Date.now() - parseDuration(text) * 1_000).toISOString();
  const time = new Date(text);
  if (Number.isNaN(time.getTime()))
    throw usageError(
      `'${text}' is not a time.`,
      'Examples: 2026-11-30, 2026-11-30T08:00:00Z, or 2h for two hours ago',
    );
  return time.toISOString();
};

export const parseCount = (text: string): number => {
  if (!/^-?\d+$/.test(text)) throw usageError(`'${text}' is not a whole number.`);
  return Number(text);
};

export const parsePositiveCount = (text: string): number => {
  const count = parseCount(text);
  if (count < 1) throw usageError(`'${text}' is too small; the minimum is 1.`);
  return count;
};

/** Parses `key` or `key=value`. */
export const parseLabel = (text: string): { key: string; value: string } => {
  const separatorIndex = text.indexOf('=');
  return separatorIndex < 0
    ? { key: text, value: '' }
    : { key: text.slice(0, separatorIndex), value: text.slice(separatorIndex + 1) };
};

/** Creates a parser that accepts one of the uppercase choices, ignoring case. */
export const parseEnum =
  <Choice extends string>(...choices: readonly Choice[]) =>
  (text: string): Choice => {
    const found = choices.find((choice) => choice === text.toUpperCase().replaceAll('-', '_'));
    if (found === undefined)
      throw usageError(
        `Unknown value '${text}'; use ${new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(choices.map((choice) => choice.toLowerCase().replaceAll('_', '-')))}.`,
      );
    return found;
  };

/** Creates a parser for a repeatable option. */
export const collect =
  <Value>(parse: (text: string) => Value) =>
  (text: string, previous: Value[] | undefined): Value[] => [...(previous ?? []), parse(text)];

/** Creates a parser for a repeatable option that also takes several values separated by commas. */
export const collectList =
  <Value>(parse: (text: string) => Value) =>
  (list: string, previous: Value[] | undefined): Value[] => [
    ...(previous ?? []),
    ...list.split(',').map((item) => parse(item.trim())),
  ];

export const asText = (text: string): string => text;

/** The parser for a repeatable option whose values are plain text. */
export const collectText = collect(asText);

/**
 * Reads a secret from a file or from standard input (`-`). Secrets are never arguments, because all users of
 * a machine can see those.
 *
 * @throws CliError BAD_USAGE if it cannot be read
 */
export const readSecret = (path: string): Buffer => {
  // This avoids `process.stdin`: once that is opened, reading a pipe with a slow writer fails with EAGAIN.
  if (path === '-' && isatty(0))
    throw usageError('Secrets cannot be typed into a terminal.', 'Use a file, or pipe it: skep … - < FILE');
  return readFileOrStdin(path);
};

const readFileOrStdin = (path: string): Buffer => {
  try {
    return readFileSync(path === '-' ? 0 : path);
  } catch (error) {
    throw usageError(`Cannot read ${path} (${(error as NodeJS.ErrnoException).code}).`);
  }
};

/** UTF-16 without a byte order mark has a zero byte in each ASCII character. */
const guessEncoding = ([first, second]: Uint8Array): string => {
  if (first === 0) return 'UTF-16BE';
  return second === 0 ? 'UTF-16LE' : 'WINDOWS-1252';
};

/**
 * Reads text that is not secret and may therefore be typed. Accepts UTF-8, or UTF-16 with a byte order mark,
 * which Windows saves as "Unicode".
 *
 * @throws CliError BAD_USAGE if it cannot be read or has another encoding, which cannot be detected
 */
export const readDocument = (path: string): string => {
  const bytes = readFileOrStdin(path);
  const text = decodeText(bytes);
  if (text !== null) return text;
  const file = path === '-' ? 'FILE' : path;
  throw usageError(
    `${path} is not UTF-8 text.`,
    sh`Save it as UTF-8, or convert it: iconv -f ${guessEncoding(bytes)} -t UTF-8 ${file} > ${`${file}.utf8`}`,
  );
};

/** Like `readKey`, but prompts for the key on a terminal. */
export const readOrPromptKey = async (path: string, question: string, what?: string): Promise<string> => {
  if (path !== '-' || !isatty(0)) return readKey(path, what);
  const { promptSecret } = await import('./prompt-secret.ts');
  return (await promptSecret(question)).trim();
};

/**
 * Reads a password from a file or standard input, without the trailing newline. On a terminal it prompts
 * instead, twice for a new password.
 */
export const readOrPromptPassword = async (
  path = '-',
  question = 'Password: ',
  isNew = true,
): Promise<string> => {
  if (path !== '-' || !isatty(0))
    return readSecret(path)
      .toString('utf8')
      .replace(/\r?\n$/, '');
  const { promptSecret } = await import('./prompt-secret.ts');
  const password = await promptSecret(question);
  if (isNew && (await promptSecret('Again: ')) !== password) throw usageError('The passwords differ.');
  return password;
};

/** Reads a single-line secret, such as a key. */
export const readKey = (path: string, label = 'key'): string => {
  const key = readSecret(path).toString('utf8').trim();
  if (key === '') throw usageError(`There is no ${label} in ${path === '-' ? 'standard input' : path}.`);
  if (/\s/.test(key))
    throw usageError(`There is more than one ${label} in ${path === '-' ? 'standard input' : path}.`);
  return key;
};
