// How parts of a stack file are described: which kinds of value each takes, and what becomes of them. All that is wrong is
// told, each with its path, in docker's words.
import type { Budget } from './limits.ts';
import { adviceOn } from './misplaced.ts';
import type { Path, Value } from './value.ts';

export type Reading = {
  /** The 8 of 3.8. */
  version: number;
  budget: Budget;
  /** All that was told. */
  problems: readonly unknown[];
  tell(path: Path, message: string): void;
  warn(path: Path, message: string): void;
};

type Kinds = {
  null: null;
  boolean: boolean;
  string: string;
  integer: bigint;
  number: number;
  date: { date: string };
  list: readonly Value[];
  mapping: ReadonlyMap<string, Value>;
};
type Kind = keyof Kinds;
type Read<Given, Result> = (value: Given, at: Path, reading: Reading) => Result;

/** What is read of a value, by its kind. After something was told the result is not used. */
export type Shape<Result> = {
  kinds: { [Each in Kind]?: Read<Kinds[Each], Result> };
  /** The first version that has it: the 8 of 3.8. */
  since?: number;
};
export type Of<Each> = Each extends Shape<infer Result> ? Result : never;

const kindOf = (value: Value): Kind => {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'list';
  if (value instanceof Map) return 'mapping';
  if (typeof value === 'object') return 'date';
  if (typeof value === 'bigint') return 'integer';
  return typeof value as 'boolean' | 'string' | 'number';
};

/** What is most often the cause of a wrong kind. */
const causeOf = (value: Value, wanted: readonly string[]): string => {
  if (value === null) return ', but it is empty';
  if (value instanceof Map && value.size === 1 && wanted.includes('string')) {
    const [[key, inside] = []] = value;
    return inside === null
      ? `; remove the colon after ${key}`
      : `, but the colon after ${key} makes it a mapping; write ${key}=…, or put all of it in quotes`;
  }
  if (Array.isArray(value) || value instanceof Map) return '';
  if (wanted.includes('string')) return '; put it in quotes';
  if (typeof value !== 'string') return '';
  if (wanted.includes('list') && /^-\S/.test(value)) return '; write a space after each -';
  if (wanted.includes('boolean')) return '; write true or false, without quotes';
  return /^[\d.]+$/.test(value) ? '; remove the quotes' : '';
};

export const readAs = <Result>(shape: Shape<Result>, value: Value, at: Path, reading: Reading): Result => {
  const { kinds } = shape;
  const kind = kindOf(value);
  const read = kinds[kind] as Read<Value, Result> | undefined;
  if (read) return read(value, at, reading);
  // `replicas: 2.0` is an integer, and an integer is a number.
  if (kind === 'integer' && kinds.number) return kinds.number(Number(value), at, reading);
  if (kind === 'number' && kinds.integer && Number.isInteger(value))
    return kinds.integer(BigInt(value as number), at, reading);
  const wanted = Object.keys(kinds).filter((each) => !['null', 'date'].includes(each));
  reading.tell(
    at,
    `must be ${/^i/.test(wanted[0] ?? '') ? 'an' : 'a'} ${wanted.join(' or ')}${causeOf(value, wanted)}`,
  );
  return undefined as Result;
};

/** As JSON has it. */
export const plain = (value: Value): unknown => {
  if (value instanceof Map) return Object.fromEntries([...value].map(([key, each]) => [key, plain(each)]));
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value === 'bigint') return Number(value);
  return typeof value === 'object' && value !== null ? value.date : value;
};

export const string: Shape<string> = { kinds: { string: (value) => value } };
export const boolean: Shape<boolean> = { kinds: { boolean: (value) => value } };
export const integer: Shape<number> = { kinds: { integer: (value) => Number(value) } };
export const number: Shape<number> = { kinds: { number: (value) => value } };
export const since = <Result>(version: number, shape: Shape<Result>): Shape<Result> => ({
  ...shape,
  since: version,
});

export const either = <A, B>(a: Shape<A>, b: Shape<B>): Shape<A | B> => ({
  kinds: { ...a.kinds, ...b.kinds },
});

/** A text in a form of its own. @param parse throws an Error that says what is wrong */
export const form = <Result>(parse: (text: string) => Result): Shape<Result> => ({
  kinds: {
    string: (value, at, { tell }) => {
      try {
        return parse(value);
      } catch (error) {
        tell(at, (error as Error).message);
        return undefined as Result;
      }
    },
  },
});

/** What of a shape becomes something else, unless something is wrong in it. */
export const turned = <From, To>(
  { kinds }: Shape<From>,
  turn: (value: From, at: Path, reading: Reading) => To,
): Shape<To> => {
  const wrap =
    (read: Read<never, From>): Read<never, To> =>
    (value, at, reading) => {
      const before = reading.problems.length;
      const found = read(value, at, reading);
      return reading.problems.length > before ? (undefined as To) : turn(found, at, reading);
    };
  return {
    kinds: Object.fromEntries(
      Object.entries(kinds).map(([kind, read]) => [kind, wrap(read as Read<never, From>)]),
    ),
  };
};

const written = (value: Value): string =>
  JSON.stringify(value, (_, each) =>
    typeof each === 'bigint' ? Number(each) : each instanceof Map ? [...each].sort() : each,
  );

export const list = <Item>(item: Shape<Item>, { unique = false } = {}): Shape<Item[]> => ({
  kinds: {
    list: (values, at, reading) => {
      const known = new Map<string, number>();
      return values.map((value, index) => {
        if (unique) {
          const text = written(value);
          const earlier = known.get(text);
          if (earlier !== undefined)
            reading.tell([...at, index], `is the same as item ${earlier + 1}; items must be unique`);
          known.set(text, index);
        }
        return readAs(item, value, [...at, index], reading);
      });
    },
  },
});

export const mapping = <Item>(item: Shape<Item>, names?: RegExp): Shape<Record<string, Item>> => ({
  kinds: {
    mapping: (values, at, reading) =>
      Object.fromEntries(
        [...values].map(([key, value]) => {
          if (names && !names.test(key))
            reading.tell([...at, key], 'is not a valid name; use letters, digits, ., _ and -');
          return [key, readAs(item, value, [...at, key], reading)];
        }),
      ),
  },
});

/** The same but for letter case, - or _, and an s at the end. */
const meantBy = (key: string, value: Value, known: readonly string[]): string => {
  const rough = (name: string): string => name.toLowerCase().replace(/[-_]|s$/g, '');
  const meant = known.find((each) => rough(each) === rough(key));
  return meant === undefined
    ? adviceOn(key, value instanceof Map && value.has('image'))
    : `; did you mean ${meant}?`;
};

type Parts = Record<string, Shape<unknown>>;
export type Object<Each extends Parts> = { [Key in keyof Each]?: Of<Each[Key]> };

/**
 * A mapping of known keys.
 * @param extra the first version in which keys that begin with x- are let be; `drop`: all others are dropped, as docker does
 * in some places.
 */
export const object = <Each extends Parts>(
  parts: Each,
  { extra = Infinity, required = [] }: { extra?: number | 'drop'; required?: (keyof Each & string)[] } = {},
): Shape<Object<Each>> => ({
  kinds: {
    mapping: (values, at, reading) => {
      for (const key of required) if (!values.has(key)) reading.tell(at, `${key} is required`);
      const read: [string, unknown][] = [];
      for (const [key, value] of values) {
        const part = Object.hasOwn(parts, key) ? parts[key] : undefined;
        if (part && (part.since ?? 0) <= reading.version)
          read.push([key, readAs(part, value, [...at, key], reading)]);
        else if (part)
          reading.tell(
            [...at, key],
            `needs version "3.${part.since}" or none at the top; the file says "3.${reading.version}"`,
          );
        else if (extra === 'drop') reading.warn([...at, key], 'docker drops this unknown property');
        else if (reading.version < extra || !key.startsWith('x-'))
          reading.tell(
            [...at, key],
            `is unknown here (Additional property is not allowed)${meantBy(key, value, Object.keys(parts))}`,
          );
        else read.push([key, plain(value)]);
      }
      return Object.fromEntries(read) as Object<Each>;
    },
  },
});
