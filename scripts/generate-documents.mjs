// Validates the GraphQL documents of the console, the CLI and the client, and writes them with types to */generated/documents.ts.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { codegen } from '@graphql-codegen/core';
import * as typedDocumentNode from '@graphql-codegen/typed-document-node';
import * as typescriptOperations from '@graphql-codegen/typescript-operations';
import { assertEnumType, buildASTSchema, parse } from 'graphql';
import { printCacheTypes } from './cache-types.mjs';
import { addCodeScalars, codeScalars, printCodeTypes } from './code-types.mjs';
import {
  createDefaultDocuments,
  parseDefaultDocuments,
  printDefaultDocuments,
} from './default-documents.mjs';
import { printInputDocuments, printMutationTable } from './mutation-table.mjs';
import { findOptionalCoordinates, markOptionalFields, printNewerFields } from './newer-fields.mjs';
import { readReleases } from './read-releases.mjs';

/** @typedef {{ schema: import('graphql').DocumentNode, schemaAst: import('graphql').GraphQLSchema }} Schemas */

const root = fileURLToPath(new URL('..', import.meta.url));

const config = {
  documentMode: 'string',
  useTypeImports: true,
  skipTypename: true,
  dedupeFragments: true,
  avoidOptionals: { field: true, inputValue: false },
  enumType: 'string-literal',
  inlineFragmentTypes: 'combine',
  scalars: { ID: 'string', DateTime: 'string', JSON: 'unknown', NodeRef: 'string' },
};
const plugins = { typescriptOperations, typedDocumentNode };

/** @type {(file: string, source: string, text: string) => void} */
const writeGenerated = (file, source, text) => {
  mkdirSync(dirname(join(root, file)), { recursive: true });
  writeFileSync(join(root, file), `// Made by \`npm run generate\` from ${source}.\n${text}`);
};

/**
 * @param {Schemas} schemas
 * @param {{ location: string, document: import('graphql').DocumentNode }[]} documents
 * @param {string} file
 * @param {(keyof typeof plugins)[]} pluginNames
 */
const generate = ({ schema, schemaAst }, documents, file, pluginNames, overrides = {}) =>
  codegen({
    filename: join(root, file),
    schema,
    schemaAst,
    documents,
    plugins: pluginNames.map((name) => ({ [name]: {} })),
    pluginMap: Object.fromEntries(pluginNames.map((name) => [name, plugins[name]])),
    config: { ...config, ...overrides },
  });

/**
 * The generator repeats a fragment in each document that uses it, which makes the file that every command loads three
 * times as large. This declares each fragment once. The documents keep their text.
 *
 * @param {string} code
 */
const shareFragments = (code) => {
  /** @type {Map<string, string>} */
  const fragments = new Map();
  const documents = code.replace(/fragment (\w+) on \w+ \{\n.*?\n\}/gs, (text, name) => {
    fragments.set(name, text);
    return `\${fragments.${name}}`;
  });
  const entries = [...fragments].map(([name, text]) => `  ${name}: \`${text}\`,\n`);
  return `const fragments = {\n${entries.join('')}};\n${documents}`;
};

/** @param {string} folder */
const readDocuments = (folder) =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.graphql'))
    .map((path) => join(folder, path))
    .sort()
    .map((location) => ({ location, document: parse(readFileSync(join(root, location), 'utf8')) }));

/**
 * The documents of the client package are derived from the schema instead of being written by hand.
 *
 * @param {Schemas} schemas
 */
const generateClientDocuments = async (schemas) => {
  const file = 'client/generated/documents.ts';
  const defaults = createDefaultDocuments(schemas.schemaAst);
  const schema = addCodeScalars(schemas.schema);
  const types = await generate(
    { schema, schemaAst: buildASTSchema(schema) },
    parseDefaultDocuments(defaults),
    file,
    ['typescriptOperations'],
    {
      namingConvention: 'keep',
      scalars: { ...config.scalars, ...codeScalars },
    },
  );
  const imports =
    "import { ready } from '../ready.ts';\nimport type { FailureCode, WarningCode } from './codes.ts';";
  writeGenerated(file, 'schema.graphql', `${imports}\n${types}\n${printDefaultDocuments(defaults)}`);
  writeGenerated('client/generated/codes.ts', 'the server’s lists of codes', printCodeTypes());
  writeGenerated('client/generated/cache-types.ts', 'schema.graphql', printCacheTypes(schemas.schemaAst));
};

/** @param {Schemas} schemas */
const generateConsoleDocuments = async (schemas) => {
  const file = 'web/generated/documents.ts';
  const documents = ['shared', 'web/src'].flatMap(readDocuments);
  const text = await generate(schemas, documents, file, ['typescriptOperations', 'typedDocumentNode']);
  writeGenerated(file, 'web/src/**/*.graphql, shared/*.graphql and schema.graphql', text);
};

/**
 * The fields that an older server lacks are optional in the types, so the compiler finds code that relies on them.
 *
 * @param {Schemas} schemas
 */
const generateCliDocuments = async (schemas) => {
  const { schemaAst } = schemas;
  const file = 'cli/generated/documents.ts';
  const source = 'cli/**/*.graphql, shared/*.graphql and the schemas of this and earlier releases';
  const files = ['shared', 'cli'].flatMap(readDocuments);
  const documents = files.map(({ document }) => document);
  const releases = readReleases();
  const optional = findOptionalCoordinates(schemaAst, documents, releases);
  const markedFiles = files.map(({ location, document }) => ({
    location,
    document: markOptionalFields(schemaAst, document, optional),
  }));
  const constants = await generate(schemas, files, file, ['typedDocumentNode']);
  const types = await generate(schemas, markedFiles, file, ['typescriptOperations']);
  writeGenerated(file, source, `${types}\n${shareFragments(constants)}`);
  writeGenerated(
    'cli/generated/newer-fields.ts',
    source,
    printNewerFields(schemaAst, documents, releases, optional),
  );
};

/** @param {Schemas} schemas */
const generateGuardNames = ({ schemaAst }) => {
  const names = assertEnumType(schemaAst.getType('Guard'))
    .getValues()
    .map(({ name }) => name);
  const text = `export const guardNames = ${JSON.stringify(names, null, 2)} as const;\n`;
  writeGenerated('cli/generated/guard-names.ts', 'schema.graphql', text);
};

/** @param {Schemas} schemas */
const generateMutationTable = async (schemas) => {
  const file = 'shared/generated/mutations.ts';
  const documents = [{ location: file, document: parse(printInputDocuments(schemas.schemaAst)) }];
  const types = await generate(schemas, documents, file, ['typescriptOperations'], {
    namingConvention: 'keep',
    immutableTypes: true,
  });
  writeGenerated(file, 'schema.graphql', `${types}\n${printMutationTable(schemas.schemaAst)}`);
};

/** @throws Error with the file and position if a document does not match schema.graphql. */
export const generateDocuments = async () => {
  const schema = parse(readFileSync(join(root, 'schema.graphql'), 'utf8'), { noLocation: true });
  const schemas = { schema, schemaAst: buildASTSchema(schema) };
  await generateMutationTable(schemas);
  await generateConsoleDocuments(schemas);
  await generateCliDocuments(schemas);
  generateGuardNames(schemas);
  await generateClientDocuments(schemas);
};

if (process.argv[1] === fileURLToPath(import.meta.url)) await generateDocuments();
