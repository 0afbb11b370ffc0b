// The server accepts the documents of the commands that a key limited to stacks may run.
import { readFileSync } from 'node:fs';
import { getOperationAST, Kind, parse } from 'graphql';
import { assert, expect, it } from 'vitest';
import * as documents from '../../cli/generated/documents.ts';
import { schema } from '../../server/api/schema.ts';
import { findClusterField } from '../../server/api/stack-fields.ts';

const listOperations = (file: string): string[] =>
  parse(
    readFileSync(new URL(`../../cli/documents/${file}.graphql`, import.meta.url), 'utf8'),
  ).definitions.flatMap((definition) =>
    definition.kind === Kind.OPERATION_DEFINITION ? (definition.name?.value ?? []) : [],
  );

/** Whole files are listed, so that a new document is checked too. */
const files = [
  'approvals',
  'logs',
  'networks',
  'operation',
  'secrets',
  'services',
  'stack-export',
  'stacks',
  'versions',
  'volumes',
];
const names = [...files.flatMap(listOperations), 'ClusterNames', 'Viewer', 'ServicesTop', 'TasksTop'];
const texts = new Map(Object.entries(documents).map(([name, document]) => [name, String(document)]));

const findClosedField = (name: string, hasLegacyLimits: boolean): string | undefined => {
  const document = parse(texts.get(`${name}Document`) ?? '');
  const operation = getOperationAST(document);
  assert(operation);
  return findClusterField(schema, { operation, fragments: document.definitions }, hasLegacyLimits);
};

it.each(names)('a key for stacks may send %s', (name) => {
  expect(findClosedField(name, true)).toBeUndefined();
});

it.each([
  ...['problems', 'service-events'].flatMap(listOperations),
  'AuditLog',
  'AuditRecorded',
  'Silences',
  'CreateSilence',
])('a grant for stacks opens %s, except to a key of 0.2.0', (name) => {
  expect(findClosedField(name, false)).toBeUndefined();
  expect(findClosedField(name, true)).toBeDefined();
});
