// The functions available in Go templates: Go's built-in ones and Docker's.
import { isDeepStrictEqual } from 'node:util';
import { formatGoValue, printf } from './go-format.ts';

type TemplateFunction = (...args: readonly unknown[]) => unknown;

/** Go escapes HTML characters so that JSON can be embedded in a page. */
const toJson = (value: unknown): string =>
  JSON.stringify(value ?? null).replace(
    /[<>&]/g,
    (character) => `\\u00${character.charCodeAt(0).toString(16)}`,
  );

const toText = (value: unknown): string => formatGoValue(value);
const compare =
  (test: (a: string | number, b: string | number) => boolean): TemplateFunction =>
  (a, b) =>
    test(a as number, b as number);
const isEmpty = (value: unknown): boolean =>
  !value || (typeof value === 'object' && Object.keys(value).length === 0);

export const templateFunctions: Readonly<Record<string, TemplateFunction>> = {
  json: toJson,
  split: (value, separator) => toText(value).split(toText(separator)),
  join: (list, separator) => (Array.isArray(list) ? list.map(toText).join(toText(separator)) : ''),
  title: (value) => toText(value).replace(/(^|\s)\S/g, (letter) => letter.toUpperCase()),
  lower: (value) => toText(value).toLowerCase(),
  upper: (value) => toText(value).toUpperCase(),
  pad: (value, before, after) =>
    toText(value) === '' ? '' : `${' '.repeat(Number(before))}${toText(value)}${' '.repeat(Number(after))}`,
  truncate: (value, length) => [...toText(value)].slice(0, Number(length)).join(''),
  println: (...values) => `${values.map(toText).join(' ')}\n`,
  print: (...values) => values.map(toText).join(''),
  printf: (format, ...values) => printf(toText(format), ...values),
  len: (value) => (typeof value === 'string' ? value.length : Object.keys(Object(value)).length),
  index: (collection, ...keys) =>
    keys.reduce((value, key) => (Object(value) as Record<string, unknown>)[toText(key)], collection),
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
