// Volumes and the contents of configs, through the API and `skep`. Simulated containers mount nothing, so
// test/web/full-disk.long.real.test.ts covers what needs real containers.
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type CliRunner, createAdminCli, skepFile } from '../../../../support/skep.ts';
import { type StackSystem, service, startStackSystem } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

let swarm: StackSystem;
let skep: CliRunner;
const hostname = (index: number): string => at(swarm.system.members, index).host.hostname;
const createKey = async (name: string, options: object): Promise<string> =>
  (await swarm.perform('createApiKey', { name, role: 'OPERATOR', ...options })).payload.key;
const listVolumes = async (key = swarm.system.server.adminKey, args = 'withSizes: true') =>
  (
    await swarm.system.as(key)(
      `{ volumes(cluster: "${swarm.cluster}", ${args}) { items { name hostname bytes services { name movedTo } } gaps { hostname isListed failure { code hint } } } }`,
    )
  ).volumes;

beforeAll(async () => {
  const allow = ['default,services', 'default', 'reads,membership,ReadDisk', 'reads,membership'];
  swarm = await startStackSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 4,
    agentEnv: ({ index }) => ({ SKEP_AGENT_ALLOW: at(allow, index - 1) }),
  });
  skep = createAdminCli(swarm.system);
  for (const stack of ['shop', 'bank']) {
    const deploy = { placement: { constraints: [`node.hostname==${hostname(1)}`] } };
    const db = service('1', { volumes: ['data:/data'], configs: ['site'], deploy });
    await swarm.deploy(
      stack,
      { db },
      {
        top: { volumes: { data: {} }, configs: { site: { file: 'site.conf', template_driver: 'golang' } } },
        attachments: [{ path: 'site.conf', content: `site of ${stack}` }],
      },
    );
  }
  const engines = swarm.system.machines.world?.engines() ?? [];
  at(engines, 1)
    .disk.volumes.set('shop_data', { bytes: 2 ** 20 })
    .set('bank_data', { bytes: 2 ** 21 });
  at(engines, 2).disk.volumes.set('old', { bytes: 1_024 });
});
afterAll(() => swarm?.system.stop());

describe('the content of a config', () => {
  const read = (key: string, config: string) =>
    swarm.system.as(key)(`{ configContent(cluster: "${swarm.cluster}", config: "${config}") { text } }`);
  const inspectMounted = async (name: string) => {
    const [{ ConfigID }] = (await swarm.inspect(name)).Spec.TaskTemplate.ContainerSpec.Configs;
    return (await swarm.engine.get(`/configs/${ConfigID}`)).Spec;
  };

  it('needs config:reveal, stays within a key’s stacks, and each reading is audited', async () => {
    await expect(read(await createKey('operator', {}), 'shop_site')).rejects.toThrow(/FORBIDDEN/);
    const key = await createKey('reader', { permissions: ['config:reveal'], stacks: ['shop'] });
    await expect(read(key, 'bank_site')).rejects.toThrow(/no config bank_site/);
    expect(await read(key, 'shop_site')).toEqual({ configContent: { text: 'site of shop' } });
    expect(await skep('config cat shop_site', { env: { SKEP_KEY: key } })).toEqual({
      code: 0,
      out: 'site of shop',
      err: '',
    });
    const { auditLog } = await swarm.system.graphql(
      '{ auditLog(filter: { action: "readConfig" }) { edges { node { actor { name } targets { name } } } } }',
    );
    const record = { node: { actor: { name: 'reader' }, targets: [{ name: 'shop_site' }] } };
    expect(auditLog.edges).toEqual([record, record]);
  });

  it('is edited from its current content, and stays a template', async () => {
    const env = { EDITOR: 'sed -i s/site/page/' };
    expect(await skep('config edit shop_site', { env })).toMatchObject({ code: 0, out: 'shop_site-v2\n' });
    expect(await inspectMounted('shop_db')).toMatchObject({
      Data: btoa('page of shop'),
      Templating: { Name: 'golang' },
    });
  });

  it('is not edited under its old name after a rotation', async () => {
    const env = { EDITOR: 'sed -i s/shop/store/' };
    expect(await skep('config edit shop_site', { env })).toMatchObject({
      code: 2,
      err: expect.stringContaining('skep config edit shop_site-v2'),
    });
    expect(await inspectMounted('shop_db')).toMatchObject({ Data: btoa('page of shop') });
  });

  it('is not overwritten if it was rotated during the edit, and the edits are kept', async () => {
    const rotate = `echo other | ${process.execPath} ${skepFile} config rotate bank_site >/dev/null`;
    const { code, err } = await skep('config edit bank_site', { env: { EDITOR: `${rotate}; echo mine >` } });
    expect({ code, err }).toEqual({
      code: 3,
      err: expect.stringContaining('bank_db does not use bank_site'),
    });
    expect(readFileSync(/Your edits are in (\S+)\. /.exec(err)?.[1] ?? '', 'utf8')).toBe('mine\n');
    expect(await inspectMounted('bank_db')).toMatchObject({ Data: btoa('other\n') });
  });

  it('is not edited twice at once if no service uses it, and an edit of the older version warns', async () => {
    await swarm.perform('createConfig', { cluster: swarm.cluster, name: 'spare', value: 'first' });
    const rotate = `echo other | ${process.execPath} ${skepFile} config rotate spare >/dev/null`;
    expect(await skep('config edit spare', { env: { EDITOR: `${rotate}; echo mine >` } })).toMatchObject({
      code: 2,
      err: expect.stringContaining('rotated to spare-v2 during your edit'),
    });
    expect(await skep('config edit spare', { env: { EDITOR: 'echo mine >' } })).toMatchObject({
      code: 0,
      out: 'spare-v3\n',
      err: expect.stringContaining('lacks the changes of spare-v2'),
    });
  });
});

describe('volumes', () => {
  it('are listed with node, size and services, also by agents without ReadVolumes', async () => {
    expect(await listVolumes()).toEqual({
      items: [
        {
          name: 'bank_data',
          hostname: hostname(1),
          bytes: 2 ** 21,
          services: [{ name: 'bank_db', movedTo: null }],
        },
        { name: 'old', hostname: hostname(2), bytes: 1_024, services: [] },
        {
          name: 'shop_data',
          hostname: hostname(1),
          bytes: 2 ** 20,
          services: [{ name: 'shop_db', movedTo: null }],
        },
      ],
      gaps: [
        {
          hostname: hostname(3),
          isListed: false,
          failure: { code: 'NOT_ALLOWED', hint: expect.stringContaining('SKEP_AGENT_ALLOW') },
        },
      ],
    });
    await expect(listVolumes(undefined, 'node: "nosuch"')).rejects.toThrow(/has no node nosuch/);
  });

  it('are not left out silently by a filter that their agent cannot serve', async () => {
    expect(await skep(`volume ls --node ${hostname(2)} -f driver=local`)).toMatchObject({
      code: 1,
      err: expect.stringContaining(`The agent of ${hostname(2)} reports no drivers`),
    });
  });

  it('are limited to a key’s stacks', async () => {
    expect(await listVolumes(await createKey('pipeline', { stacks: ['shop'] }))).toMatchObject({
      items: [{ name: 'shop_data' }],
      gaps: [{ failure: { hint: null } }],
    });
  });

  it('name the service that left its data behind', async () => {
    const constraints = [`node.hostname==${hostname(0)}`];
    await swarm.perform('updateService', { cluster: swarm.cluster, service: 'shop_db', constraints });
    await until(async () => (await listVolumes()).items[2].services[0].movedTo, 'the move is known');
    const { code, out } = await skep(`volume ls --node ${hostname(1).toUpperCase()} -f service=shop_db`);
    expect({ code, rows: out.trim().split('\n').slice(1) }).toEqual({
      code: 0,
      rows: [
        expect.stringMatching(
          `^shop_data +${hostname(1)} +local +1 MiB +shop_db .runs on ${hostname(0)} without it.$`,
        ),
      ],
    });
  });

  it('name a node that does not respond, whose data and outage are still listed', async () => {
    const { host, agent } = at(swarm.system.members, 1);
    await agent.stop();
    await host.powerOff();
    const { code, err } = await skep('volume ls');
    expect({ code, err }).toEqual({
      code: 1,
      err: expect.stringContaining(`The volumes on ${hostname(1)} could not be read`),
    });
    const listOutages = async (args: string) =>
      (await swarm.system.graphql(`{ outageEvents(${args}) { edges { node { hostname isDown } } } }`))
        .outageEvents.edges;
    await until(async () => (await listOutages('first: 5')).length === 1, 'the node is down');
    const teamKey = await createKey('team', { stacks: ['shop'] });
    const { stacks } = await swarm.system.as(teamKey)(
      `{ stacks(cluster: "${swarm.cluster}") { latestVersion { images { service } } services { data { source hostname movedTo } } } }`,
    );
    expect(stacks).toMatchObject([{ latestVersion: { images: [{ service: 'shop_db' }] } }]);
    expect(stacks[0].services[0].data).toContainEqual({
      source: 'shop_data',
      hostname: hostname(1),
      movedTo: hostname(0),
    });
    expect(JSON.stringify(stacks)).not.toContain('bank');
    await host.start();
    await until(async () => (await listOutages('first: 5')).length === 2, 'the node is back');
    expect(await listOutages(`cluster: "${swarm.cluster}"`)).toEqual([
      { node: { hostname: hostname(1), isDown: false } },
      { node: { hostname: hostname(1), isDown: true } },
    ]);
    expect(await listOutages('to: "2020-01-01T00:00:00Z"')).toEqual([]);
  });
});
