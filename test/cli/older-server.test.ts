// `skep` selects fields that the server of the last release does not have, and still works with it.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { buildSchema, graphql, parse, stripIgnoredCharacters, validate } from 'graphql';
import { useServer } from 'graphql-ws/use/ws';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocketServer } from 'ws';
import { withoutNewerFields } from '../../cli/fallback-document.ts';
import * as documents from '../../cli/generated/documents.ts';
import {
  AccountsDocument,
  ApiKeysDocument,
  AuditLogDocument,
  CreateApiKeyDocument,
  OperationByIdDocument,
  OperationChangedDocument,
  PlanFleetDocument,
  ServiceDetailsDocument,
  ServiceNamesDocument,
  StackNamesDocument,
  StacksDocument,
  StackVersionsDocument,
  WhoamiDocument,
} from '../../cli/generated/documents.ts';
import { fetchGitSources } from '../../cli/git/sources.ts';
import { loadGrantFormatter, resolveGrants } from '../../cli/grants.ts';
import { inferServerAge, lacksMachineFilter } from '../../cli/older-server.ts';
import { createProgressReporter } from '../../cli/output/progress.ts';
import { openSession, type Session } from '../../cli/session.ts';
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

const server = createServer(async (request, response) => {
  const { query, variables } = (await json(request)) as { query: string; variables: Record<string, unknown> };
  response.end(
    JSON.stringify(
      await graphql({
        schema,
        source: query,
        variableValues: variables,
        rootValue: { operation, stacks: [], eventCursor: '0', viewer, serverVersion: '0.1.0' },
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

it('omits only what 0.2.0 lacks from a query to that release', () => {
  const released = buildSchema(
    readFileSync(new URL('../fixtures/releases/0.2.0/schema.graphql', import.meta.url), 'utf8'),
  );
  for (const document of [StacksDocument, ServiceDetailsDocument].map(String)) {
    // The first error may be about a field that 0.3.0 lacks too, so the age is found in two steps.
    expect(inferServerAge(validate(released, parse(document))[0])).toBeGreaterThan(0);
    expect(inferServerAge(validate(released, parse(withoutNewerFields(document, 2)))[0])).toBe(3);
    const adapted = withoutNewerFields(document, 3);
    expect(validate(released, parse(adapted))).toEqual([]);
    expect(adapted).toContain('allowStale: true');
  }
  for (const document of [StackVersionsDocument, AuditLogDocument].map(String)) {
    expect(inferServerAge(validate(released, parse(document))[0])).toBeGreaterThan(0);
    expect(inferServerAge(validate(released, parse(withoutNewerFields(document, 2)))[0])).toBe(3);
    expect(validate(released, parse(withoutNewerFields(document, 3)))).toEqual([]);
  }
});

it('omits only the newer fields from a fleet plan for 0.3.0', () => {
  const released = buildSchema(
    readFileSync(new URL('../fixtures/releases/0.2.0/schema.graphql', import.meta.url), 'utf8'),
  );
  // The plan's other fields are the same in 0.2.0.
  const document = String(PlanFleetDocument);
  expect(inferServerAge(validate(released, parse(document))[0])).toBe(2);
  expect(validate(released, parse(withoutNewerFields(document, 2)))).toEqual([]);
  expect(withoutNewerFields(String(WhoamiDocument), 2)).toContain('grants');
});

it('adapts the documents of all commands that 0.3.0 had to that release', () => {
  const folder = '../fixtures/releases/0.3.0/';
  const readFixture = (file: string): string => readFileSync(new URL(folder + file, import.meta.url), 'utf8');
  const released = buildSchema(readFixture('schema.graphql'));
  const names = [
    ...readFixture('documents.graphql').matchAll(/^(?:query|mutation|subscription) (\w+)/gm),
  ].map(([, name]) => `${name}Document`);
  const current = Object.entries(documents).filter(([name]) => names.includes(name));
  expect(current.length).toBeGreaterThan(100);
  for (const [name, document] of current) {
    const [error] = validate(released, parse(withoutNewerFields(String(document), 1)));
    if (!error) continue;
    expect(inferServerAge(error), `${name}: ${error.message}`).toBe(2);
    expect(validate(released, parse(withoutNewerFields(String(document), 2))), name).toEqual([]);
  }
});

it('omits only the client from the audit log of 0.4.0', () => {
  const released = buildSchema(
    readFileSync(new URL('../fixtures/releases/0.4.0/schema.graphql', import.meta.url), 'utf8'),
  );
  const document = String(AuditLogDocument);
  expect(inferServerAge(validate(released, parse(document))[0])).toBe(1);
  const adapted = withoutNewerFields(document, 1);
  expect(validate(released, parse(adapted))).toEqual([]);
  expect(adapted).toContain('...FailedSubjects');
});

it('omits the health of nodes and the steps of the advice for 0.4.0', () => {
  const released = buildSchema(
    readFileSync(new URL('../fixtures/releases/0.4.0/schema.graphql', import.meta.url), 'utf8'),
  );
  const { NodesDocument, NodeChangedDocument, ClusterAdviceDocument } = documents;
  for (const document of [NodesDocument, NodeChangedDocument, ClusterAdviceDocument].map(String)) {
    expect(inferServerAge(validate(released, parse(document))[0])).toBe(1);
    expect(validate(released, parse(withoutNewerFields(document, 1)))).toEqual([]);
  }
});

it('omits the creators from the lists of 0.5.0', () => {
  const released = buildSchema(
    readFileSync(new URL('../fixtures/releases/0.5.0/schema.graphql', import.meta.url), 'utf8'),
  );
  const { WebhooksDocument, ChannelsDocument, RepositoriesDocument } = documents;
  const lists = [ApiKeysDocument, AccountsDocument, WebhooksDocument, ChannelsDocument, RepositoriesDocument];
  for (const document of lists.map(String)) {
    expect(inferServerAge(validate(released, parse(document))[0])).toBe(1);
    expect(validate(released, parse(withoutNewerFields(document, 1)))).toEqual([]);
  }
});

it('omits fields however a document is formatted', () => {
  for (const document of [StacksDocument, StackNamesDocument, ServiceNamesDocument, OperationByIdDocument])
    expect(validate(schema, parse(withoutNewerFields(stripIgnoredCharacters(String(document)), 4)))).toEqual(
      [],
    );
});

it('recognizes that the audit log cannot be filtered by machine', async () => {
  const error = await connect()
    .request(AuditLogDocument, { filter: { machine: 'web-1' }, first: 1 })
    .catch((caught: unknown) => caught);
  expect(lacksMachineFilter(error)).toBe(true);
});

it('says that the history of nodes needs a newer server, and names the audit log', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-older-server-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const skep = createCliRunner(dir, { SKEP_SERVER: getUrl(), SKEP_KEY: 'key' });
  const { code, out, err } = await skep('node history web-1');
  expect({ code, out }).toEqual({ code: 1, out: '' });
  expect(err).toContain('needs a server newer than 0.3.0');
  expect(err).toContain('skep audit --summary --node web-1');
});

it('finds no git sources on a server that has none', async () => {
  expect(await fetchGitSources(connect(), 'cluster_1')).toEqual([]);
});

it('manages keys and accounts without grants, and says that --grant needs a newer server', async () => {
  for (const document of [ApiKeysDocument, AccountsDocument, CreateApiKeyDocument])
    expect(validate(schema, parse(withoutNewerFields(String(document), 4)))).toEqual([]);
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
