// Tells which fields of the schema contain Skep's own sentences, and maps their values.
import { type GraphQLField, type GraphQLObjectType, getNamedType } from 'graphql';

const messageFieldNames: ReadonlySet<string> = new Set([
  'advice',
  'adviceCause',
  'allValues',
  'briefCause',
  'cause',
  'detail',
  'engineFailure',
  'hint',
  'message',
  'note',
  'notRestored',
  'obstacle',
  'permissionHint',
  'problems',
  'readError',
  'refusalHint',
  'remedy',
  'restored',
  'summary',
  'text',
  'title',
  'trouble',
  'unchecked',
  'waitReason',
  'waits',
  'wentOn',
  'what',
]);

/** These have such a name, but contain what Docker, a program or a user wrote. */
const dataFields: ReadonlySet<string> = new Set([
  'ConfigContent.text',
  'LogLine.text',
  'NodeStatus.message',
  'ServiceUpdateStatus.message',
  'Task.message',
  'VersionConfig.text',
]);

export const isMessageField = (type: GraphQLObjectType, field: GraphQLField<unknown, unknown>): boolean => {
  const coordinate = `${type.name}.${field.name}`;
  const isMessage = messageFieldNames.has(field.name) || coordinate === 'SummaryParts.values';
  return isMessage && !dataFields.has(coordinate) && getNamedType(field.type).name === 'String';
};

/** Maps a value, or each item of a list. It stays synchronous for a synchronous resolver, which compiled queries require. */
export const mapResolved = (value: unknown, map: (item: unknown) => unknown): unknown => {
  if (Array.isArray(value)) return value.map((item) => mapResolved(item, map));
  return value instanceof Promise ? value.then((result) => mapResolved(result, map)) : map(value);
};

export const mapTexts = (value: unknown, map: (text: string) => string): unknown =>
  mapResolved(value, (item) => (typeof item === 'string' ? map(item) : item));
