// What a Go template may call: Go's own functions, and docker's.
import { isDeepStrictEqual } from 'node:util';
import { formatGoValue, printf } from './go-text.ts';

type Call = (...args: readonly unknown[]) => unknown;

/** Go writes HTML's characters so that JSON can stand in a page. */
const json = (value: unknown): string =>
  JSON.stringify(value ?? null).replace(
    /[<>&]/g,
    (character) => `\\u00${character.charCodeAt(0).toString(16)}`,
  );

const text = (value: unknown): string => formatGoValue(value);
const compare =
  (test: (a: string | number, b: string | number) => boolean): Call =>
  (a, b) =>
    test(a as number, b as number);
const isEmpty = (value: unknown): boolean =>
  !value || (typeof value === 'object' && Object.keys(value).length === 0);

export const functions: Readonly<Record<string, Call>> = {
  json,
  split: (value, by) => text(value).split(text(by)),
  join: (list, by) => (Array.isArray(list) ? list.map(text).join(text(by)) : ''),
  title: (value) => text(value).replace(/(^|\s)\S/g, (letter) => letter.toUpperCase()),
  lower: (value) => text(value).toLowerCase(),
  upper: (value) => text(value).toUpperCase(),
  pad: (value, before, after) =>
    text(value) === '' ? '' : `${' '.repeat(Number(before))}${text(value)}${' '.repeat(Number(after))}`,
  truncate: (value, length) => [...text(value)].slice(0, Number(length)).join(''),
  println: (...values) => `${values.map(text).join(' ')}\n`,
  print: (...values) => values.map(text).join(''),
  printf: (format, ...values) => printf(text(format), ...values),
  len: (value) => (typeof value === 'string' ? value.length : Object.keys(Object(value)).length),
  index: (from, ...keys) =>
    keys.reduce((value, key) => (Object(value) as Record<string, unknown>)[text(key)], from),
  eq: (first, ...others) => others.some((other) => isDeepStrictEqual(first, other)),
  ne: (a, b) => !isDeepStrictEqual(a, b),
  lt: compare((a, b) => a < b),
  le: compare((a, b) => a <= b),
  gt: compare((a, b) => a > b),
  ge: compare((a, b) => a >= b),
  not: isEmpty,
  and: (...values) => values.find(isEmpty) ?? values.at(-1),
  or: (...values) => values.find((value) => !isEmpty(value)) ?? values.at(-1),
};
