// What approvals let teams and pipelines do, and who may give them, on SIMULATED engines.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { type StackSystem, service, startStackSystem } from '../../../../support/stack-system.ts';

type Fields = Record<string, any>;

let lab: StackSystem;
const keys = { team: '', operator: '', privileged: '', proxy: '', former: '', teamLead: '' };

const socket = '/var/run/docker.sock';
const path = (name: string, readOnly = false) => ({ kind: 'HOST_PATH', name, readOnly });
const succeeded = { state: 'SUCCEEDED', failure: null };
const forbidden = { state: 'REFUSED', failure: { code: 'FORBIDDEN' } };

const perform = (key: string | undefined, mutation: string, input: Fields) =>
  lab.perform(mutation, { cluster: lab.cluster, ...input }, key);
const approve = (stack: string, resources: Fields[], key?: string) =>
  perform(key, 'approveStack', { stack, resources });
const revoke = async (stack: string, name: string, key?: string) => {
  const { stackApprovals } = await lab.system.graphql(`{ stackApprovals(stack: "${stack}") { id name } }`);
  const ids = stackApprovals.filter((item: Fields) => item.name === name).map(({ id }: Fields) => id);
  return perform(key, 'revokeStackApprovals', { stack, ids });
};

beforeAll(async () => {
  lab = await startStackSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged,services:engine' }),
  });
  const operator = (stacks: string[] | null, ...permissions: string[]) => ({
    grants: [{ role: 'OPERATOR', stacks, permissions }],
  });
  const inputs: Record<keyof typeof keys, Fields> = {
    team: operator(['shop', 'shop-*']),
    operator: operator(null),
    privileged: operator(null, 'service:privileged'),
    proxy: operator(['proxy']),
    former: { role: 'OPERATOR', stacks: ['blog'] },
    teamLead: operator(['shop'], 'service:privileged'),
  };
  for (const name of Object.keys(keys) as (keyof typeof keys)[])
    keys[name] = (await lab.perform('createApiKey', { name, ...inputs[name] })).payload.key;
  await perform(undefined, 'createNetwork', { name: 'public' });
  await perform(undefined, 'createSecret', { name: 'certificate', value: 'x' });
  await perform(undefined, 'createConfig', { name: 'settings', value: 'x' });
});
afterAll(() => lab?.system.stop());

describe('a stack with approvals', () => {
  const volumes = ['/srv/shop:/data', '/srv/assets:/assets:ro', 'media:/media'];
  const top = {
    networks: { public: { external: true } },
    secrets: { certificate: { external: true } },
    configs: { settings: { external: true }, own: { file: 'own.txt' } },
    volumes: { media: { external: true }, other: { external: true } },
  };
  const attachments = [{ path: 'own.txt', content: 'x' }];
  const fields = { volumes, networks: ['public'], secrets: ['certificate'], configs: ['settings', 'own'] };
  const deploy = (release: string, more: Fields = {}, key = keys.team, stack = 'shop') =>
    lab.tryDeploy(
      stack,
      { web: service(release, { ...fields, cap_add: ['NET_ADMIN'], ...more }) },
      { top, attachments },
      key,
    );
  const update = (key: string, input: Fields) =>
    perform(key, 'updateService', { service: 'shop_web', ...input });

  it('is deployed from nothing after one approval, and again after its removal', async () => {
    expect((await deploy('1')).failure).toMatchObject({
      code: 'FORBIDDEN',
      hint: expect.stringContaining('skep stack approve shop -c stack.yml'),
    });
    const resources = [
      path('/srv/shop'),
      path('/srv/assets', true),
      { kind: 'CAPABILITY', name: 'net_admin' },
      { kind: 'NETWORK', name: 'public' },
      { kind: 'SECRET', name: 'certificate' },
      { kind: 'CONFIG', name: 'settings' },
      { kind: 'VOLUME', name: 'media' },
    ];
    expect(await approve('shop', resources)).toMatchObject(succeeded);
    expect(await deploy('1')).toMatchObject(succeeded);
    expect(await perform(keys.team, 'removeStack', { stack: 'shop' })).toMatchObject(succeeded);
    expect(await deploy('2')).toMatchObject(succeeded);
    expect(await lab.listReleases('shop_web')).toEqual(['2']);
  });

  it.each<[string, Fields]>([
    ['another path', { volumes: ['/srv/other:/data'] }],
    ['a path with the same beginning', { volumes: ['/srv/shop2:/data'] }],
    ['a sub-path', { volumes: ['/srv/shop/uploads:/data'] }],
    ['the parent', { volumes: ['/srv:/data:ro'] }],
    ['a path through a sub-path', { volumes: ['/srv/shop/link/..:/data'] }],
    ['a template', { volumes: ['/srv/shop{{.Task.Slot}}:/data'] }],
    ['a writable mount of a read-only path', { volumes: ['/srv/assets:/assets'] }],
    ['shared propagation', { volumes: ['/srv/shop:/data:rshared'] }],
    ['the engine’s socket', { volumes: [...volumes, `${socket}:${socket}:ro`] }],
    ['another capability', { cap_add: ['NET_ADMIN', 'SYS_NICE'] }],
  ])('refuses %s', async (_, more) => {
    expect(await deploy('3', more)).toMatchObject(forbidden);
  });

  it('refuses another volume, and the same file as another stack', async () => {
    expect((await deploy('3', { volumes: ['other:/other'] })).failure?.message).toMatch(
      /volume other.*skep stack approve shop/,
    );
    expect(await deploy('3', {}, keys.team, 'shop-next')).toMatchObject(forbidden);
  });

  it('lets its team update, roll back, undo and rotate', async () => {
    expect(await update(keys.team, { image: 'bb:2' })).toMatchObject(succeeded);
    expect(await perform(keys.team, 'rollbackService', { service: 'shop_web' })).toMatchObject(succeeded);
    const { id } = await deploy('3');
    expect(await lab.perform('undoOperation', { id }, keys.team)).toMatchObject(succeeded);
    expect(await lab.listReleases('shop_web')).toEqual(['2']);
    expect(await perform(keys.team, 'rotateConfig', { config: 'shop_own', value: 'y' })).toMatchObject(
      succeeded,
    );
  });

  it('gives nothing to a service that is created, relabelled or extended outside a deployment', async () => {
    const labels = [{ key: 'com.docker.stack.namespace', value: 'shop' }];
    const mounts = [{ type: 'BIND', source: '/srv/shop', target: '/data' }];
    const create = (key: string | undefined, name: string, input: Fields) =>
      perform(key, 'createService', { name, image: 'bb:1', replicas: 0, ...input });
    expect(await create(keys.operator, 'shop_extra', { labels, mounts })).toMatchObject(forbidden);
    expect(await create(keys.operator, 'shop_extra', { labels })).toMatchObject(succeeded);
    expect(await update(keys.operator, { service: 'shop_extra', mounts })).toMatchObject(forbidden);

    expect(await create(undefined, 'backup', { mounts })).toMatchObject(succeeded);
    expect(await update(keys.operator, { service: 'backup', labels, image: 'bb:2' })).toMatchObject(
      forbidden,
    );
    expect(await update(keys.operator, { service: 'backup', labels })).toMatchObject(succeeded);
    expect(await update(keys.operator, { service: 'backup', image: 'bb:2' })).toMatchObject(forbidden);

    expect(await update(keys.operator, { labels: [], image: 'bb:2' })).toMatchObject(forbidden);
    const spec = { TaskTemplate: { Networks: [{ Target: 'unlisted' }] } };
    expect(await update(keys.operator, { spec })).toMatchObject(forbidden);
    for (const name of ['shop_extra', 'backup']) await perform(undefined, 'removeService', { service: name });
  });

  it('checks the current approvals in updates, rollbacks and undo', async () => {
    expect(await deploy('4')).toMatchObject(succeeded);
    const { id } = await deploy('5');
    expect(await revoke('shop', '/srv/shop')).toMatchObject(succeeded);
    expect((await update(keys.team, { image: 'bb:2' })).failure).toMatchObject({
      message: 'shop_web with a bind mount of /srv/shop: requires the permission service:privileged',
      hint: expect.stringMatching(/skep stack approve shop$/m),
    });
    expect(await perform(keys.team, 'rollbackService', { service: 'shop_web' })).toMatchObject(forbidden);
    expect((await perform(keys.team, 'rollbackStack', { stack: 'shop' })).failure?.hint).toMatch(
      /skep stack approve shop --from-version \d+$/m,
    );
    expect((await lab.perform('undoOperation', { id }, keys.team)).failure).toMatchObject({
      code: 'FORBIDDEN',
    });
    expect(await lab.listReleases('shop_web')).toEqual(['5']);
  });

  it('keeps a shared network after its approval is revoked, but does not get it back', async () => {
    await revoke('shop', 'public');
    expect(await deploy('6', { volumes: [] })).toMatchObject(succeeded);
    await lab.deploy('shop', { web: service('7') }, {}, keys.team);
    const refusals = [
      await deploy('8', { volumes: [] }),
      await perform(keys.team, 'rollbackStack', { stack: 'shop' }),
    ];
    for (const { failure } of refusals)
      expect(failure?.message).toMatch(
        /network public is missing, or not allowed for this key; .*skep stack approve shop/,
      );
  });
});

describe('a volume that binds a host folder', () => {
  const bind = (device: string, o = 'bind') => ({ driver_opts: { type: 'none', o, device } });
  const deploy = (data: Fields, stack = 'shop-notes') =>
    lab.tryDeploy(
      stack,
      { web: service('1', { volumes: ['data:/data:ro'] }) },
      { top: { volumes: { data } } },
      keys.team,
    );
  const update = (image: string) => perform(keys.team, 'updateService', { service: 'shop-notes_web', image });

  it('needs the approval of exactly that folder', async () => {
    expect((await deploy(bind('/srv/notes/'))).failure?.hint).toContain('skep stack approve shop-notes -c');
    await approve('shop-notes', [path('/srv/notes', true)]);
    expect(await deploy(bind('/srv/notes/'))).toMatchObject(forbidden);
    await approve('shop-notes', [path('/srv/notes')]);
    expect(await deploy(bind('/srv/notes/'))).toMatchObject(succeeded);
    expect(await update('bb:2')).toMatchObject(succeeded);
    const inner = await deploy(bind('/srv/notes/inner'));
    expect(inner).toMatchObject(forbidden);
    expect(inner.failure?.hint).toContain('--root /srv/notes/inner --for');
    expect((await deploy(bind('/srv/notes/../notes'))).failure?.message).toContain(
      'write its device without ..',
    );
    expect((await deploy(bind('/etc'))).failure?.hint).toContain('--root /etc --for');
    const { stackRequirements } = await lab.system.as(keys.team)(
      `query($cluster: ID!) { stackRequirements(input: { cluster: $cluster, stack: "shop-notes" }) { description isApproved } }`,
      { cluster: lab.cluster },
    );
    expect(stackRequirements).toEqual([
      { description: 'host path /srv/notes/ (writable)', isApproved: true },
    ]);
  });

  it('is not reached through other options once it exists, also after a revocation', async () => {
    // Simulated tasks create no volumes.
    lab.system.machines.world?.engines()[0]?.disk.volumes.set('shop-notes_data', {
      bytes: 0,
      options: bind('/srv/notes/').driver_opts,
      labels: { 'com.docker.stack.namespace': 'shop-notes' },
    });
    expect((await deploy(bind('/srv/notes', 'bind,ro'))).failure?.message).toMatch(
      /exists on .* with other options/,
    );
    expect((await deploy(bind('/srv/unapproved'))).failure).toMatchObject({ code: 'NAME_TAKEN', hint: null });
    await revoke('shop-notes', '/srv/notes');
    expect(await update('bb:1')).toMatchObject(forbidden);
    expect(await perform(keys.team, 'removeStack', { stack: 'shop-notes' })).toMatchObject(succeeded);
    for (const data of [{}, { external: true, name: 'shop-notes_data' }])
      expect((await deploy(data)).failure?.message).toContain(
        'the volume shop-notes_data binds a host folder on',
      );
    expect(await deploy({ name: 'shop-notes_empty' })).toMatchObject(succeeded);
  });

  it('is not reached by a rollback to a version with a plain volume of its name', async () => {
    for (const name of ['shop-notes_plain', 'shop-notes_next'])
      expect(await deploy({ name })).toMatchObject(succeeded);
    lab.system.machines.world?.engines()[0]?.disk.volumes.set('shop-notes_plain', {
      bytes: 0,
      options: bind('/srv/notes/').driver_opts,
      labels: { 'com.docker.stack.namespace': 'shop-notes' },
    });
    expect((await perform(keys.team, 'rollbackStack', { stack: 'shop-notes' })).failure?.message).toContain(
      'the volume shop-notes_plain binds a host folder on',
    );
  });
});

it('lets a key from --for-stack return to the objects of its removed stack', async () => {
  const services = { web: service('1', { networks: ['public'], volumes: ['media:/media'] }) };
  const top = { networks: { public: { external: true } }, volumes: { media: { external: true } } };
  expect(await lab.tryDeploy('blog', services, { top }, keys.former)).toMatchObject({ state: 'REFUSED' });
  await lab.deploy('blog', services, { top });
  expect(await perform(keys.former, 'removeStack', { stack: 'blog' })).toMatchObject(succeeded);
  await lab.deploy('blog', services, { top }, keys.former);
});

it('keeps that right in an update only for the stacks that had it, or through an operator of the cluster', async () => {
  const services = { web: service('1', { networks: ['public'] }) };
  const top = { networks: { public: { external: true } } };
  const operatorOf = (...stacks: string[]) => ({ role: 'OPERATOR', stacks });
  for (const stack of ['wiki', 'wiki2']) {
    await lab.deploy(stack, services, { top });
    await perform(undefined, 'removeStack', { stack });
  }
  const createKey = async (input: Fields) => (await lab.perform('createApiKey', input)).payload;
  const { key } = await createKey({ name: 'wiki', ...operatorOf('wiki') });
  const lead = await createKey({
    name: 'wikiLead',
    grants: [{ role: 'VIEWER', permissions: ['key:admin'] }, operatorOf('wiki', 'wiki2')],
  });
  const { viewer } = await lab.system.as(key)('{ viewer { id } }');
  const update = { id: viewer.id, grants: [operatorOf('wiki'), operatorOf('wiki2')] };
  const plan = (stack: string) => lab.tryDeploy(stack, services, { top }, key);
  expect(await lab.perform('updateApiKey', update, lead.key)).toMatchObject(succeeded);
  expect(await plan('wiki2')).toMatchObject({ state: 'REFUSED' });
  expect(await plan('wiki')).toMatchObject(succeeded);
  expect(await lab.perform('updateApiKey', update)).toMatchObject(succeeded);
  expect(await plan('wiki2')).toMatchObject(succeeded);
});

it('approves the host network', async () => {
  const top = { networks: { host: { external: true } } };
  const deploy = () =>
    lab.tryDeploy('shop-net', { web: service('1', { networks: ['host'] }) }, { top }, keys.team);
  expect(await deploy()).toMatchObject(forbidden);
  await approve('shop-net', [{ kind: 'HOST_NETWORK', name: 'host' }]);
  expect(await deploy()).toMatchObject(succeeded);
  const update = { service: 'shop-net_web', image: 'bb:2' };
  expect(await perform(keys.team, 'updateService', update)).toMatchObject(succeeded);
});

it('gives the engine’s socket only to the key that its approval names', async () => {
  const services = { web: service('1', { volumes: [`${socket}:${socket}:ro`] }) };
  expect((await lab.tryDeploy('proxy', services, {}, keys.proxy)).failure?.hint).toContain(
    ` --root ${socket} --for KEY_OR_USER`,
  );
  expect((await approve('proxy', [path(socket, true)])).failure?.code).toBe('INVALID_ARGUMENT');
  expect(await approve('proxy', [{ ...path(socket, true), grantees: ['proxy'] }])).toMatchObject(succeeded);
  for (const key of [keys.operator, keys.privileged])
    expect(await lab.tryDeploy('proxy', services, {}, key)).toMatchObject(forbidden);
  await lab.deploy('proxy', services, {}, keys.proxy);
  const update = { service: 'proxy_web', image: 'bb:2' };
  for (const key of [keys.operator, keys.privileged])
    expect(await perform(key, 'updateService', update)).toMatchObject(forbidden);
  expect(await perform(keys.proxy, 'updateService', update)).toMatchObject(succeeded);
});

it.each<[keyof typeof keys, string, Fields]>([
  ['team', 'shop', path('/srv/new')],
  ['team', 'shop', { kind: 'NETWORK', name: 'public' }],
  ['operator', 'shop', path('/srv/new')],
  ['operator', 'shop', { kind: 'CAPABILITY', name: 'SYS_NICE' }],
  ['teamLead', 'shop', { kind: 'SECRET', name: 'certificate' }],
  ['teamLead', 'proxy', path('/srv/new')],
  ['privileged', 'shop', path(socket)],
  ['privileged', 'shop', { ...path('/etc'), grantees: ['team'] }],
  ['privileged', 'shop', { kind: 'CAPABILITY', name: 'SYS_ADMIN', grantees: ['team'] }],
  ['proxy', 'proxy', { ...path(socket, true), grantees: ['operator'] }],
])('does not let the key %s approve for %s: %j', async (name, stack, resource) => {
  const { state, failure } = await approve(stack, [resource], keys[name]);
  expect([state, failure?.code]).toEqual([
    'REFUSED',
    stack === 'proxy' && name === 'teamLead' ? 'NOT_FOUND' : 'FORBIDDEN',
  ]);
});

it('lets a caller approve and revoke what they have themselves', async () => {
  expect(await approve('shop', [path('/srv/new')], keys.teamLead)).toMatchObject(succeeded);
  expect(await approve('shop', [path('/srv/new/inner')], keys.teamLead)).toMatchObject(forbidden);
  expect(await approve('shop', [{ kind: 'NETWORK', name: 'public' }], keys.operator)).toMatchObject(
    succeeded,
  );
  expect(await revoke('shop', '/srv/new', keys.team)).toMatchObject(forbidden);
  expect(await revoke('shop', '/srv/new', keys.teamLead)).toMatchObject(succeeded);
});

it('approves no template or missing object, and revokes no unknown approval', async () => {
  await expect(approve('shop', [path('/srv/{{.Task.Slot}}')])).rejects.toThrow('template');
  expect((await approve('shop', [{ kind: 'NETWORK', name: 'nosuch' }])).failure?.code).toBe('NOT_FOUND');
  const { failure } = await perform(undefined, 'revokeStackApprovals', { stack: 'shop', ids: ['nosuch'] });
  expect(failure?.code).toBe('NOT_FOUND');
});

it('keeps a revoked folder from its team while the agent of the node with the volume is away', async () => {
  const pair = await startStackSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 2,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
  });
  onTestFinished(pair.system.stop);
  const { cluster, system } = pair;
  const worker = at(system.members, 1);
  const grants = [{ role: 'OPERATOR', stacks: ['notes'] }];
  const { key } = (await pair.perform('createApiKey', { name: 'team', grants })).payload;
  const services = { web: service('1', { volumes: ['data:/data'] }) };
  const deploy = (data: Fields) => pair.tryDeploy('notes', services, { top: { volumes: { data } } }, key);
  const options = { type: 'none', o: 'bind', device: '/srv/notes' };
  await pair.perform('approveStack', { cluster, stack: 'notes', resources: [path('/srv/notes')] });
  expect(await deploy({ driver_opts: options })).toMatchObject(succeeded);
  // Simulated tasks create no volumes.
  const volumes = system.machines.world?.engines()[1]?.disk.volumes;
  volumes?.set('notes_data', { bytes: 0, options, labels: { 'com.docker.stack.namespace': 'notes' } });
  const { stackApprovals } = await system.graphql('{ stackApprovals(stack: "notes") { id } }');
  await pair.perform('revokeStackApprovals', { cluster, stack: 'notes', ids: [stackApprovals[0].id] });
  expect(await pair.perform('removeStack', { cluster, stack: 'notes' }, key)).toMatchObject(succeeded);

  await worker.agent.stop();
  await system.server.stop();
  await system.server.start();
  expect((await deploy({})).failure).toMatchObject({
    code: 'NAME_TAKEN',
    message: expect.stringContaining(`cannot read whether it still exists on ${worker.host.hostname};`),
  });
  expect(await deploy({ name: 'notes_empty' })).toMatchObject(succeeded);

  volumes?.delete('notes_data');
  await worker.agent.start();
  await waitForAgents(system.graphql);
  expect(await deploy({})).toMatchObject(succeeded);
});

it('leaves the last word to the hosts', async () => {
  const narrow = await startStackSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
  try {
    const { payload } = await narrow.perform('createApiKey', { name: 'team', role: 'OPERATOR' });
    await narrow.perform('approveStack', {
      cluster: narrow.cluster,
      stack: 'shop',
      resources: [path('/srv/shop')],
    });
    const services = { web: service('1', { volumes: ['/srv/shop:/data'] }) };
    expect((await narrow.tryDeploy('shop', services, {}, payload.key)).failure).toMatchObject({
      code: 'NOT_ALLOWED',
      message: expect.stringMatching(/\/srv\/shop: .*does not allow services:privileged/),
    });
  } finally {
    await narrow.system.stop();
  }
});
