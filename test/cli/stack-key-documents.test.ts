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

it.each(names)('a key for stacks may send %s', (name) => {
  const document = parse(texts.get(`${name}Document`) ?? '');
  const operation = getOperationAST(document);
  assert(operation);
  expect(findClusterField(schema, { operation, fragments: document.definitions }, true)).toBeUndefined();
});
