// Derives the client's types of failure and warning codes from the server's lists.
import { Kind, parse, visit } from 'graphql';
import { warningCodes } from '../server/operations/warning-codes.ts';
import { failureCodes } from '../server/platform/failure.ts';

/** The schema declares these fields as strings. Only the types of the client narrow them. */
const codeTypes = new Map([
  ['Failure', 'FailureCode'],
  ['LogNotice', 'FailureCode'],
  ['Warning', 'WarningCode'],
]);

/** The entries for the `scalars` option of GraphQL Code Generator. */
export const codeScalars = { FailureCode: 'FailureCode', WarningCode: 'WarningCode' };

/**
 * @param {import('graphql').DocumentNode} schema
 * @returns {import('graphql').DocumentNode} the schema with a scalar of its own for each `code` field
 */
export const addCodeScalars = (schema) => {
  const narrowed = visit(schema, {
    ObjectTypeDefinition: (type) => {
      const value = codeTypes.get(type.name.value);
      if (!value) return false;
      const scalar = { kind: Kind.NAMED_TYPE, name: { kind: Kind.NAME, value } };
      return {
        ...type,
        fields: type.fields?.map((field) =>
          field.name.value === 'code' ? visit(field, { NamedType: { leave: () => scalar } }) : field,
        ),
      };
    },
  });
  const { definitions } = parse('scalar FailureCode scalar WarningCode');
  return { ...narrowed, definitions: [...narrowed.definitions, ...definitions] };
};

/**
 * `string` as a member would let a misspelt code compile. The placeholder, a convention of Relay, still makes a
 * `switch` need its default case.
 *
 * @type {(name: string, page: string, codes: object) => string}
 */
const printUnion = (name, page, codes) =>
  [
    `/** See docs/reference/${page}. \`%future added value\` stands for the codes that a newer server adds. */`,
    `export type ${name} =`,
    ...Object.keys(codes).map((code) => `  | '${code}'`),
    "  | '%future added value';\n",
  ].join('\n');

/** @returns {string} */
export const printCodeTypes = () =>
  [
    printUnion('FailureCode', 'errors.md', failureCodes),
    printUnion('WarningCode', 'warnings.md', warningCodes),
  ].join('\n');
