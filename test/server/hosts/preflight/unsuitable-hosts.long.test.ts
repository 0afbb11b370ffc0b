// What a join, its dry run and a preflight report about hosts that would not work in a swarm, before anything
// is sent. Simulated.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

let system: System;
let perform: Perform;
let skep: CliRunner;
let cluster: string;
const env: Record<string, NodeJS.ProcessEnv> = {};
const member = (index: number): Member => at(system.members, index);
const engine = (index: number) => at(system.machines.world?.engines() ?? [], index);
const join = (index: number, more: Record<string, unknown> = {}) => {
  const { dryRun, ...place } = more;
  return perform('joinHosts', {
    cluster,
    hosts: [{ host: member(index).hostId, ...place }],
    ...(dryRun === undefined ? {} : { dryRun }),
  });
};
const swarmOf = async (index: number): Promise<Record<string, any>> => {
  const { host } = await system.graphql('query($id: ID!) { host(id: $id) { swarm { localState error } } }', {
    id: member(index).hostId,
  });
  return host.swarm ?? {};
};

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 8 },
    hosts: 3,
    agentEnv: ({ hostname }) => {
      const own: NodeJS.ProcessEnv = {};
      env[hostname] = own;
      return own;
    },
  });
  perform = createPerform(system.server.url, system.server.adminKey);
  skep = createAdminCli(system);
  const initialized = await perform('initCluster', { host: member(0).hostId, name: 'test' });
  cluster = initialized.clusterId.id;
});
afterAll(() => system?.stop());

it('an expired certificate is listed, a join advises leaving, and leaving and joining fixes it', async () => {
  expect(await join(1)).toMatchObject({ state: 'SUCCEEDED' });
  engine(1).expireCertificate();
  await until(async () => (await swarmOf(1)).localState === 'ERROR', 'the agent reports it');
  const { hostname } = member(1).host;
  expect((await skep('host ls')).out).toMatch(
    new RegExp(`${hostname} .*Error: Swarm certificates have expired`),
  );
  const refused = await skep(`swarm join --host ${hostname}`);
  expect(refused).toMatchObject({ code: 3 });
  expect(refused.err).toContain('Swarm certificates have expired');
  expect(refused.err).toContain(`skep swarm leave --host ${hostname}`);
  expect(refused.err).not.toContain('another swarm');
  expect(await skep(`swarm leave --host ${hostname}`)).toMatchObject({ code: 0 });
  expect(await skep(`swarm join --host ${hostname}`)).toMatchObject({ code: 0 });
  expect((await createEngineApi(member(1).host).get('/info')).Swarm.LocalNodeState).toBe('active');
});

it('an engine with live-restore joins no swarm: preflight, init and join name the setting', async () => {
  const setting = 'live-restore';
  engine(2).setDaemonSetting(setting);
  await until(async () => (await swarmOf(2)).error?.includes(setting), 'the agent reports it');
  const { payload } = await perform('preflight', { hosts: [{ host: member(2).hostId }] });
  expect(payload.readiness).toMatchObject({ ready: false });
  expect(payload.readiness.findings).toContainEqual(
    expect.objectContaining({
      severity: 'BLOCKS',
      code: 'ENGINE_UNSUPPORTED',
      message: expect.stringContaining(setting),
      remedy: expect.stringContaining('/etc/docker/daemon.json'),
    }),
  );
  for (const refused of [
    await join(2, { dryRun: true }),
    await perform('initCluster', { host: member(2).hostId }),
  ]) {
    expect(refused).toMatchObject({ state: 'REFUSED', failure: { code: 'ENGINE_UNSUPPORTED' } });
    expect(refused.failure.message).toContain(setting);
  }
  engine(2).setDaemonSetting(undefined);
  await until(async () => (await swarmOf(2)).error === null, 'it is taken out');
});

it('an IPv6 address among IPv4 managers is refused by a dry run, and blocks in a preflight', async () => {
  const { host, agent } = member(2);
  await agent.stop();
  Object.assign(env[host.hostname] ?? {}, { SKEP_AGENT_ADDRESSES: `${host.address},fd00::5` });
  await agent.start();
  await until(async () => (await skep(`host ls`)).out.includes(host.hostname), 'it is back');
  const refused = await until(async () => {
    const done = await join(2, { advertiseAddr: 'fd00::5', dryRun: true });
    return done.failure?.code === 'HOST_OFFLINE' ? null : done;
  }, 'its agent is connected');
  expect(refused).toMatchObject({ state: 'REFUSED', guards: [{ guard: 'ADDRESS_FAMILY' }] });
  expect(refused.guards[0].message).toContain('fd00::5');
  const { payload } = await perform('preflight', {
    cluster,
    hosts: [{ host: member(2).hostId, advertiseAddr: 'fd00::5' }],
  });
  expect(payload.readiness).toMatchObject({ ready: false });
});

it('a rejoining host is shown the settings of its previous node, and gets them with --restore', async () => {
  const { hostname } = member(1).host;
  const alive = async (): Promise<Record<string, any>> => {
    const nodes: Record<string, any>[] = await createEngineApi(member(0).host).get('/nodes');
    const { NodeID } = (await createEngineApi(member(1).host).get('/info')).Swarm;
    return at(
      nodes.filter((node) => node.ID === NodeID),
      0,
    );
  };
  const { ID } = await alive();
  expect(
    await skep(`node update --label-add rack=7 --label-add disk=ssd --availability pause ${ID}`),
  ).toMatchObject({ code: 0 });
  expect(await skep(`swarm leave --host ${hostname}`)).toMatchObject({ code: 0 });
  const dry = await skep(`swarm join --host ${hostname} --label-add disk=nvme --dry-run`);
  const output = `${dry.out}${dry.err}`;
  expect(output).toContain(`${hostname} loses the label rack=7, the availability PAUSE`);
  expect(output).toContain(`skep swarm join --restore --host ${hostname}`);
  const joined = await skep(`swarm join --restore --host ${hostname} --label-add disk=nvme`);
  expect(joined).toMatchObject({ code: 0 });
  expect(joined.err).not.toContain('rack=7');
  expect(await alive()).toMatchObject({
    Spec: { Labels: { rack: '7', disk: 'nvme' }, Availability: 'pause' },
  });
});

it('hosts in 10.0.0.0/24: preflight, init, join and a network with that subnet warn, with another pool', async () => {
  const { host, agent } = member(2);
  await agent.stop();
  Object.assign(env[host.hostname] ?? {}, { SKEP_AGENT_ADDRESSES: '10.0.0.7/24,10.0.77.7/24' });
  await agent.start();
  const init = { host: member(2).hostId, advertiseAddr: '10.0.0.7', dryRun: true };
  const initialized = await until(async () => {
    const done = await perform('initCluster', init);
    return done.warnings.length === 2 ? done : null;
  }, 'init warns');
  expect(initialized.warnings[0]).toMatchObject({ code: 'SUBNET_OF_HOSTS', target: member(2).hostId });
  expect(initialized.warnings[0].message).toContain(`${host.hostname} (10.0.0.0/24)`);
  expect(initialized.warnings[0].message).toContain('--default-addr-pool 172.30.0.0/16');
  const other = await perform('initCluster', { ...init, defaultAddrPool: ['172.30.0.0/16'] });
  expect(other.warnings).toHaveLength(1);
  const { payload } = await perform('preflight', { hosts: [{ host: member(2).hostId }] });
  expect(payload.readiness.findings).toContainEqual(
    expect.objectContaining({ severity: 'WARNS', code: 'SUBNET_OF_HOSTS' }),
  );
  const inCluster = await perform('preflight', { cluster, hosts: [{ host: member(2).hostId }] });
  expect(inCluster.payload.readiness.findings).toContainEqual(
    expect.objectContaining({ code: 'SUBNET_OF_HOSTS', message: expect.stringContaining('network ingress') }),
  );
  const joined = await join(2, { advertiseAddr: '10.0.0.7' });
  expect(joined).toMatchObject({ state: 'SUCCEEDED' });
  expect(joined.warnings).toContainEqual(
    expect.objectContaining({
      code: 'SUBNET_OF_HOSTS',
      message: expect.stringContaining(`${host.hostname} (10.0.0.0/24)`),
    }),
  );
  const subnets = [{ subnet: '10.0.77.0/25' }];
  const network = await perform('createNetwork', { cluster, name: 'app', subnets, dryRun: true });
  expect(network.warnings).toMatchObject([{ code: 'SUBNET_OF_HOSTS' }]);
  expect(network.warnings[0].message).toContain(host.hostname);
});

it('an engine with nftables gets a warning, and decides itself whether it takes part in a swarm', async () => {
  const { hostId } = await system.enrol(await system.machines.addHost());
  const added = engine((system.machines.world?.engines().length ?? 0) - 1);
  const hosts = [{ host: hostId }];
  const warning = expect.objectContaining({ code: 'FIREWALL_NFTABLES' });
  added.setDaemonSetting('nftables');
  const readiness = await until(async () => {
    const { payload } = await perform('preflight', { hosts });
    return JSON.stringify(payload?.readiness ?? null).includes('nftables') && payload.readiness;
  }, 'the agent reports the firewall backend');
  expect(readiness).toMatchObject({ ready: true, findings: expect.arrayContaining([warning]) });
  for (const refused of [
    await perform('joinHosts', { cluster, hosts }),
    await perform('initCluster', { host: hostId, name: 'second' }),
  ]) {
    expect(refused.failure.message).toContain('--firewall-backend=nftables is incompatible');
    expect(refused.warnings).toContainEqual(warning);
  }

  added.setDaemonSetting('swarm-nftables');
  expect(await perform('initCluster', { host: hostId, name: 'second' })).toMatchObject({
    state: 'SUCCEEDED',
  });
  const { host } = await system.graphql('query($id: ID!) { host(id: $id) { swarm { error } } }', {
    id: hostId,
  });
  expect(host.swarm.error).toBeNull();
});

it('a rootless engine gets a warning in a preflight and before a join', async () => {
  const host = await system.machines.addHost();
  engine((system.machines.world?.engines().length ?? 0) - 1).setDaemonSetting('rootless');
  const hosts = [{ host: (await system.enrol(host)).hostId }];
  const warning = expect.objectContaining({ code: 'ENGINE_ROOTLESS' });
  expect((await perform('preflight', { hosts })).payload.readiness.findings).toContainEqual(warning);
  expect((await perform('joinHosts', { cluster, hosts, dryRun: true })).warnings).toContainEqual(warning);
});
