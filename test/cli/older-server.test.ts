// `skep` selects fields that the server of an earlier release does not have, and still works with it.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { buildSchema, type GraphQLSchema, graphql, parse, stripIgnoredCharacters, validate } from 'graphql';
import { useServer } from 'graphql-ws/use/ws';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocketServer } from 'ws';
import { exitCodes } from '../../cli/exit-codes.ts';
import { inferServerAge, withoutNewerFields } from '../../cli/fallback-document.ts';
import * as documents from '../../cli/generated/documents.ts';
import {
  AuditLogDocument,
  OperationByIdDocument,
  OperationChangedDocument,
  ServiceNamesDocument,
  StackNamesDocument,
  StacksDocument,
  WhoamiDocument,
} from '../../cli/generated/documents.ts';
import { fetchGitSources } from '../../cli/git/sources.ts';
import { loadGrantFormatter, resolveGrants } from '../../cli/grants.ts';
import { lacksMachineFilter } from '../../cli/older-server.ts';
import { createProgressReporter } from '../../cli/output/progress.ts';
import { openSession, type Session } from '../../cli/session.ts';
import { readReleases } from '../../scripts/read-releases.mjs';
import { parseGrant } from '../../shared/grants.ts';
import { createCliRunner } from '../support/skep.ts';

const schema = buildSchema(
  readFileSync(new URL('../fixtures/releases/8663e03/schema.graphql', import.meta.url), 'utf8'),
);
const startedAt = '2026-01-01T00:00:00.000Z';
const operation = {
  id: 'op_1',
  action: 'createService',
  state: 'RUNNING',
  dryRun: false,
  overrides: [],
  startedAt,
  actor: { id: 'key_1', kind: 'API_KEY', name: 'admin' },
  guards: [],
  warnings: [],
  targets: [],
  progress: { done: 0, total: 2, unit: 'tasks' },
  steps: [{ name: 'converge', state: 'RUNNING', detail: '0 of 2 tasks run: no suitable node', startedAt }],
};

const viewer = { id: 'key_1', name: 'ci', role: 'OPERATOR', permissions: [], stacks: ['shop'] };

const problem = {
  id: 'node:n2',
  kind: 'NODE_DOWN',
  severity: 'ERROR',
  what: 'web-2 is down',
  cause: 'its engine does not respond',
  since: startedAt,
  subject: { id: 'n2', kind: 'NODE', name: 'web-2' },
  nextStep: { text: 'Start its engine' },
};

const host = {
  id: 'host_2',
  name: 'web-2',
  status: 'CONNECTED',
  addresses: [],
  allow: [],
  enrolledAt: startedAt,
};

const rootValue = {
  operation,
  stacks: [],
  clusters: [],
  problems: [problem],
  host,
  hosts: { edges: [{ node: host }], pageInfo: { hasNextPage: false } },
  eventCursor: '0',
  viewer,
  serverVersion: '0.1.0',
};

const server = createServer(async (request, response) => {
  const { query, variables } = (await json(request)) as { query: string; variables: Record<string, unknown> };
  response.end(
    JSON.stringify(
      await graphql({
        schema,
        source: query,
        variableValues: variables,
        rootValue,
      }),
    ),
  );
});
async function* operationChanged() {
  yield { operationChanged: { kind: 'UPDATED', at: startedAt, cursor: '1', changes: [], operation } };
}
const subscriptions = useServer(
  { schema, roots: { subscription: { operationChanged } } },
  new WebSocketServer({ server }),
);

beforeAll(() => new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve)));
afterAll(async () => {
  await subscriptions.dispose();
  server.close();
});

const getUrl = (): string => `http://127.0.0.1:${(server.address() as AddressInfo).port}/graphql`;

const createSkep = () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-older-server-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  return createCliRunner(dir, { SKEP_SERVER: getUrl(), SKEP_KEY: 'key' });
};

const connect = (): Session => {
  const session = openSession(
    {
      url: getUrl(),
      pins: [],
      key: () => 'key',
      loginCommand: null,
      keySource: 'the test',
      cluster: null,
      on: null,
      confirm: false,
      isCi: false,
    },
    { format: 'table', quiet: false, signal: new AbortController().signal },
  );
  onTestFinished(() => session.close());
  return session;
};

it('reads an operation and shows why it waits', async () => {
  const session = connect();
  const { operation: received } = await session.request(OperationByIdDocument, { id: 'op_1' });
  const lines: string[] = [];
  const progress = createProgressReporter(
    { ...session, isTerminal: false, err: (line) => lines.push(String(line)) },
    new Set(),
  );
  if (received) progress.show(received);
  // The end of a wait prints no line, and neither does the same wait again.
  if (received) for (const steps of [[], received.steps]) progress.show({ ...received, steps });
  // Progress without anything to count prints no line.
  if (received) progress.show({ ...received, steps: [], progress: { done: 0, total: 0, unit: 'tasks' } });
  // Neither does the end of the operation.
  if (received) progress.show({ ...received, steps: [], state: 'SUCCEEDED' });
  expect(lines).toEqual(['skep service create: 0 of 2 tasks, RUNNING: no suitable node']);
});

it('lists stacks, whose query has fields of two later releases', async () => {
  expect(await connect().request(StacksDocument, { cluster: 'c' })).toEqual({ stacks: [] });
});

const readFixture = (release: string, file: string): string =>
  readFileSync(new URL(`../fixtures/releases/${release}/${file}`, import.meta.url), 'utf8');

/** Adapts a document after each rejection, as a session does. */
const negotiate = (released: GraphQLSchema, document: unknown, age = 0): { text: string; error?: string } => {
  const text = age === 0 ? String(document) : withoutNewerFields(String(document), age);
  const [error] = validate(released, parse(text));
  if (!error) return { text };
  const inferred = inferServerAge(error);
  return inferred > age ? negotiate(released, document, inferred) : { text, error: error.message };
};

const documentsByName = { ...documents };
const releases = readReleases().map(({ name }) => name);

it.each(releases)('adapts the documents of all commands that %s had to that release', (release) => {
  const released = buildSchema(readFixture(release, 'schema.graphql'));
  const names = [
    ...readFixture(release, 'documents.graphql').matchAll(/^(?:query|mutation|subscription) (\w+)/gm),
  ].map(([, name]) => `${name}Document`);
  const current = Object.entries(documents).filter(([name]) => names.includes(name));
  expect(current.length).toBeGreaterThan(100);
  const errors = current.flatMap(([name, document]) => {
    const { error } = negotiate(released, document);
    return error ? `${name}: ${error}` : [];
  });
  expect(errors).toEqual([]);
});

it.each([
  ['0.5.0', 'ApiKeysDocument', 'grants', 'createdBy'],
  ['0.5.0', 'AuditLogDocument', 'client', 'overriddenChecks'],
  ['0.5.0', 'NodesDocument', 'health', null],
  ['0.4.0', 'AuditLogDocument', 'subjects', 'client'],
  ['0.4.0', 'NodesDocument', 'hostname', 'health'],
  ['0.3.0', 'WhoamiDocument', 'grants', null],
  ['0.2.0', 'StacksDocument', 'allowStale', 'latestVersion'],
  ['8663e03', 'StacksDocument', 'name', 'allowStale'],
] as const)('leaves out only what %s lacks from %s', (release, name, retained, omitted) => {
  const { text, error } = negotiate(
    buildSchema(readFixture(release, 'schema.graphql')),
    documentsByName[name],
  );
  expect(error).toBeUndefined();
  expect(text).toContain(retained);
  if (omitted === null) expect(text).toBe(String(documentsByName[name]));
  else expect(text).not.toContain(omitted);
});

it('keeps a field that a newer command cannot do without', () => {
  const released = buildSchema(readFixture('0.4.0', 'schema.graphql'));
  expect(negotiate(released, documents.UnpinnedServicesDocument).error).toContain('"unpinnedData"');
});

it('omits fields however a document is formatted', () => {
  for (const document of [StacksDocument, StackNamesDocument, ServiceNamesDocument, OperationByIdDocument])
    expect(negotiate(schema, stripIgnoredCharacters(String(document))).error).toBeUndefined();
});

it('lists the problems of a server that does not name their causes', async () => {
  const { code, out } = await createSkep()('problems');
  expect(out).toContain('web-2 is down');
  expect(code).toBe(exitCodes.differs.code);
});

it('inspects a host of a server that does not have its past', async () => {
  const { code, out, err } = await createSkep()('host inspect web-2');
  expect({ code, err }).toEqual({ code: 0, err: '' });
  expect(out).toMatch(/^Name: +web-2$/m);
});

it('recognizes that the audit log cannot be filtered by machine', async () => {
  const error = await connect()
    .request(AuditLogDocument, { filter: { machine: 'web-1' }, first: 1 })
    .catch((caught: unknown) => caught);
  expect(lacksMachineFilter(error)).toBe(true);
});

it('says that the filter for overrides needs a newer server', async () => {
  const { code, err } = await createSkep()('audit --overridden');
  expect(code).not.toBe(0);
  expect(err).toContain('Update the server first');
});

it('says that the history of nodes needs a newer server, and names the audit log', async () => {
  const { code, out, err } = await createSkep()('node history web-1');
  expect({ code, out }).toEqual({ code: 1, out: '' });
  expect(err).toContain('needs a server newer than 0.3.0');
  expect(err).toContain('skep audit --summary --node web-1');
});

it('finds no git sources on a server that has none', async () => {
  expect(await fetchGitSources(connect(), 'cluster_1')).toEqual([]);
});

it('manages keys and accounts without grants, and says that --grant needs a newer server', async () => {
  const session = connect();
  const { viewer: received } = await session.request(WhoamiDocument, {});
  expect((await loadGrantFormatter(session, [received]))(received)).toEqual(['operator:stack=shop']);
  await expect(resolveGrants(session, { grant: [parseGrant('viewer')] })).rejects.toThrow(
    'The server has version 0.1.0, which does not support --grant.',
  );
});

it('subscribes to operations', async () => {
  const events = connect().subscribe(OperationChangedDocument, {});
  expect((await events.next()).value).toMatchObject({ operationChanged: { operation: { id: 'op_1' } } });
  await events.return?.();
});
