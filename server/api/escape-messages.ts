// Escapes control characters in the fields that contain sentences, so that a name in one cannot start a line of its own
// where a caller prints it. Fields that contain data, such as a hostname, keep their exact value.
import { type GraphQLSchema, getNamedType, isObjectType } from 'graphql';
import { toPrintableLines, toSingleLine } from '../../shared/printable.ts';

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

/** These can have several lines of Skep's own. The names in them were escaped when the lines were joined. */
const multilineFields: ReadonlySet<string> = new Set([
  'Failure.hint',
  'Failure.message',
  'Failure.title',
  'GitSourcePlan.hint',
  'GitSourcePlan.problems',
  'StackPlan.refusalHint',
  'Subject.detail',
]);

/** Stays synchronous for a synchronous resolver, which compiled queries require. */
const mapTexts = (value: unknown, map: (text: string) => string): unknown => {
  if (typeof value === 'string') return map(value);
  if (Array.isArray(value)) return value.map((item) => mapTexts(item, map));
  return value instanceof Promise ? value.then((result) => mapTexts(result, map)) : value;
};

/** Changes the resolvers of the schema in place. */
export const escapeMessages = (schema: GraphQLSchema): GraphQLSchema => {
  for (const type of Object.values(schema.getTypeMap()).filter(isObjectType))
    for (const field of Object.values(type.getFields())) {
      const coordinate = `${type.name}.${field.name}`;
      const isMessage = messageFieldNames.has(field.name) || coordinate === 'SummaryParts.values';
      if (!isMessage || dataFields.has(coordinate) || getNamedType(field.type).name !== 'String') continue;
      const escapeText = multilineFields.has(coordinate) ? toPrintableLines : toSingleLine;
      // Compiled queries pass no `info`, which graphql's default resolver needs.
      const { resolve = (source) => source[field.name] } = field;
      field.resolve = (...args) => mapTexts(resolve(...args), escapeText);
    }
  return schema;
};
