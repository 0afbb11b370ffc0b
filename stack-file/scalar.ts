// Unquoted texts of YAML as Go's yaml.v3 reads them, and how Go writes numbers and dates. It is neither YAML 1.1 nor 1.2:
// https://github.com/yaml/go-yaml/blob/v3/resolve.go
import type { Value } from './value.ts';

const words = new Map<string, null | boolean>([
  ...['', '~', 'null', 'Null', 'NULL'].map((word) => [word, null] as const),
  ...['true', 'True', 'TRUE'].map((word) => [word, true] as const),
  ...['false', 'False', 'FALSE'].map((word) => [word, false] as const),
]);

const [leastInteger, mostInteger] = [-(2n ** 63n), 2n ** 64n - 1n];

/** `0755` is octal, `1_000` is 1000. Null: it is none, or too large. */
const integerOf = (text: string): bigint | null => {
  const [, sign, prefix, digits] = /^([-+]?)(0[xX]|0[bB]|0[oO]?)?([0-9a-fA-F]+)$/.exec(text) ?? [];
  if (digits === undefined) return /^[-+]?0$/.test(text) ? 0n : null;
  const base = prefix === undefined ? '' : prefix.length === 1 ? '0o' : prefix.toLowerCase();
  const valid = { '': /^\d+$/, '0x': /./, '0o': /^[0-7]+$/, '0b': /^[01]+$/ }[base];
  // BigInt takes long for very many digits, and 64 bits need no more than 64 of them.
  if (!valid?.test(digits) || digits.replace(/^0+/, '').length > 64) return null;
  const value = BigInt(`${base}${digits}`) * (sign === '-' ? -1n : 1n);
  return value < leastInteger || value > mostInteger ? null : value;
};

const floatOf = (text: string): number | null => {
  if (!/^[-+]?(\.\d+|\d+(\.\d*)?)([eE][-+]?\d+)?$/.test(text)) return null;
  const value = Number(text);
  return Number.isFinite(value) ? value : null;
};

const stamp =
  /^(\d{4})-(\d{1,2})-(\d{1,2})(?:(?:[Tt]|\s+)(\d{1,2}):(\d{1,2}):(\d{1,2})(\.\d+)?(?:\s*(Z|[-+]\d\d:\d\d))?)?$/;

/** As Go prints a time. */
const dateOf = (text: string): string | null => {
  const [found, year, month = '', day = '', hour = '0', minute = '0', second = '0', part = '', zone] =
    stamp.exec(text) ?? [];
  if (found === undefined) return null;
  // With a T there must be a zone, with a space there must be none.
  if (text.length > 10 && /[Tt]/.test(text) !== (zone !== undefined)) return null;
  const two = (digits: string): string => digits.padStart(2, '0');
  const date = `${year}-${two(month)}-${two(day)}`;
  const isDate = new Date(`${date}T00:00:00Z`).getUTCDate() === Number(day);
  if (!isDate || Number(hour) > 23 || Number(minute) > 59 || Number(second) > 59) return null;
  const offset = zone === undefined || zone === 'Z' ? null : zone.replace(':', '');
  const fraction = part.slice(0, 10).replace(/\.?0+$/, '');
  return `${date} ${two(hour)}:${two(minute)}:${two(second)}${fraction} ${offset ?? '+0000'} ${offset ?? 'UTC'}`;
};

/** @throws Error for infinity and what is no number: docker refuses them anywhere. */
export const plainScalar = (text: string): Value => {
  const word = words.get(text);
  if (word !== undefined) return word;
  if (/^([-+]?\.(inf|Inf|INF)|\.(nan|NaN|NAN))$/.test(text)) throw new Error(`${text} is not supported`);
  if (!/^[-+.\d]/.test(text)) return text;
  const date = dateOf(text);
  if (date !== null) return { date };
  const digits = text.startsWith('.') ? text : text.replaceAll('_', '');
  return integerOf(digits) ?? floatOf(digits) ?? text;
};

/** As Go prints a float: with an exponent if that is below -4 or above 5. */
const floatText = (value: number): string => {
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  const [digits, exponent] = value.toExponential().split('e');
  const power = Number(exponent);
  if (power >= -4 && power <= 5) return String(value);
  return `${digits}e${power < 0 ? '-' : '+'}${String(Math.abs(power)).padStart(2, '0')}`;
};

/** A value where a text is wanted: `0755` has become 493, and `1.10` 1.1. */
export const scalarText = (value: string | bigint | number | boolean | { date: string }): string => {
  if (typeof value === 'object') return value.date;
  return typeof value === 'number' ? floatText(value) : String(value);
};
