// Types that make the compiler compare the GraphQL input fields of a mutation with its zod schema.
import type { z } from 'zod';

/**
 * Reduces a type to what both GraphQL and zod express: field names, scalars, lists, and whether a value is
 * required. String literals are widened, because a `String` may be validated as an enum.
 */
type Shape<T> = unknown extends T
  ? 'any'
  : T extends null | undefined
    ? 'optional'
    : T extends string
      ? 'string'
      : T extends number
        ? 'number'
        : T extends boolean
          ? 'boolean'
          : T extends Date
            ? 'date'
            : T extends readonly (infer Item)[]
              ? string extends keyof Item
                ? 'any'
                : Shape<Item>[]
              : { [Name in keyof T & string]: Shape<T[Name]> };

/** `JSON` fields, preprocessed values and lists of records have no fixed shape, so they match every type. */
type Matches<A, B> = 'any' extends A | B ? true : [A, B] extends [B, A] ? true : false;

type FieldValue<Field> = Field extends { $inferInput: infer Value } ? Value : never;

/** The required type of `Fields`. A field that differs from `Input` gets a message, which the compiler prints. */
type CheckFields<Fields, Input> = {
  [Name in keyof Fields | keyof Input]: Name extends keyof Input
    ? Name extends keyof Fields
      ? Matches<Shape<FieldValue<Fields[Name]>>, Shape<Input[Name]>> extends true
        ? unknown
        : { error: 'differs from the zod schema'; expected: Shape<Input[Name]> }
      : unknown
    : { error: 'is not in the zod schema' };
};

export type FieldsMatching<Fields, Schema extends z.ZodType> = Fields & CheckFields<Fields, z.input<Schema>>;
