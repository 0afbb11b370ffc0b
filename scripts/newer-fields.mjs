// Finds what `skep` leaves out of its requests to the servers of earlier releases (cli/fallback-document.ts).
//
// A field is optional if it was added to an operation that a release already had, because that command worked without
// it. A field that only newer operations select is required, so an older server rejects the request.
import {
  concatAST,
  getNamedType,
  isLeafType,
  Kind,
  separateOperations,
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';

/** @typedef {import('graphql').GraphQLSchema} Schema */
/** @typedef {import('graphql').DocumentNode} Document */
/** @typedef {import('graphql').FieldNode} Field */
/** @typedef {import('./read-releases.mjs').Release} Release */

/** Leaving out another argument, such as a filter, would give a wrong result. */
const optionalArgument = 'allowStale';

/**
 * Calls `visitField` for each field. A result other than undefined replaces the field.
 *
 * @param {Schema} schema
 * @param {Document} document
 * @param {(field: Field, coordinate: string, info: TypeInfo) => Field | undefined} visitField
 * @returns {Document}
 */
const visitFields = (schema, document, visitField) => {
  const info = new TypeInfo(schema);
  /** @param {Field} field */
  const leave = (field) => visitField(field, `${info.getParentType()}.${field.name.value}`, info);
  return visit(document, visitWithTypeInfo(info, { Field: { leave } }));
};

/** @type {(schema: Schema, operation: Document, release: Release) => string[]} */
const listMissingCoordinates = (schema, operation, { coordinates }) => {
  /** @type {string[]} */
  const missing = [];
  visitFields(schema, operation, ({ name, arguments: args = [] }, coordinate, info) => {
    const parent = String(info.getParentType());
    const isRoot = ['Query', 'Mutation', 'Subscription'].includes(parent);
    if (coordinates.has(coordinate)) {
      const argument = `${coordinate}(${optionalArgument}:)`;
      if (args.some((arg) => arg.name.value === optionalArgument) && !coordinates.has(argument))
        missing.push(argument);
    } else if (coordinates.has(parent) && !isRoot && name.value !== '__typename') missing.push(coordinate);
    return undefined;
  });
  return missing;
};

/**
 * @param {Schema} schema
 * @param {Document[]} documents
 * @param {Release[]} releases
 * @returns {Set<string>} the coordinates of the fields and arguments
 */
export const findOptionalCoordinates = (schema, documents, releases) =>
  new Set(
    Object.entries(separateOperations(concatAST(documents))).flatMap(([name, operation]) =>
      releases
        .filter(({ operationNames }) => operationNames.has(name))
        .flatMap((release) => listMissingCoordinates(schema, operation, release)),
    ),
  );

/** @type {import('graphql').DirectiveNode} */
const includeDirective = {
  kind: Kind.DIRECTIVE,
  name: { kind: Kind.NAME, value: 'include' },
  arguments: [
    {
      kind: Kind.ARGUMENT,
      name: { kind: Kind.NAME, value: 'if' },
      value: { kind: Kind.BOOLEAN, value: true },
    },
  ],
};

/**
 * Marks the fields as conditional, which makes them optional in the generated types.
 *
 * @type {(schema: Schema, document: Document, optional: Set<string>) => Document}
 */
export const markOptionalFields = (schema, document, optional) =>
  visitFields(schema, document, (field, coordinate) =>
    optional.has(coordinate) ? { ...field, directives: [includeDirective] } : undefined,
  );

/** @type {(name: string, valueType: string, entries: [string, string | number][]) => string} */
const printTable = (name, valueType, entries) => {
  const table = Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
  return `export const ${name}: Readonly<Record<string, ${valueType}>> = ${JSON.stringify(table, null, 2)};\n`;
};

/** @type {(schema: Schema, documents: Document[], releases: Release[], optional: Set<string>) => string} */
export const printNewerFields = (schema, documents, releases, optional) => {
  /** @type {Map<string, string>} */
  const fieldTypes = new Map();
  visitFields(schema, concatAST(documents), (_field, coordinate, info) => {
    const type = getNamedType(info.getType());
    if (type && !isLeafType(type)) fieldTypes.set(coordinate, type.name);
    return undefined;
  });
  /** @type {[string, number][]} */
  const ages = [...optional, ...new Set(fieldTypes.values())].map((coordinate) => [
    coordinate,
    releases.findIndex(({ coordinates }) => !coordinates.has(coordinate)) + 1,
  ]);
  return [
    `/** The age of the newest server that lacks a type, field or argument: ${releases.map(({ name }, index) => `${index + 1} is ${name}`).join(', ')}. */`,
    printTable(
      'missingFromAge',
      'number',
      ages.filter(([, age]) => age > 0),
    ),
    '/** The types of the selected fields that have fields themselves. */',
    printTable('fieldTypes', 'string', [...fieldTypes]),
  ].join('\n');
};
