// Two teams on one swarm: each sees and handles its own problems, records and events, and nothing of the other's.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { gracefulCommand, writingCommand } from '../../support/services.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { connect, subscribe } from '../../support/ws-subscriber.ts';
import { overHttp } from './call.ts';

type Caller = { key: string; perform: Perform; query: ReturnType<System['as']> };

let system: System;
let cluster: string;
let admin: Caller;
let team: Caller;
let colleague: Caller;
/** Viewer of all, operator of shop. */
let lead: Caller;
let start: string;

const toCaller = (key: string): Caller => ({
  key,
  perform: createPerform(system.server.url, key),
  query: system.as(key),
});
const createCaller = async (name: string, ...grants: object[]): Promise<Caller> =>
  toCaller((await admin.perform('createApiKey', { name, grants })).payload.key);
const hostname = (index: number): string => at(system.members, index).host.hostname;
const onNode = (index: number): string => `node.hostname==${hostname(index)}`;

const toService = (index: number, fields: object = {}) => ({
  image: 'bb:1',
  entrypoint: gracefulCommand,
  deploy: { update_config: { monitor: '10ms' }, placement: { constraints: [onNode(index)] } },
  ...fields,
});
const hostPort = { ports: [{ target: 80, published: 8098, mode: 'host' }] };
const toDeployment = (stack: string, file: object) => ({
  cluster,
  stack,
  files: [{ name: 'stack.yml', content: JSON.stringify(file) }],
  attachments: [{ path: 'value.txt', content: 'value' }],
  resolveImage: 'NEVER',
});
const toStackFile = (web: object, dbNode = 0) => ({
  services: {
    web: { ...web, secrets: ['key'], configs: ['conf'] },
    db: toService(dbNode, { entrypoint: writingCommand, volumes: ['data:/data'] }),
  },
  volumes: { data: null },
  secrets: { key: { file: 'value.txt' } },
  configs: { conf: { file: 'value.txt' } },
});
const succeed = async ({ perform }: Caller, mutation: string, input: Record<string, unknown>) => {
  const operation = await perform(mutation, input);
  expect(operation, mutation).toMatchObject({ state: 'SUCCEEDED', failure: null });
  return operation;
};
const problemFields =
  'id kind stack what summary cause nextStep { text command } alternativeStep { text command } symptoms { what } silencedUntil';
const listProblems = async ({ query }: Caller): Promise<any[]> =>
  (await query(`{ problems { ${problemFields} } }`)).problems;
const waitForProblem = (caller: Caller, what: string) =>
  until(
    async () => {
      const problems = await listProblems(caller);
      const found = problems.find((problem) => problem.what.includes(what));
      if (!found) throw new Error(JSON.stringify(problems));
      return found;
    },
    what,
    90_000,
  );
const listRecords = async ({ query }: Caller, filter: object = {}): Promise<any[]> => {
  const { auditLog } = await query(
    'query($filter: AuditFilter) { auditLog(filter: $filter, first: 100) { edges { node { seq action stack input sourceAddress actor { name } targets { name } failure { message hint } changes { path old new } } } } }',
    { filter },
  );
  return auditLog.edges.map(({ node }: any) => node);
};
const replay = ({ key }: Caller, field: string, selection: string) => {
  const client = connect(system.server.socketUrl, key);
  onTestFinished(async () => void (await client.dispose()));
  return subscribe(client, `subscription { ${field}(after: "${start}") { ${selection} } }`);
};

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '29.0', speed: 10 }, hosts: 2 });
  admin = toCaller(system.server.adminKey);
  cluster = await system.formSwarm();
  const operator = { role: 'OPERATOR', stacks: ['shop*'], permissions: ['secret:write'] };
  team = await createCaller('shop-ci', operator);
  colleague = await createCaller('shop-dev', operator);
  lead = await createCaller('shop-lead', { role: 'VIEWER' }, operator);
  const zebra = await createCaller('zebra-ci', { ...operator, stacks: ['zebra'] });
  start = (await admin.query('{ eventCursor }')).eventCursor;
  // Zebra always goes first, so that a leaked event would arrive before the one that a test waits for.
  await succeed(zebra, 'deployStack', toDeployment('zebra', toStackFile(toService(1, hostPort))));
  await succeed(team, 'deployStack', toDeployment('shop', toStackFile(toService(1))));
}, 120_000);
afterAll(() => system?.stop());

describe('events', () => {
  it.each([
    [
      'serviceChanged',
      'service { name tasks { id } } currentService { name } operation { actor { name } }',
      'shop_web',
    ],
    ['secretChanged', 'name', 'shop_key'],
    ['configChanged', 'name', 'shop_conf'],
    ['networkChanged', 'name', 'shop_default'],
    ['auditRecorded', 'record { stack actor { name } }', 'shop-ci'],
  ])('%s sends only those of its stacks', async (field, selection, name) => {
    const subscriber = replay(team, field, selection);
    await subscriber.next((event) => JSON.stringify(event).includes(name), name);
    expect(subscriber.errors).toEqual([]);
    expect(JSON.stringify(subscriber.received)).not.toMatch(/zebra|ingress/);
  });
});

it('does not name the service of another stack that has a host port', async () => {
  const file = toStackFile(toService(1), 1);
  const db = { ...file.services.db, ...hostPort };
  const input = { ...toDeployment('shop', { ...file, services: { ...file.services, db } }), dryRun: true };
  const query =
    'mutation($input: DeployStackInput!) { deployStack(input: $input) { warnings { message } impact { services { summary reason } } } }';
  const preview = async (caller: Caller) => JSON.stringify(await caller.query(query, { input }));
  const full = await preview(admin);
  expect(full).toContain('in use by zebra_web');
  expect(await preview(team)).toBe(full.replaceAll('zebra_web', 'another service'));
});

describe('a service that left its data behind', () => {
  beforeAll(async () => {
    for (const service of ['zebra_db', 'shop_db']) {
      const move = { cluster, service, constraints: [onNode(1)] };
      await until(
        async () =>
          (await admin.perform('updateService', { ...move, dryRun: true })).warnings.some(
            ({ code }: any) => code === 'LOCAL_DATA',
          ),
        `${service} has data`,
        60_000,
      );
      await succeed(admin, 'updateService', move);
      await waitForProblem(admin, `${service} runs without its data`);
    }
  }, 180_000);

  it('is a problem that only its own team sees', async () => {
    expect(await listProblems(team)).toMatchObject([
      {
        kind: 'DATA_LEFT_BEHIND',
        stack: 'shop',
        alternativeStep: { command: 'skep service accept-move shop_db' },
      },
    ]);
    const subscriber = replay(
      team,
      'problemChanged',
      'kind problem { what } currentProblem { what cause } changes { path old new }',
    );
    await subscriber.next(({ problem }) => problem.what.startsWith('shop_db'), 'the problem');
    expect(JSON.stringify(subscriber.received)).not.toContain('zebra');
  });

  it('is silenced only by those who operate its stack', async () => {
    const [own, foreign] = [await waitForProblem(admin, 'shop_db'), await waitForProblem(admin, 'zebra_db')];
    const common = { seconds: 600, reason: 'known' };
    const theirs = (await succeed(admin, 'createSilence', { ...common, problem: foreign.id })).payload
      .silence;
    const hidden = (await team.perform('createSilence', { ...common, problem: 'none' })).failure;
    const subjects = [{ problem: foreign.id }, { stack: 'zebra' }, { node: hostname(0) }, { cluster }];
    for (const [mutation, input] of [
      ...subjects.map((subject) => ['createSilence', { ...common, ...subject }] as const),
      ['deleteSilence', { id: theirs.id }] as const,
    ]) {
      const refusal = await team.perform(mutation, input);
      expect(refusal).toMatchObject({ state: 'REFUSED', failure: hidden });
      expect(JSON.stringify(refusal)).not.toContain('zebra');
      expect(await lead.perform(mutation, input)).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'FORBIDDEN' },
      });
    }
    for (const caller of [team, lead]) {
      const { silence } = (await succeed(caller, 'createSilence', { ...common, problem: own.id })).payload;
      expect((await colleague.query('{ silences { id stack } }')).silences).toEqual([
        { id: silence.id, stack: 'shop' },
      ]);
      await until(async () => (await waitForProblem(team, 'shop_db')).silencedUntil, 'it is silenced');
      await succeed(caller, 'deleteSilence', { id: silence.id });
    }
  });

  it('is accepted only by those who operate its stack', async () => {
    const foreign = { cluster, service: 'zebra_db' };
    expect(await team.perform('acceptDataMove', foreign)).toMatchObject({ failure: { code: 'NOT_FOUND' } });
    expect(await lead.perform('acceptDataMove', foreign)).toMatchObject({ failure: { code: 'FORBIDDEN' } });
    await succeed(lead, 'acceptDataMove', { cluster, service: 'shop_db', dryRun: true });
    await succeed(team, 'acceptDataMove', { cluster, service: 'shop_db' });
    await until(async () => (await listProblems(team)).length === 0, 'the problem ends');
    await waitForProblem(admin, 'zebra_db');
  });
});

describe('the audit log', () => {
  it('has the records of its stacks, without the input and address of their actors', async () => {
    const records = await listRecords(team);
    expect(new Set(records.map(({ stack }) => stack))).toEqual(new Set(['shop']));
    expect(records).toContainEqual(
      expect.objectContaining({ action: 'updateService', actor: { name: 'first admin' } }),
    );
    expect(records.filter(({ input, sourceAddress }) => input ?? sourceAddress)).toEqual([]);
    expect(JSON.stringify(records)).not.toContain('zebra');
    const unfiltered = await listRecords(lead, { stack: 'shop' });
    expect(unfiltered.map(({ seq }) => seq)).toEqual(records.map(({ seq }) => seq));
    expect(unfiltered.at(-1)).toMatchObject({ input: { stack: 'shop' }, sourceAddress: expect.any(String) });
    expect(await listRecords(team, { stack: 'zebra' })).toEqual([]);
    expect(await listRecords(team, { stack: '*' })).toEqual(records);
  });

  it('resolves only the names in those records', async () => {
    expect(await listRecords(colleague, { actor: 'shop-ci', target: 'shop_db', cluster })).not.toEqual([]);
    const { operations } = await colleague.query(
      '{ operations(filter: {actor: "shop-ci"}) { edges { node { action } } } }',
    );
    expect(operations.edges).toContainEqual({ node: { action: 'deployStack' } });
    for (const field of [
      'auditLog(filter: {actor: "zebra-ci"})',
      'auditLog(filter: {target: "zebra_db"})',
      'operations(filter: {actor: "zebra-ci"})',
    ])
      expect(await overHttp(system.server, team.key, `{ ${field} { __typename } }`), field).toMatchObject({
        code: 'NOT_FOUND',
      });
  });

  it('cannot be verified or exported', async () => {
    expect(await overHttp(system.server, team.key, '{ verifyAudit { ok } }')).toMatchObject({
      code: 'FORBIDDEN',
    });
    const response = await fetch(new URL('/audit/export', system.server.url), {
      headers: { authorization: `Bearer ${team.key}` },
    });
    expect(response.status).toBe(403);
  });
});

it('shows a service that changed its stack only for its time in the team’s stack', async () => {
  const inStack = (value: string) => ({ cluster, labels: [{ key: 'com.docker.stack.namespace', value }] });
  await succeed(admin, 'createService', { ...inStack('zebra'), name: 'moved', image: 'bb:1', replicas: 0 });
  await succeed(admin, 'updateService', { cluster, service: 'moved', user: 'zebra' });
  await succeed(admin, 'updateService', { ...inStack('shop'), service: 'moved' });
  await succeed(team, 'updateService', { cluster, service: 'moved', hostname: 'ours' });
  const { service } = await team.query(
    `{ service(cluster: "${cluster}", id: "moved") { history { stack actor { name } } } }`,
  );
  expect(service.history).toEqual(Array(2).fill({ stack: 'shop', actor: { name: 'shop-ci' } }));

  await succeed(admin, 'updateService', { ...inStack('zebra'), service: 'moved' });
  await succeed(team, 'updateService', { cluster, service: 'shop_web', hostname: 'last' });
  const subscriber = replay(team, 'serviceChanged', 'service { name hostname }');
  await subscriber.next((event) => event.service.hostname === 'last', 'the last change');
  expect(JSON.stringify(subscriber.received)).not.toContain('moved');
});

it('hides other stacks in the operations and records of an admin', async () => {
  const labels = [{ key: 'com.docker.stack.namespace', value: 'shop' }];
  await succeed(admin, 'createSecret', { cluster, name: 'shop_shared', labels, value: 'x' });
  await succeed(admin, 'createService', {
    cluster,
    name: 'backup',
    image: 'bb:1',
    replicas: 0,
    secrets: [{ ref: 'shop_shared' }],
  });
  const { id, failure } = await admin.perform('removeSecret', { cluster, secret: 'shop_shared' });
  expect(failure.message).toBe('secret shop_shared is in use by backup');
  const message = 'secret shop_shared is in use by another service';
  const query = `{ operation(id: "${id}") { failure { message } auditRecords { failure { message } } } }`;
  expect((await team.query(query)).operation).toEqual({
    failure: { message },
    auditRecords: [{ failure: null }, { failure: { message } }],
  });
  expect((await lead.query(query)).operation.failure.message).toBe(failure.message);
});

it('hides the grants of another key that was refused in its stack', async () => {
  const both = await createCaller('both', { role: 'OPERATOR', stacks: ['shop', 'zebra'] });
  const file = { services: { web: toService(1, { volumes: ['/srv:/srv'] }) } };
  const { id, failure } = await both.perform('deployStack', toDeployment('shop', file));
  expect(failure).toMatchObject({ code: 'FORBIDDEN', hint: expect.any(String) });
  const query = `{ operation(id: "${id}") { failure { code hint } } }`;
  expect((await team.query(query)).operation.failure).toEqual({ code: 'FORBIDDEN', hint: null });
  expect((await both.query(query)).operation.failure.hint).toBe(failure.hint);
});

describe('a deployment that waits for a node', () => {
  const blocked = () => {
    const web = toService(1, { deploy: { placement: { constraints: ['node.labels.disk==ssd'] } } });
    return toDeployment('shop', toStackFile(web, 1));
  };
  beforeAll(async () => {
    await succeed(team, 'deployStack', toDeployment('shop', toStackFile(toService(1), 1)));
    const nodes = [hostname(1)];
    await succeed(admin, 'updateNodeLabels', { cluster, nodes, set: [{ key: 'disk', value: 'ssd' }] });
    await succeed(admin, 'updateNodeLabels', { cluster, nodes, remove: ['disk'] });
  }, 60_000);

  it('is a problem that names no other actor, and a rollback by a second key replaces it', async () => {
    const { id } = await team.perform('deployStack', { ...blocked(), waitSeconds: 0 });
    expect((await waitForProblem(admin, 'shop_web')).cause).toContain('first admin removed disk=ssd');
    const problem = await waitForProblem(team, 'shop_web');
    expect(problem.cause).toContain('lack disk=ssd');
    expect(JSON.stringify(problem)).not.toMatch(/first admin|skep node/);
    await succeed(colleague, 'rollbackStack', { cluster, stack: 'shop', waitSeconds: 60 });
    expect(
      (await colleague.query(`{ operation(id: "${id}") { endedAt } }`)).operation.endedAt,
    ).not.toBeNull();
  }, 180_000);

  it('can be listed, cancelled and awaited by a second key', async () => {
    const { id } = await team.perform('deployStack', { ...blocked(), waitSeconds: 0 });
    const { operations } = await colleague.query(
      '{ operations(filter: {open: true}) { edges { node { id } } } }',
    );
    expect(operations.edges).toEqual([{ node: { id } }]);
    const subscriber = replay(colleague, 'operationChanged', 'operation { id state }');
    await succeed(colleague, 'cancelOperation', { id });
    await subscriber.next(
      ({ operation }) => operation.id === id && operation.state === 'CANCELLED',
      'it ends',
    );
  });
});

it('names the missing permission for logs only to those who can see the service', async () => {
  const query = `{ logs(cluster: "${cluster}", service: "zebra_db") { lines { text } } }`;
  expect((await overHttp(system.server, lead.key, query)).code).toBe('FORBIDDEN');
  expect((await overHttp(system.server, team.key, query)).code).toBe('NOT_FOUND');
});

it('leaves room for the silences of others', async () => {
  const silence = { stack: 'shop', seconds: 86_400, reason: 'known' };
  for (let count = 0; count < 100; count += 1)
    await succeed(count % 2 ? team : colleague, 'createSilence', silence);
  expect(await lead.perform('createSilence', silence)).toMatchObject({ failure: { code: 'TOO_MANY' } });
  await succeed(admin, 'createSilence', silence);
});

it('refuses a pattern in the stacks of a key without grants', async () => {
  expect(
    await admin.perform.error('createApiKey', { name: 'preview', role: 'OPERATOR', stacks: ['shop-*'] }),
  ).toMatchObject({
    code: 'BAD_USER_INPUT',
    message: expect.stringContaining('grant'),
  });
});

it('tells a team of an outage of its cluster, without the details', async () => {
  await at(system.members, 0).host.kill9();
  const isOutage = ({ kind }: any): boolean => kind === 'CLUSTER_UNREACHABLE';
  const { what } = await until(async () => (await listProblems(admin)).find(isOutage), 'the outage', 60_000);
  expect((await listProblems(team)).filter(({ stack }) => stack !== 'shop')).toMatchObject([
    { what, symptoms: [], nextStep: { text: 'Ask an operator of the cluster', command: null } },
  ]);
}, 90_000);
