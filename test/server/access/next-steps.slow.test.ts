// The next steps of warnings and refusals, on simulated engines that run the services of the reference swarm. Each
// caller can run each step that it gets, or is told whom to ask.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { exitCodes } from '../../../cli/exit-codes.ts';
import { guardNames } from '../../../server/operations/operation.ts';
import { at } from '../../support/at.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { gracefulCommand, writingCommand } from '../../support/services.ts';
import { type CliRunner, createCliRunner } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';

type Step = {
  text: string;
  command: string | null;
  mutation: { name: string; input: Record<string, unknown> } | null;
  ask: string | null;
};
type Subject = { kind: string; name: string; detail: string | null; nextStep: Step | null };
type Finding = { code: string; title: string; subjects: Subject[]; nextSteps: Step[] };
type Preview = { guards: Finding[]; warnings: Finding[]; failure: Finding | null };
type Caller = { perform: Perform; query: ReturnType<System['as']>; skep: CliRunner };
type Request = readonly [mutation: string, input: object];

let system: System;
let cluster: string;
let callers: Record<'owner' | 'operator' | 'team', Caller>;
let dbNode: string;

const hostname = (index: number): string => at(system.members, index).host.hostname;
const toCaller = (key: string): Caller => ({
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

const stepFields = 'text command mutation { name input } ask';
const findingFields = `message title subjects { kind name detail nextStep { ${stepFields} } } nextSteps { ${stepFields} }`;
const previewFields = `guards { code: guard ${findingFields} } warnings { code ${findingFields} } failure { code hint ${findingFields} }`;

const send = async ({ query }: Caller, [mutation, input]: Request, selection = ''): Promise<any> => {
  const type = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
  const document = `mutation($input: ${type}!) { ${mutation}(input: $input) { ${selection} ${previewFields} } }`;
  return (await query(document, { input: { cluster, ...input } }))[mutation];
};
const preview = (caller: Caller, [mutation, input]: Request): Promise<Preview> =>
  send(caller, [mutation, { ...input, dryRun: true }]);

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '29.0', speed: 10 }, hosts: 3 });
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
  ...[false, true].flatMap((graceful): Request[] => [
    ['drainNodes', { nodes: [dbNode], graceful }],
    ['drainNodes', { nodes: [hostname(0)], graceful }],
    ['rollMaintenance', { nodes: [dbNode, hostname(0)], graceful }],
    ['decommissionNodes', { nodes: [dbNode], graceful }],
  ]),
  ['setNodeAvailability', { nodes: [0, 1, 2].map(hostname), availability: 'DRAIN' }],
  ['promoteNodes', { nodes: [dbNode] }],
  ['updateService', { service: 'shop_db', forceUpdate: true }],
  ['updateService', { service: 'shop_db', forceUpdate: true, updateConfig: { order: 'START_FIRST' } }],
  ['scaleService', { services: [{ service: 'shop_db', replicas: 3 }] }],
  ['deployStack', toShop({ db: toService('node.role==manager', { volumes: ['db_data:/data'] }) })],
];

const collectSteps = async (caller: Caller): Promise<Step[]> => {
  const steps: Step[] = [];
  for (const request of listRequests()) {
    // Without the permission for the mutation, a request ends with an error instead of an operation.
    const result = await preview(caller, request).catch((error: Error) => {
      expect(error.message).toMatch(/FORBIDDEN/);
      return null;
    });
    for (const finding of result ? [...result.guards, ...result.warnings, result.failure ?? []].flat() : [])
      steps.push(...finding.nextSteps, ...finding.subjects.flatMap(({ nextStep }) => nextStep ?? []));
  }
  return [...new Map(steps.map((step) => [JSON.stringify(step), step])).values()];
};

const isGuardCode = (code: string): boolean =>
  code === 'WOULD_LOSE_QUORUM' || guardNames.some((name) => name === code);

/** A safety check may refuse a step, because the caller can override that. */
const expectToRun = async ({ skep, perform }: Caller, { command, mutation }: Step): Promise<void> => {
  if (command?.startsWith('skep ')) {
    const isChange = !/^skep \w+ ls\b/.test(command);
    const { code, out, err } = await skep(`${command.slice(5)} --format json${isChange ? ' --dry-run' : ''}`);
    if (code === exitCodes.refused.code) expect(JSON.parse(out).failure.code, command).toSatisfy(isGuardCode);
    else expect(code, `${command}: ${err}`).toBe(0);
  }
  if (!mutation) return;
  const { failure } = await perform(mutation.name, { ...mutation.input, dryRun: true });
  if (failure) expect(failure.code, `${mutation.name}: ${failure.message}`).toSatisfy(isGuardCode);
};

it.each([
  ['owner', /^skep maintenance roll/, []],
  ['operator', /^skep maintenance roll/, ['an admin']],
  ['team', /--constraint-add/, ['an operator of the cluster']],
] as const)(
  'gives the %s only steps that it can run, or says whom to ask',
  async (name, expectedCommand, expectedAsks) => {
    const steps = await collectSteps(callers[name]);
    expect(steps.map(({ command }) => command)).toContainEqual(expect.stringMatching(expectedCommand));
    expect([...new Set(steps.flatMap(({ ask }) => ask ?? []))]).toEqual(expectedAsks);
    for (const step of steps) {
      if (step.ask !== null && step.command !== null) {
        const { code, out, err } = await callers[name].skep(`${step.command.slice(5)} --dry-run`);
        expect(code, `${step.command}: ${out}${err}`).toBe(exitCodes.denied.code);
      }
      await expectToRun(step.ask === null ? callers[name] : callers.owner, step);
    }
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
      { command: 'skep service update --label-add skep.disposable-volumes=true shop_db' },
    ],
  });
  const guard = guards.find(({ code }) => code === 'LOCAL_DATA');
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
