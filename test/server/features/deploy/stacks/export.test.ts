// exportStack, `skep stack export` and `--variables-file`.
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { postGraphQL } from '../../../../../lab/client.ts';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createEngineApi, type EngineApi } from '../../../../support/engine-api.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { gracefulCommand } from '../../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';

const hash = '$2y$10$abc';
const stackFile = `
services:
  web:
    image: bb:1
    entrypoint: ${JSON.stringify(gracefulCommand)}
    environment: {HASH: $HASH}
    secrets: [key]
    configs: [site]
    networks: [back]
    deploy: {labels: {io.portainer.accesscontrol.teams: shop}, update_config: {monitor: 10ms}}
networks: {back: {driver_opts: {com.docker.network.driver.mtu: "1400"}, ipam: {config: [{subnet: 172.29.0.0/24}]}}}
secrets: {key: {file: key.txt}}
configs: {site: {file: site.conf}}
`;

let system: System;
let perform: Perform;
let skep: CliRunner;
let cluster: string;
let engine: EngineApi;
let home: string;

const createKey = async (name: string, options: object): Promise<string> =>
  (await perform('createApiKey', { name, role: 'OPERATOR', ...options })).payload.key;

const query = async (key: string, text: string): Promise<any> =>
  (await postGraphQL(system.server.url, key, text, {})).body;
const exportAs = (key: string, stack: string, withConfigs = false): Promise<any> =>
  query(
    key,
    `{ exportStack(cluster: "${cluster}", stack: "${stack}", withConfigs: ${withConfigs}) { content attachments { path } limitations { name fields } } }`,
  );

const listPlannedActions = async (line: string, input = ''): Promise<string[]> => {
  const { code, out, err } = await skep(`stack deploy ${line} shop --dry-run --format json`, { input });
  expect({ code, err }).toEqual({ code: 0, err: '' });
  return JSON.parse(out).steps.map(({ action, name }: any) => `${action} ${name}`);
};

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '29.0', speed: 10 }, hosts: 1 });
  perform = createPerform(system.server.url, system.server.adminKey);
  cluster = await system.formSwarm();
  engine = createEngineApi(at(system.members, 0).host);
  skep = createAdminCli(system);
  home = String(skep.env.HOME);
  const files = { 'stack.yml': stackFile, 'key.txt': 'secret-value' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text);
  // Windows PowerShell writes UTF-16 with CRLF.
  writeFileSync(join(home, 'live.env'), Buffer.from(`\ufeff# live\r\nHASH='${hash}'\r\n`, 'utf16le'));
  for (const site of ['first-site', 'second-site']) {
    writeFileSync(join(home, 'site.conf'), site);
    const line = 'stack deploy -c stack.yml --variables-file live.env --resolve-image never shop';
    expect(await skep(line)).toMatchObject({ code: 0 });
  }
});
afterAll(() => system?.stop());

it('deploys with the variables of a file, which the environment overrides with a warning', async () => {
  expect((await engine.get('/services/shop_web')).Spec.TaskTemplate.ContainerSpec.Env).toEqual([
    `HASH=${hash}`,
  ]);
  const { out, err } = await skep('stack config -c stack.yml --variables-file live.env', {
    env: { HASH: 'a$b' },
  });
  expect(out).toContain('HASH: a$$b');
  expect(err).toContain('HASH is also set in your environment');
});

it('prints a file that plans no change and needs no other file', async () => {
  const { code, out, err } = await skep('stack export shop');
  expect({ code, err }).toEqual({ code: 0, err: '' });
  for (const text of ['HASH: $$2y$$10$$abc', 'io.portainer', 'mtu: "1400"', 'subnet: 172.29.0.0/24'])
    expect(out).toContain(text);
  expect(await listPlannedActions('-c - --prune --resolve-image changed', out)).toEqual([
    'KEEP shop_back',
    'KEEP shop_web',
  ]);
});

it('writes the contents of configs only with config:reveal, and never over other files', async () => {
  const operator = { SKEP_KEY: await createKey('operator', {}) };
  const refused = await skep('stack export shop --output-dir out', { env: operator });
  expect(refused.code).not.toBe(0);
  expect(refused.err).toContain('config:reveal');
  const env = { SKEP_KEY: await createKey('reader', { permissions: ['config:reveal'] }) };
  expect(await skep('stack export shop --output-dir out', { env })).toMatchObject({ code: 0 });
  expect(readFileSync(join(home, 'out/configs/shop_site-v2'), 'utf8')).toBe('second-site');
  expect(statSync(join(home, 'out/stack.yml')).mode & 0o077).toBe(0);
  expect(await listPlannedActions('-c out/stack.yml --resolve-image changed')).toEqual([
    'KEEP shop_back',
    'KEEP shop_site-v2',
    'KEEP shop_web',
  ]);
  expect((await skep('stack export shop --output-dir out', { env })).err).toContain('already exists');
});

it('is audited, and closed to viewers and to keys for other stacks', async () => {
  const viewer = await exportAs(await createKey('viewer', { role: 'VIEWER' }), 'shop');
  expect(viewer.errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
  const other = await createKey('bank', { stacks: ['bank'] });
  expect(await exportAs(other, 'shop')).toEqual({ data: { exportStack: null } });
  const own = await createKey('pipeline', { stacks: ['shop'] });
  expect((await exportAs(own, 'shop')).data.exportStack.content).toContain('HASH');
  const { data } = await query(
    system.server.adminKey,
    '{ auditLog(first: 100) { edges { node { action actor { name } } } } }',
  );
  expect(data.auditLog.edges).toContainEqual({
    node: { action: 'exportStack', actor: { name: 'pipeline' } },
  });
  expect((await skep('stack export missing')).err).toContain('Nothing found in stack: missing');
});

it('lists what a stack file cannot express', async () => {
  const { host } = at(system.members, 0);
  const { ID, Version, Spec } = await engine.get('/services/shop_web');
  Object.assign(Spec.TaskTemplate.ContainerSpec, { Groups: ['audio'], DNSConfig: { Options: ['ndots:1'] } });
  await callDocker(host, 'POST', `/services/${ID}/update?version=${Version.Index}`, Spec);
  await callDocker(host, 'POST', '/services/create', { ...Spec, Name: 'stray' });
  const { limitations } = (await exportAs(system.server.adminKey, 'shop')).data.exportStack;
  expect(limitations).toEqual([
    { name: 'stray', fields: ['Name'] },
    { name: 'shop_web', fields: ['Groups', 'DNSConfig.Options'] },
  ]);
  expect((await skep('stack export shop')).err).toContain(
    'cannot express Groups, DNSConfig.Options of shop_web',
  );
});
