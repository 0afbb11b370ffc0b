// Derives what normalized caches need to know about the schema. client/cache/ builds their configurations from it.
import { getNamedType, isAbstractType, isIntrospectionType, isNonNullType, isObjectType } from 'graphql';
import { findEntities } from './default-documents.mjs';

/** @typedef {import('graphql').GraphQLObjectType} ObjectType */

/** A task has no query of its own, but both its node and its service list it. */
const nestedEntities = ['Task'];

/** @type {(type: ObjectType, fieldTypes: readonly string[]) => import('graphql').GraphQLField<unknown, unknown>[]} */
const listFieldsOfTypes = (type, fieldTypes) =>
  Object.values(type.getFields()).filter((field) => fieldTypes.includes(getNamedType(field.type).name));

/**
 * An entity that an event always has is a past state, because the current one may have been removed.
 *
 * @param {ObjectType} event
 * @param {readonly string[]} entityTypes
 * @throws Error if the event has no field for the current state.
 */
const findPastState = (event, entityTypes) => {
  const [past, ...others] = listFieldsOfTypes(event, entityTypes).filter(({ type }) => isNonNullType(type));
  if (!past) return null;
  const type = getNamedType(past.type).name;
  const currentField = `current${type}`;
  if (others.length > 0) throw new Error(`${event.name} has several past states, but the caches support one`);
  if (!event.getFields()[currentField])
    throw new Error(`${event.name}.${past.name} is a past state, so add ${event.name}.${currentField}`);
  return { field: past.name, type, currentField };
};

/** @type {(name: string, type: string, value: unknown) => string} */
const printConstant = (name, type, value) => `export const ${name}: ${type} = ${JSON.stringify(value)};\n`;

/**
 * Only entities are normalized. Every other type is embedded: it is stored within its parent.
 *
 * @param {import('graphql').GraphQLSchema} schema
 */
export const printCacheTypes = (schema) => {
  const types = Object.values(schema.getTypeMap()).filter((type) => !isIntrospectionType(type));
  const objects = types.filter(isObjectType);
  const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  const entityTypes = /** @type {ObjectType[]} */ ([...findEntities(schema)])
    .filter((type) => type.getFields().id && !type.getFields().id?.deprecationReason)
    .map(({ name }) => name)
    .concat(nestedEntities)
    .sort();
  const embeddedTypes = objects
    .filter((type) => !roots.includes(type) && !entityTypes.includes(type.name))
    .map(({ name }) => name);
  const embeddedFields = objects
    .filter(
      (type) =>
        type === schema.getQueryType() || entityTypes.includes(type.name) || type.name.endsWith('Connection'),
    )
    .map((type) => [type.name, listFieldsOfTypes(type, embeddedTypes).map(({ name }) => name)]);
  const subscriptionFields = Object.keys(schema.getSubscriptionType()?.getFields() ?? {});
  const pagedTypes = entityTypes.filter((name) => schema.getType(`${name}Edge`));
  const pastStates = objects
    .filter((type) => type.getInterfaces().some(({ name }) => name === 'Event'))
    .map((event) => [event.name, findPastState(event, entityTypes)]);
  const possibleTypes = types
    .filter(isAbstractType)
    .map((type) => [type.name, schema.getPossibleTypes(type).map(({ name }) => name)]);
  const pastState = '{ field: string; type: string; currentField: string }';
  return [
    printConstant('entityTypes', 'readonly string[]', entityTypes),
    printConstant('pagedTypes', 'readonly string[]', pagedTypes),
    printConstant('embeddedTypes', 'readonly string[]', embeddedTypes),
    printConstant('embeddedFields', 'Record<string, string[]>', Object.fromEntries(embeddedFields)),
    printConstant('subscriptionFields', 'readonly string[]', subscriptionFields),
    printConstant('pastStates', `Record<string, ${pastState} | null>`, Object.fromEntries(pastStates)),
    printConstant('possibleTypes', 'Record<string, string[]>', Object.fromEntries(possibleTypes)),
  ].join('');
};
