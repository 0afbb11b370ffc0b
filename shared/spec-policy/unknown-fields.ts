// Finds fields that are not in the allow list. A newer engine may give host access through any of them.
import { isObject, type Json } from '../json.ts';
import { type Field, findMember, type StructField } from './fields.ts';
import type { AccessFinding } from './finding.ts';

/** `identity` is equal for a field that has the same place and value in another spec. */
type UnknownField = { path: string; identity: string };

/** @param stored the engine's current spec. Unknown fields that are unchanged from it need no permission. */
export function classifyUnknownFields(fields: StructField, spec: Json, stored: Json = {}): AccessFinding[] {
  const unknownFields = findUnknown(fields, spec, '', '');
  if (unknownFields.length === 0) return [];
  const untouched = new Set(findUnknown(fields, stored, '', '').map(({ identity }) => identity));
  return unknownFields
    .filter(({ identity }) => !untouched.has(identity))
    .map(({ path }) => ({ level: 'engine', description: `the unknown field ${path}` }));
}

function findUnknown(field: Field, value: unknown, path: string, owner: string): UnknownField[] {
  // List entries may move, so a mount or a network is recognized by what it refers to.
  if (field.kind === 'list' && Array.isArray(value))
    return value.flatMap((item) =>
      isObject(item)
        ? findUnknown(field.item, item, path, JSON.stringify([item.Type, item.Source, item.Target]))
        : [],
    );
  if (field.kind !== 'struct' || !isObject(value)) return [];
  return Object.entries(value).flatMap(([key, entry]) => {
    if (entry == null) return [];
    const member = findMember(field, key);
    const fieldPath = path === '' ? key : `${path}.${key}`;
    // Another spelling counts as unknown, so that a spec that was not normalized fails closed.
    return member?.name === key
      ? findUnknown(member.field, entry, fieldPath, owner)
      : [{ path: fieldPath, identity: JSON.stringify([fieldPath, owner, entry], sortKeys) }];
  });
}

function sortKeys(_: string, value: unknown): unknown {
  return isObject(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
    : value;
}
