// Parses unquoted YAML scalars like Go's yaml.v3, and formats numbers and dates like Go. These rules are
// neither YAML 1.1 nor 1.2: https://github.com/yaml/go-yaml/blob/v3/resolve.go
import type { YamlValue } from './value.ts';

const keywords = new Map<string, null | boolean>([
  ...['', '~', 'null', 'Null', 'NULL'].map((word) => [word, null] as const),
  ...['true', 'True', 'TRUE'].map((word) => [word, true] as const),
  ...['false', 'False', 'FALSE'].map((word) => [word, false] as const),
]);

const [minInteger, maxInteger] = [-(2n ** 63n), 2n ** 64n - 1n];

/** `0755` is octal and `1_000` is 1000. Returns null if the text is not an integer or is too large. */
const parseGoInteger = (text: string): bigint | null => {
  const [, sign, prefix, digits] = /^([-+]?)(0[xX]|0[bB]|0[oO]?)?([0-9a-fA-F]+)$/.exec(text) ?? [];
  if (digits === undefined) return /^[-+]?0$/.test(text) ? 0n : null;
  const base = prefix === undefined ? '' : prefix.length === 1 ? '0o' : prefix.toLowerCase();
  const valid = { '': /^\d+$/, '0x': /./, '0o': /^[0-7]+$/, '0b': /^[01]+$/ }[base];
  // BigInt is slow for very many digits, and a 64-bit integer never needs more than 64.
  if (!valid?.test(digits) || digits.replace(/^0+/, '').length > 64) return null;
  const value = BigInt(`${base}${digits}`) * (sign === '-' ? -1n : 1n);
  return value < minInteger || value > maxInteger ? null : value;
};

const parseGoFloat = (text: string): number | null => {
  if (!/^[-+]?(\.\d+|\d+(\.\d*)?)([eE][-+]?\d+)?$/.test(text)) return null;
  const value = Number(text);
  return Number.isFinite(value) ? value : null;
};

const timestampPattern =
  /^(\d{4})-(\d{1,2})-(\d{1,2})(?:(?:[Tt]|\s+)(\d{1,2}):(\d{1,2}):(\d{1,2})(\.\d+)?(?:\s*(Z|[-+]\d\d:\d\d))?)?$/;

/** Returns the time as Go prints it, or null if the text is not a timestamp. */
const parseGoDate = (text: string): string | null => {
  const [match, year, month = '', day = '', hour = '0', minute = '0', second = '0', rawFraction = '', zone] =
    timestampPattern.exec(text) ?? [];
  if (match === undefined) return null;
  // With a T there must be a zone, with a space there must be none.
  if (text.length > 10 && /[Tt]/.test(text) !== (zone !== undefined)) return null;
  const padTwo = (digits: string): string => digits.padStart(2, '0');
  const date = `${year}-${padTwo(month)}-${padTwo(day)}`;
  const isDate = new Date(`${date}T00:00:00Z`).getUTCDate() === Number(day);
  if (!isDate || Number(hour) > 23 || Number(minute) > 59 || Number(second) > 59) return null;
  const offset = zone === undefined || zone === 'Z' ? null : zone.replace(':', '');
  const fraction = rawFraction.slice(0, 10).replace(/\.?0+$/, '');
  return `${date} ${padTwo(hour)}:${padTwo(minute)}:${padTwo(second)}${fraction} ${offset ?? '+0000'} ${offset ?? 'UTC'}`;
};

/** @throws Error for infinity and NaN, which Docker rejects everywhere */
export const parsePlainScalar = (text: string): YamlValue => {
  const word = keywords.get(text);
  if (word !== undefined) return word;
  if (/^([-+]?\.(inf|Inf|INF)|\.(nan|NaN|NAN))$/.test(text)) throw new Error(`${text} is not supported`);
  if (!/^[-+.\d]/.test(text)) return text;
  const date = parseGoDate(text);
  if (date !== null) return { date };
  const digits = text.startsWith('.') ? text : text.replaceAll('_', '');
  return parseGoInteger(digits) ?? parseGoFloat(digits) ?? text;
};

/** Like Go, uses an exponent if it is below -4 or above 5. */
const formatGoFloat = (value: number): string => {
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  const [digits, exponent] = value.toExponential().split('e');
  const power = Number(exponent);
  if (power >= -4 && power <= 5) return String(value);
  return `${digits}e${power < 0 ? '-' : '+'}${String(Math.abs(power)).padStart(2, '0')}`;
};

/** Formats a scalar where a string is expected. By then, `0755` has become 493 and `1.10` has become 1.1. */
export const formatScalar = (value: string | bigint | number | boolean | { date: string }): string => {
  if (typeof value === 'object') return value.date;
  return typeof value === 'number' ? formatGoFloat(value) : String(value);
};
