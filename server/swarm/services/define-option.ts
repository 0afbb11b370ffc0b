// Building blocks for options.ts: how one option is read from and written to Docker's ServiceSpec.

import type * as z from 'zod';
import { getAtPath, type Json } from '../../../shared/json.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { optional } from '../../operations/input.ts';

/** Creates a ServiceSpec that contains only `value` at `path`. */
const createPartialSpec = (path: string, value: unknown): Json =>
  path.split('.').reduceRight<unknown>((inner, key) => ({ [key]: inner }), value) as Json;

export const readString = (value: unknown): string | null =>
  typeof value === 'string' && value !== '' ? value : null;
export const readNumber = (value: unknown): number | null => (typeof value === 'number' ? value : null);
export const readFromNanos = (value: unknown): number | null =>
  typeof value === 'number' ? value / 1e9 : null;
export const readArray = <Item>(value?: readonly Item[] | null): readonly Item[] => value ?? [];
export const readStrings = (value?: readonly unknown[] | null): string[] => readArray(value).map(String);
export const toNanos = (value: number | null): number | null =>
  value === null ? null : Math.round(value * 1e9);
/** Drops the null values, so that those fields stay unchanged. */
export const omitNulls = (values: Json): Json =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null));

/** Drops the null values, and returns undefined if none remain. */
export const omitNullsOrUndefined = (values: Json): Json | undefined => {
  const found = omitNulls(values);
  return Object.keys(found).length > 0 ? found : undefined;
};

type Option<Input, Output> = {
  /** The path of the option in a ServiceSpec. */
  specPath: string;
  /** The input schema. Null means that the option was not specified. */
  input: z.ZodType<Input | null>;
  /** Returns a ServiceSpec that contains only this option. A null in it removes the existing value. */
  write(value: Input): Json;
  read(spec: Json): Output;
};

/** The type of the value at a dotted path, or never if there is no such field. */
type ValueAt<Source, Path extends string> = Path extends `${infer Key}.${infer Rest}`
  ? ValueAt<ValueAt<Source, Key>, Rest>
  : NonNullable<Source>[Path & keyof NonNullable<Source>];

export const defineOption = <Schema extends z.ZodType, Path extends string, Output>(
  schema: Schema,
  at: Path,
  read: (value: ValueAt<ServiceSpec, Path>) => Output,
  write: (value: z.output<Schema>) => unknown = (value) => value,
): Option<z.output<Schema>, Output> => ({
  specPath: at,
  input: optional(schema) as unknown as z.ZodType<z.output<Schema> | null>,
  write: (value) => {
    const written = write(value);
    return written === undefined ? {} : createPartialSpec(at, written);
  },
  read: (spec) => read(getAtPath(spec, at) as ValueAt<ServiceSpec, Path>),
});
