// Schema combinators for stack files. A schema defines the kinds of value that it accepts and what they
// become. Every problem is reported with its path, in Docker's wording.
import type { Budget } from './limits.ts';
import { getUnknownKeyHint } from './unknown-key-hints.ts';
import type { Path, YamlValue } from './value.ts';

export type ParseContext = {
  /** The minor version of the file: 8 for 3.8. */
  version: number;
  budget: Budget;
  /** The problems reported so far. */
  problems: readonly unknown[];
  report(path: Path, message: string): void;
  warn(path: Path, message: string): void;
};

type ValueByKind = {
  null: null;
  boolean: boolean;
  string: string;
  integer: bigint;
  number: number;
  date: { date: string };
  list: readonly YamlValue[];
  mapping: ReadonlyMap<string, YamlValue>;
};
type Kind = keyof ValueByKind;
type Parser<Input, Result> = (value: Input, path: Path, context: ParseContext) => Result;

/** A parser for each accepted kind of value. The result is not used once a problem is reported. */
export type Schema<Result> = {
  kinds: { [T in Kind]?: Parser<ValueByKind[T], Result> };
  /** The first minor version that supports the field: 8 for 3.8. */
  since?: number;
};
export type Infer<T> = T extends Schema<infer Result> ? Result : never;

const getKind = (value: YamlValue): Kind => {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'list';
  if (value instanceof Map) return 'mapping';
  if (typeof value === 'object') return 'date';
  if (typeof value === 'bigint') return 'integer';
  return typeof value as 'boolean' | 'string' | 'number';
};

/** Returns a hint about the most likely cause of a wrong type. */
const getTypeErrorHint = (value: YamlValue, expected: readonly string[]): string => {
  if (value === null) return ', but it is empty';
  if (value instanceof Map && value.size === 1 && expected.includes('string')) {
    const [[key, nested] = []] = value;
    return nested === null
      ? `; remove the colon after ${key}`
      : `, but the colon after ${key} makes it a mapping; write ${key}=…, or put all of it in quotes`;
  }
  if (Array.isArray(value) || value instanceof Map) return '';
  if (expected.includes('string')) return '; put it in quotes';
  if (typeof value !== 'string') return '';
  if (expected.includes('list') && /^-\S/.test(value)) return '; write a space after each -';
  if (expected.includes('boolean')) return '; write true or false, without quotes';
  return /^[\d.]+$/.test(value) ? '; remove the quotes' : '';
};

export const parseWithSchema = <Result>(
  schema: Schema<Result>,
  value: YamlValue,
  path: Path,
  context: ParseContext,
): Result => {
  const { kinds } = schema;
  const kind = getKind(value);
  const parse = kinds[kind] as Parser<YamlValue, Result> | undefined;
  if (parse) return parse(value, path, context);
  // `replicas: 2.0` counts as an integer, and an integer counts as a number.
  if (kind === 'integer' && kinds.number) return kinds.number(Number(value), path, context);
  if (kind === 'number' && kinds.integer && Number.isInteger(value))
    return kinds.integer(BigInt(value as number), path, context);
  const expected = Object.keys(kinds).filter((entry) => !['null', 'date'].includes(entry));
  context.report(
    path,
    `must be ${/^i/.test(expected[0] ?? '') ? 'an' : 'a'} ${expected.join(' or ')}${getTypeErrorHint(value, expected)}`,
  );
  return undefined as Result;
};

/** Converts a value to plain JSON data. */
export const toPlainValue = (value: YamlValue): unknown => {
  if (value instanceof Map)
    return Object.fromEntries([...value].map(([key, entry]) => [key, toPlainValue(entry)]));
  if (Array.isArray(value)) return value.map(toPlainValue);
  if (typeof value === 'bigint') return Number(value);
  return typeof value === 'object' && value !== null ? value.date : value;
};

export const string: Schema<string> = { kinds: { string: (value) => value } };
export const boolean: Schema<boolean> = { kinds: { boolean: (value) => value } };
export const integer: Schema<number> = { kinds: { integer: (value) => Number(value) } };
export const number: Schema<number> = { kinds: { number: (value) => value } };
export const since = <Result>(version: number, schema: Schema<Result>): Schema<Result> => ({
  ...schema,
  since: version,
});

export const either = <A, B>(a: Schema<A>, b: Schema<B>): Schema<A | B> => ({
  kinds: { ...a.kinds, ...b.kinds },
});

/**
 * A string with its own syntax.
 * @param parse throws an Error that describes the problem
 */
export const parsedString = <Result>(parse: (text: string) => Result): Schema<Result> => ({
  kinds: {
    string: (value, path, { report }) => {
      try {
        return parse(value);
      } catch (error) {
        report(path, (error as Error).message);
        return undefined as Result;
      }
    },
  },
});

/** Transforms the result of a schema, unless parsing reported a problem. */
export const transform = <From, To>(
  { kinds }: Schema<From>,
  convert: (value: From, path: Path, context: ParseContext) => To,
): Schema<To> => {
  const wrap =
    (parse: Parser<never, From>): Parser<never, To> =>
    (value, path, context) => {
      const problemCount = context.problems.length;
      const parsed = parse(value, path, context);
      return context.problems.length > problemCount ? (undefined as To) : convert(parsed, path, context);
    };
  return {
    kinds: Object.fromEntries(
      Object.entries(kinds).map(([kind, parse]) => [kind, wrap(parse as Parser<never, From>)]),
    ),
  };
};

const serialize = (value: YamlValue): string =>
  JSON.stringify(value, (_, entry) =>
    typeof entry === 'bigint' ? Number(entry) : entry instanceof Map ? [...entry].sort() : entry,
  );

export const list = <Item>(item: Schema<Item>, { unique = false } = {}): Schema<Item[]> => ({
  kinds: {
    list: (values, path, context) => {
      const indexByText = new Map<string, number>();
      return values.map((value, index) => {
        if (unique) {
          const text = serialize(value);
          const previousIndex = indexByText.get(text);
          if (previousIndex !== undefined)
            context.report(
              [...path, index],
              `is the same as item ${previousIndex + 1}; items must be unique`,
            );
          indexByText.set(text, index);
        }
        return parseWithSchema(item, value, [...path, index], context);
      });
    },
  },
});

export const mapping = <Item>(item: Schema<Item>, keyPattern?: RegExp): Schema<Record<string, Item>> => ({
  kinds: {
    mapping: (values, path, context) =>
      Object.fromEntries(
        [...values].map(([key, value]) => {
          if (keyPattern && !keyPattern.test(key))
            context.report([...path, key], 'is not a valid name; use letters, digits, ., _ and -');
          return [key, parseWithSchema(item, value, [...path, key], context)];
        }),
      ),
  },
});

/**
 * Suggests a known key that differs only in case, - or _, or a trailing s. Otherwise returns a general hint.
 */
const suggestKey = (key: string, value: YamlValue, knownKeys: readonly string[]): string => {
  const normalize = (name: string): string => name.toLowerCase().replace(/[-_]|s$/g, '');
  const suggestion = knownKeys.find((entry) => normalize(entry) === normalize(key));
  return suggestion === undefined
    ? getUnknownKeyHint(key, value instanceof Map && value.has('image'))
    : `; did you mean ${suggestion}?`;
};

type FieldSchemas = Record<string, Schema<unknown>>;
export type Object<T extends FieldSchemas> = { [Key in keyof T]?: Infer<T[Key]> };

/**
 * A mapping with known keys.
 * @param extra the first minor version that allows keys starting with x-. With `drop`, all unknown keys are
 * dropped, as Docker does in some places.
 */
export const object = <T extends FieldSchemas>(
  fields: T,
  { extra = Infinity, required = [] }: { extra?: number | 'drop'; required?: (keyof T & string)[] } = {},
): Schema<Object<T>> => ({
  kinds: {
    mapping: (values, path, context) => {
      for (const key of required) if (!values.has(key)) context.report(path, `${key} is required`);
      const entries: [string, unknown][] = [];
      for (const [key, value] of values) {
        const field = Object.hasOwn(fields, key) ? fields[key] : undefined;
        if (field && (field.since ?? 0) <= context.version)
          entries.push([key, parseWithSchema(field, value, [...path, key], context)]);
        else if (field)
          context.report(
            [...path, key],
            `needs version "3.${field.since}" or none at the top; the file says "3.${context.version}"`,
          );
        else if (extra === 'drop') context.warn([...path, key], 'is an unknown property, which Docker drops');
        else if (context.version < extra || !key.startsWith('x-'))
          context.report(
            [...path, key],
            `is unknown here (Additional property is not allowed)${suggestKey(key, value, Object.keys(fields))}`,
          );
        else entries.push([key, toPlainValue(value)]);
      }
      return Object.fromEntries(entries) as Object<T>;
    },
  },
});
