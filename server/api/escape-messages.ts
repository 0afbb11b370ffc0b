// Escapes control characters in the fields that contain sentences, so that a name in one cannot start a line of its own
// where a caller prints it. Fields that contain data, such as a hostname, keep their exact value.
import { type GraphQLSchema, isObjectType } from 'graphql';
import { toPrintableLines, toSingleLine } from '../../shared/printable.ts';
import { isMessageField, mapTexts } from './message-fields.ts';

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

/** Changes the resolvers of the schema in place. */
export const escapeMessages = (schema: GraphQLSchema): GraphQLSchema => {
  for (const type of Object.values(schema.getTypeMap()).filter(isObjectType))
    for (const field of Object.values(type.getFields())) {
      if (!isMessageField(type, field)) continue;
      const escapeText = multilineFields.has(`${type.name}.${field.name}`) ? toPrintableLines : toSingleLine;
      // Compiled queries pass no `info`, which graphql's default resolver needs.
      const { resolve = (source) => source[field.name] } = field;
      field.resolve = (...args) => mapTexts(resolve(...args), escapeText);
    }
  return schema;
};
