// Names and ports that the stacks of two teams share, on SIMULATED engines.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type StackSystem, service, startStackSystem } from '../../../../support/stack-system.ts';

let lab: StackSystem;
let key: string;

const top = { networks: { edge: { external: true } } };
const onEdge = (fields: object = {}, aliases: string[] = []) =>
  service('1', { networks: { edge: { aliases } }, ...fields });
const check = (services: object, as: string | undefined) =>
  lab.tryDeploy('shop', services, { top, dryRun: true }, as);
const listMessages = ({ warnings }: Record<string, any>): string[] =>
  warnings.map(({ message }: any) => message);

beforeAll(async () => {
  lab = await startStackSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
  await lab.perform('createNetwork', { cluster: lab.cluster, name: 'edge' });
  key = (await lab.perform('createApiKey', { name: 'shop', role: 'OPERATOR', stacks: ['shop'] })).payload.key;
  await lab.deploy('zebra', { api: onEdge({}, ['Gateway']) }, { top });
  await lab.deploy('shop', { web: onEdge() }, { top });
});
afterAll(() => lab?.system.stop());

it.each([
  ['an alias', { web: onEdge({}, ['zebra_api']) }],
  ['an alias in upper case', { web: onEdge({}, ['ZEBRA_later']) }],
  ['the name of its tasks', { web: onEdge({}, ['tasks.zebra_api']) }],
  ['the key of a service', { zebra_api: onEdge() }],
  ['a hostname', { web: onEdge({ hostname: 'zebra_api' }) }],
  ['a hostname from a label', { web: onEdge({ hostname: '{{index .Service.Labels "name"}}' }) }],
])(
  'refuses the prefix of another stack as %s, only for a caller who is limited to stacks',
  async (_, services) => {
    expect((await check(services, key)).failure).toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringMatching(/^stack.yml:1: shop_\w+ cannot have the name .* on the network edge/),
    });
    expect((await check(services, undefined)).failure).toBeNull();
  },
);

it.each([
  { hostname: 'zebra_api' },
  { spec: { TaskTemplate: { ContainerSpec: { Hostname: 'zebra_api' } } } },
])('refuses the prefix of another stack in the update %j', async (change) => {
  const { failure } = await lab.perform(
    'updateService',
    { cluster: lab.cluster, service: 'shop_web', ...change },
    key,
  );
  expect(failure?.message).toContain('cannot use the hostname zebra_api');
});

it('accepts other names, and any name on a network that only the stack uses', async () => {
  const services = {
    web: onEdge({ hostname: '{{.Node.Hostname}}' }, ['shop_www', 'zebra']),
    stub: service('1', { networks: { default: { aliases: ['zebra_api'] } } }),
  };
  expect(await check(services, key)).toMatchObject({ failure: null, warnings: [] });
});

it.each([
  ['2377:80', true],
  ['7946:80', true],
  ['7946:80/udp', true],
  ['4789:80/udp', true],
  [{ target: 80, published: 2377, mode: 'host' }, true],
  ['4789:80', false],
  ['8080:2377', false],
])('refuses the port %j for a caller who is limited to stacks: %s', async (port, isRefused) => {
  const services = { web: onEdge({ ports: [port] }) };
  expect((await check(services, key)).failure?.message ?? '').toMatch(
    isRefused ? /the swarm itself uses port/ : /^$/,
  );
  expect((await check(services, undefined)).failure).toBeNull();
});

it('warns everyone about a shared name, and names the other service only to those who see it', async () => {
  const services = { api: onEdge(), web: onEdge({}, ['gateway']) };
  const getExpected = (other: string) => [
    `stack.yml:1: services.api.networks: shop_api shares the name api on the network edge with ${other}, so requests to api can reach either; call it shop_api instead`,
    expect.stringContaining(`shop_web shares the name gateway on the network edge with ${other},`),
  ];
  expect(listMessages(await check(services, undefined))).toEqual(getExpected('zebra_api'));
  const limited = await check(services, key);
  expect(limited.failure).toBeNull();
  expect(listMessages(limited)).toEqual(getExpected('another service'));
});

it('lets a team keep an alias and a port that an admin gave its service', async () => {
  const fields = { ports: ['7946:80'] };
  await lab.deploy('shop', { web: onEdge(fields, ['zebra_old']) }, { top });
  await lab.deploy('shop', { web: onEdge({ ...fields, user: 'other' }, ['zebra_old']) }, { top }, key);
});
