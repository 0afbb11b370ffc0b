// The server accepts the documents that the console sends for a viewer who has only stacks.
import { readdirSync, readFileSync } from 'node:fs';
import { getOperationAST, Kind, parse } from 'graphql';
import { assert, expect, it } from 'vitest';
import { schema } from '../../server/api/schema.ts';
import { findClusterField } from '../../server/api/stack-fields.ts';
import * as documents from '../../web/generated/documents.ts';

/** Only pages about whole clusters use these files. Every other document is checked, also a new one. */
const clusterFiles = /^(clusters|disk|fleet|hosts|impact|maintenance|nodes|readiness|settings)\//;

/** The team's console sends these from such files. */
const sharedDocuments = ['CreateSilence', 'CreateSignInLink', 'Permissions', 'SetPassword'];

/** The console sends these only with a grant for a whole cluster. */
const clusterDocuments = [
  'ClusterTick',
  'DecommissionNodes',
  'DriftTick',
  'EngineSystem',
  'FollowSetup',
  'HostTick',
  'MoveService',
  'NetworkMissing',
  'NodeTick',
  'Outages',
  'OverviewNodes',
  'OverviewQuorum',
  'OwnerAccounts',
  'PlanFollow',
  'RevealJoinToken',
  'SearchHosts',
  'SearchNodes',
  'Situation',
  'VerifyAudit',
];

const folder = new URL('../../web/src/', import.meta.url);

const listOperations = (file: string): string[] =>
  parse(readFileSync(new URL(file, folder), 'utf8')).definitions.flatMap((definition) =>
    definition.kind === Kind.OPERATION_DEFINITION ? (definition.name?.value ?? []) : [],
  );

const names = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.graphql') && !clusterFiles.test(file))
  .flatMap(listOperations)
  .filter((name) => !clusterDocuments.includes(name));
const texts = new Map(Object.entries(documents).map(([name, document]) => [name, String(document)]));

it.each([...names, ...sharedDocuments])('a team may send %s', (name) => {
  const document = parse(texts.get(`${name}Document`) ?? '');
  const operation = getOperationAST(document);
  assert(operation);
  expect(findClusterField(schema, { operation, fragments: document.definitions }, false)).toBeUndefined();
});
