// Rewrites a spec into the one spelling in which the engine returns it, so that a check and the engine read the same.
import { isObject, type Json } from '../json.ts';
import { type Field, findMember, foldCase, type StructField } from './fields.ts';

/** A spec that the engine would refuse, or could read in more than one way. The message contains no value. */
export class InvalidSpecError extends Error {}

/**
 * Normalizes a whole spec or a part of one. Unknown fields stay as they are. So does null as the value of a field: the
 * engine reads it as absent, and in a change it removes the field.
 * @throws InvalidSpecError
 */
export function normalizeSpec(fields: StructField, spec: Json): Json {
  return normalizeStruct(fields, spec, '');
}

function normalizeStruct(struct: StructField, value: Json, prefix: string): Json {
  const spellings = new Map<string, string>();
  const result = new Map<string, unknown>();
  for (const [key, entry] of Object.entries(value)) {
    if (entry === undefined) continue;
    // Code that merges specs would set the prototype with this key.
    if (key === '__proto__') throw new InvalidSpecError(`${prefix}${key} is not a valid field name`);
    const member = findMember(struct, key);
    const name = member?.name ?? key;
    // Go merges or overwrites such keys, depending on their order and type.
    const earlier = spellings.get(foldCase(key));
    if (earlier !== undefined)
      throw new InvalidSpecError(`${prefix}${name} is given twice, as ${earlier} and ${key}; remove one`);
    spellings.set(foldCase(key), key);
    result.set(name, member && entry !== null ? normalizeValue(member.field, entry, prefix + name) : entry);
  }
  for (const { name, field } of struct.members.values())
    if (field.kind === 'enum' && field.fallback && !result.get(name)) result.set(name, field.fallback);
  return Object.fromEntries(result);
}

function normalizeValue(field: Field, value: unknown, path: string): unknown {
  switch (field.kind) {
    case 'struct':
      if (!isObject(value)) throw new InvalidSpecError(`${path} must be an object`);
      return normalizeStruct(field, value, `${path}.`);
    case 'list':
      if (!Array.isArray(value)) throw new InvalidSpecError(`${path} must be a list`);
      return value.map((item, index) => normalizeValue(field.item, item, `${path}[${index}]`));
    case 'map':
      if (
        !isObject(value) ||
        Object.values(value).some((entry) => entry != null && typeof entry !== 'string')
      )
        throw new InvalidSpecError(`${path} must be an object with string values`);
      return value;
    case 'enum':
      if (typeof value !== 'string') throw new InvalidSpecError(`${path} must be a string`);
      // A newer engine may know more values. The classification decides about those.
      return field.values.find((allowed) => allowed === foldCase(value)) ?? value;
    case 'scalar':
      if (typeof value === 'object')
        throw new InvalidSpecError(`${path} must be a string, a number or a boolean`);
      return value;
  }
}
