// Derives what normalized caches need to know about the schema. client/cache.ts builds their configuration from it.
import { isAbstractType } from 'graphql';
import { findEntities } from './default-documents.mjs';

/** A task has no query of its own, but both its node and its service list it. */
const nestedEntities = ['Task'];

/**
 * Only entities are normalized. A type that is added later and is none is stored within its parent, which is always
 * correct.
 *
 * @param {import('graphql').GraphQLSchema} schema
 */
export const printCacheTypes = (schema) => {
  const entities = /** @type {import('graphql').GraphQLObjectType[]} */ ([...findEntities(schema)])
    .filter((type) => type.getFields().id && !type.getFields().id?.deprecationReason)
    .map(({ name }) => name);
  const possibleTypes = Object.values(schema.getTypeMap())
    .filter(isAbstractType)
    .map((type) => [type.name, schema.getPossibleTypes(type).map(({ name }) => name)]);
  return [
    `export const entityTypes: readonly string[] = ${JSON.stringify([...entities, ...nestedEntities].sort())};`,
    `export const possibleTypes: Record<string, string[]> = ${JSON.stringify(Object.fromEntries(possibleTypes))};`,
    '',
  ].join('\n');
};
