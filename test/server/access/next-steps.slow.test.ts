// The next steps of warnings and refusals, on simulated engines that run the services of the reference swarm. Each
// caller can run each step that it gets, or is told whom to ask.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import {
  type Caller,
  collectSteps,
  expectStepsToRun,
  findingFields,
  listAsks,
  listRiskyRequests,
  preview,
  previewFields,
  type Request,
  type Subject,
  send,
} from '../../support/next-step-checks.ts';
import { createPerform } from '../../support/perform.ts';
import { gracefulCommand, writingCommand } from '../../support/services.ts';
import { createCliRunner } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';

let system: System;
let cluster: string;
let callers: Record<'owner' | 'operator' | 'team', Caller>;
let dbNode: string;

const hostname = (index: number): string => at(system.members, index).host.hostname;
const toCaller = (key: string): Caller => ({
  cluster,
  perform: createPerform(system.server.url, key),
  query: system.as(key),
  skep: createCliRunner(system.dir, { SKEP_SERVER: system.server.url, SKEP_KEY: key }),
});

const toService = (constraint: string, fields: object = {}, deploy: object = {}) => ({
  image: 'bb:1',
  entrypoint: 'volumes' in fields ? writingCommand : gracefulCommand,
  deploy: { update_config: { monitor: '10ms' }, placement: { constraints: [constraint] }, ...deploy },
  ...fields,
});
const hostPort = { ports: [{ target: 80, published: 8098, mode: 'host' }] };
const toDeployment = (stack: string, services: object) => ({
  stack,
  files: [
    {
      name: 'stack.yml',
      content: JSON.stringify({ services, volumes: { app_data: null, db_data: null, writer_state: null } }),
    },
  ],
  resolveImage: 'NEVER',
});
const toShop = (changes: object = {}) =>
  toDeployment('shop', {
    app: toService('node.role==worker', { volumes: ['app_data:/data'] }, { replicas: 2 }),
    db: toService('node.role==worker', { volumes: ['db_data:/data'] }),
    writer: toService(`node.hostname==${hostname(0)}`, { volumes: ['writer_state:/data'] }),
    ...changes,
  });

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '29.0', speed: 10 },
    hosts: 3,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
  });
  cluster = await system.formSwarm();
  const owner = toCaller(system.server.adminKey);
  const createCaller = async (name: string, grant: object): Promise<Caller> =>
    toCaller((await owner.perform('createApiKey', { name, grants: [grant] })).payload.key);
  callers = {
    owner,
    operator: await createCaller('operator', { role: 'OPERATOR' }),
    team: await createCaller('team', { role: 'OPERATOR', stacks: ['shop'] }),
  };
  const proxy = toDeployment('proxy', { nginx: toService('node.role==manager', hostPort) });
  for (const deployment of [proxy, toShop()])
    expect(await owner.perform('deployStack', { cluster, ...deployment })).toMatchObject({
      state: 'SUCCEEDED',
    });
  const { service } = await owner.query(
    `{ service(cluster: "${cluster}", id: "shop_db") { tasks { hostname } } }`,
  );
  dbNode = service.tasks[0].hostname;
}, 120_000);
afterAll(() => system?.stop());

const listRequests = (): Request[] => [
  ...listRiskyRequests({ dbNode, manager: hostname(0), nodes: [0, 1, 2].map(hostname) }),
  ['deployStack', toShop({ db: toService('node.role==manager', { volumes: ['db_data:/data'] }) })],
];

it.each([
  ['owner', /^skep maintenance roll/, []],
  ['operator', /^skep maintenance roll/, ['an admin', 'an owner']],
  ['team', /^skep service pin shop_db/, ['an operator of the cluster']],
] as const)(
  'gives the %s only steps that it can run, or says whom to ask',
  async (name, expectedCommand, expectedAsks) => {
    const steps = await collectSteps(callers[name], listRequests());
    expect(steps.map(({ command }) => command)).toContainEqual(expect.stringMatching(expectedCommand));
    expect(listAsks(steps)).toEqual(expectedAsks);
    await expectStepsToRun(steps, callers[name], callers.owner);
  },
  180_000,
);

it('offers a maintenance before disposable data, alike in the guard and the warning of a drain', async () => {
  const { guards, warnings, failure } = await preview(callers.operator, [
    'drainNodes',
    { nodes: [dbNode], graceful: true },
  ]);
  const isDatabase = ({ name }: Subject): boolean => name === 'shop_db';
  const warning = warnings.find(({ code, subjects }) => code === 'LOCAL_DATA' && subjects.some(isDatabase));
  expect(warning).toMatchObject({
    title: 'shop_db would start without its data',
    subjects: [{ kind: 'SERVICE', detail: expect.stringContaining(`volume shop_db_data on ${dbNode}`) }],
    nextSteps: [
      {
        command: `skep maintenance roll ${dbNode} --graceful`,
        mutation: { name: 'rollMaintenance', input: { cluster, graceful: true } },
      },
      { command: 'skep service move shop_db', ask: 'an owner' },
      { command: 'skep service update --label-add skep.disposable-volumes=true shop_db' },
    ],
  });
  const guard = guards.find(({ code }) => code === 'LOCAL_DATA');
  expect(guard).toMatchObject({ title: 'the data of shop_app, shop_db is at risk' });
  expect(guard?.nextSteps[0]).toMatchObject({ command: `skep maintenance roll ${dbNode} --graceful` });
  expect(guard?.subjects.filter(isDatabase)).toEqual(warning?.subjects);
  expect(failure).toMatchObject({
    code: 'LOCAL_DATA',
    subjects: guard?.subjects,
    nextSteps: guard?.nextSteps,
  });
  const commands = failure?.nextSteps.flatMap(({ command }) => command ?? []);
  expect(commands?.[0]).toBe(`skep maintenance roll ${dbNode} --graceful`);
});

it('stores the details of a refusal with its operation and its audit record', async () => {
  const { id, failure } = await send(
    callers.owner,
    ['drainNodes', { nodes: [dbNode], graceful: true }],
    'id',
  );
  expect(failure.subjects).not.toEqual([]);
  const selection = `failure { code hint ${findingFields} }`;
  const { operation } = await callers.owner.query(
    `{ operation(id: "${id}") { ${selection} auditRecords { ${selection} } } }`,
  );
  expect(operation).toEqual({ failure, auditRecords: [{ failure: null }, { failure }] });
});

it('names no service of another stack to a team, in its own change or in that of an owner', async () => {
  const writer = toService(`node.hostname==${hostname(0)}`, { volumes: ['writer_state:/data'], ...hostPort });
  const request: Request = ['deployStack', { ...toShop({ writer }), detach: true }];
  const own = await preview(callers.team, request);
  const { id, ...byOwner } = await send(callers.owner, request, 'id');
  expect(JSON.stringify(byOwner.warnings)).toContain('proxy_nginx');
  const { operation } = await callers.team.query(`{ operation(id: "${id}") { ${previewFields} } }`);
  for (const { warnings } of [own, operation]) {
    expect(JSON.stringify(warnings)).toContain('another service');
    expect(JSON.stringify(warnings)).not.toContain('proxy');
  }
});

it('lets an operator pin a service with a bind mount, and names an owner for a constraint until the mount is approved', async () => {
  const { owner, operator } = callers;
  const web = toService('node.role==worker', { volumes: ['/srv/files:/data'] });
  const deployment = { cluster, ...toDeployment('files', { web }) };
  expect(await owner.perform('deployStack', deployment)).toMatchObject({ failure: null });
  const request: Request = ['updateService', { service: 'files_web', forceUpdate: true }];
  const findStep = async (text: string) =>
    (await collectSteps(operator, [request])).find(({ command }) => command?.includes(text)) ??
    expect.fail('no step keeps it with its data');
  const pin = await findStep('service pin');
  expect(pin.ask).toBeNull();
  await expectStepsToRun([pin], operator, owner);

  // A periodic service cannot be pinned.
  expect(await owner.skep('service update --detach --label-add skep.kind=periodic files_web')).toMatchObject({
    code: 0,
  });
  const denied = await findStep('--constraint-add');
  expect(denied.ask).toBe('an owner');
  await expectStepsToRun([denied], operator, owner);

  expect(await owner.skep('stack approve files --yes')).toMatchObject({ code: 0 });
  const allowed = await findStep('--constraint-add');
  expect(allowed.ask).toBeNull();
  await expectStepsToRun([allowed], operator, owner);
});
