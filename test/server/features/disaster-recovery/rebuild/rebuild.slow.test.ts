// The only manager is lost, and its cluster is rebuilt on a spare host. The tests run in order.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import {
  type FollowedRepository,
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { readOperation, startOperation, waitForOperation } from '../../../../support/operations.ts';
import { createProblemLog } from '../../../../support/problem-log.ts';
import { createService, listTasks } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { job, service } from '../../../../support/stack-system.ts';
import { readSwarmDefinition, type SwarmDefinition } from '../../../../support/swarm-definition.ts';
import type { Member, System } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

type Fields = Record<string, any>;

const secretValue = 'value-of-the-secret';
const optionValue = 'value-of-the-option';
const toShopFile = (release: string): string =>
  toStackFile(
    {
      db: service('1', {
        volumes: ['rows:/data'],
        deploy: { placement: { constraints: ['node.role==worker'] } },
      }),
      web: service(release),
      migrate: job('exit 0'),
      backup: service('1', { deploy: { replicas: 0, restart_policy: { condition: 'none' } } }),
    },
    { volumes: { rows: {} } },
  );
const toBlog = (release: string): Parameters<FollowFixture['deploy']> => [
  'blog',
  { web: service(release, { configs: ['page'], secrets: ['token'], networks: ['shared'] }) },
  {
    top: {
      configs: { page: { file: 'page' } },
      secrets: { token: { file: 'token' } },
      networks: { shared: { external: true } },
    },
    attachments: [
      // A version stores a file of this size in a row of its own.
      { path: 'page', content: release.repeat(40_000) },
      { path: 'token', content: secretValue },
    ],
  },
];

/** A real engine reports these values whether or not they were sent. A simulated one does not. */
const withoutDefaults = (definition: SwarmDefinition): unknown =>
  JSON.parse(JSON.stringify(definition), (key, value) =>
    ['null', '{}', '0'].includes(JSON.stringify(value)) || (key === 'FailureAction' && value === 'pause')
      ? undefined
      : value,
  );

describe('rebuildCluster, on simulated engines', () => {
  let fixture: FollowFixture;
  let system: System;
  let repo: FollowedRepository;
  let manager: Member;
  let spare: Member;
  let dataWorker: Member;
  let otherWorker: Member;
  let before: SwarmDefinition;
  let pipelineKey: string;
  let into: string;
  let commitDuringOutage: string;
  const succeed = async (mutation: string, input: Fields, key?: string): Promise<Fields> => {
    const operation = await fixture.perform(mutation, input, key);
    expect(operation).toMatchObject({ failure: null, state: 'SUCCEEDED' });
    return operation;
  };
  const toInput = (input: Fields = {}): Fields => ({
    cluster: fixture.cluster,
    into,
    confirm: 'test',
    poweredOff: [manager.host.hostname],
    secrets: [{ name: 'blog_token', value: secretValue }],
    startEmpty: ['cache', 'dump'],
    ...input,
  });
  const findRefusal = async (input: Fields, key?: string): Promise<Fields> => {
    const { state, failure } = await fixture.perform('rebuildCluster', toInput(input), key);
    expect(state).toBe('REFUSED');
    return failure;
  };
  const getVolumes = ({ host }: Member) =>
    (
      system.machines.world?.engines().find(({ hostname }) => hostname === host.hostname) ??
      expect.fail('no engine')
    ).disk.volumes;
  const readNodeId = async ({ host }: Member): Promise<string> =>
    (await createEngineApi(host).get('/info')).Swarm.NodeID;
  const listClusters = async (): Promise<string[]> =>
    (await system.graphql('{ clusters { name state } }')).clusters
      .map(({ name, state }: Fields) => `${name} ${state}`)
      .sort();
  const restartServer = async (): Promise<void> => {
    await system.server.stop();
    await system.server.start();
  };

  beforeAll(async () => {
    fixture = await startFollowFixture({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      hosts: 3,
    });
    ({ system } = fixture);
    const { cluster, host } = fixture;
    manager = at(system.members, 0);
    const workers = system.members.slice(1);
    spare = await system.enrol(await system.machines.addHost());
    await succeed('updateCluster', { cluster, taskHistoryLimit: 2 });
    await succeed('updateNodeLabels', {
      nodes: [at(workers, 0).host.hostname],
      set: [{ key: 'zone', value: 'west' }],
    });
    await succeed('createNetwork', {
      name: 'shared',
      attachable: true,
      subnets: [{ subnet: '10.77.0.0/24' }],
      spec: { Options: { custom: optionValue } },
    });
    await succeed('saveRegistryCredentials', {
      registry: 'registry.example.org',
      username: 'ci',
      password: 'password',
    });
    await succeed('approveStack', { stack: 'blog', resources: [{ kind: 'NETWORK', name: 'shared' }] });
    await succeed('createNotificationChannel', {
      name: 'team',
      type: 'JSON',
      url: 'http://127.0.0.1:9/',
      clusters: [cluster],
    });
    const grant = { role: 'OPERATOR', clusters: [cluster], stacks: ['blog'], permissions: ['secret:write'] };
    pipelineKey = (await fixture.createKey('pipeline', grant)).key;
    await succeed('createAccount', { name: 'reader', password: 'a long enough password', grants: [grant] });
    repo = await fixture.addRepository('infra', {
      'shop.yml': toShopFile('1'),
      'docs.yml': toStackFile({ web: service('1') }),
    });
    await createService(host, {
      name: 'cache',
      container: { Env: ['A=b=c', 'UNSET'], Mounts: [{ Type: 'volume', Source: 'cache', Target: '/data' }] },
      template: {
        Placement: {
          Constraints: ['node.role==manager'],
          Platforms: [{ OS: 'linux', Architecture: 'amd64' }],
        },
      },
    });
    await createService(host, {
      name: 'dump',
      replicas: 0,
      container: { Mounts: [{ Type: 'volume', Source: 'dumps', Target: '/data' }] },
      template: {
        Placement: { Constraints: ['node.role==manager'] },
        RestartPolicy: { Condition: 'none', Delay: 5e9 },
      },
    });
    await Promise.all([
      repo.follow({ shop: {}, docs: {} }),
      fixture.deploy(...toBlog('1')).then(() => fixture.deploy(...toBlog('2'))),
    ]);
    const { NodeID } = at(await fixture.listTasks('shop_db'), 0);
    [dataWorker, otherWorker] = (
      (await readNodeId(at(workers, 0))) === NodeID ? workers : workers.toReversed()
    ) as [Member, Member];
    // Simulated tasks create no volumes.
    getVolumes(dataWorker).set('shop_rows', { bytes: 1_000 });
    await succeed('updateCluster', { cluster: fixture.cluster, protectData: true });
    before = await readSwarmDefinition(host);
    into = (
      await succeed('initCluster', { host: spare.hostId, name: 'test-2', advertiseAddr: spare.host.address })
    ).clusterId.id;
    await manager.agent.stop();
    await manager.host.powerOff();
    // From here on, only what is stored is known.
    await restartServer();
    await until(
      async () => (await fixture.perform('rebuildCluster', toInput({ dryRun: true }))).state === 'SUCCEEDED',
      'the agents are back',
    );
  });
  afterAll(() => fixture?.stop());

  it('lists its steps and what it does not restore in a dry run', async () => {
    const { targets, warnings } = await succeed('rebuildCluster', toInput({ dryRun: true }));
    expect(targets.map(({ name }: Fields) => name)).toEqual(
      expect.arrayContaining(['restore the settings', 'create network shared', 'create service shop_db']),
    );
    expect(warnings.map(({ code, message }: Fields) => `${code} ${message.split(/[;:,]/)[0]}`)).toEqual([
      'NOT_RESTORED shop_migrate is not created',
      `LOCAL_DATA cache starts without the volume cache on ${manager.host.hostname}`,
      `LOCAL_DATA dump starts without the volume dumps on ${manager.host.hostname}`,
      `PIN_CHANGED shop_db is pinned to ${dataWorker.host.hostname}`,
      'SYNC_PAUSED shop follows git and is paused',
    ]);
  });

  it('needs an owner, the confirmations, each value, and known names', async () => {
    const admin = await fixture.createKey('admin', { role: 'ADMIN', permissions: ['cluster:force'] });
    expect(await findRefusal({}, admin.key)).toMatchObject({ code: 'FORBIDDEN' });
    expect(await findRefusal({ confirm: 'test-2' })).toMatchObject({ code: 'NOT_CONFIRMED' });
    expect(await findRefusal({ poweredOff: [] })).toMatchObject({
      code: 'NOT_CONFIRMED',
      hint: expect.stringContaining(`--powered-off ${manager.host.hostname}`),
    });
    expect(await findRefusal({ secrets: [] })).toMatchObject({
      code: 'NOT_FOUND',
      hint: 'add --secret blog_token=FILE',
    });
    expect((await findRefusal({ skip: ['shop-db'] })).message).toBe('test had no service shop-db');
    expect(await findRefusal({ into: fixture.cluster })).toMatchObject({ code: 'INVALID_ARGUMENT' });
  });

  it('refuses a cluster that is not empty', async () => {
    const id = await createService(spare.host, { name: 'early', replicas: 0 });
    expect(await findRefusal({})).toMatchObject({
      code: 'CLUSTER_NOT_EMPTY',
      message: 'test-2 is not empty: it has early',
    });
    await callDocker(spare.host, 'DELETE', `/services/${id}`);
  });

  it('refuses to start a service without its data', async () => {
    expect(await findRefusal({ startEmpty: ['dump'] })).toMatchObject({
      code: 'LOCAL_DATA',
      message: `cache would start without the volume cache on ${manager.host.hostname}`,
    });
    const placements = [{ service: 'shop_db', node: otherWorker.host.hostname }];
    expect((await findRefusal({ placements })).message).toBe(
      `shop_db needs the volume shop_rows, which ${otherWorker.host.hostname} lacks`,
    );
    getVolumes(dataWorker).delete('shop_rows');
    expect((await findRefusal({})).message).toContain('shop_db would start without the volume shop_rows');
    getVolumes(dataWorker).set('shop_rows', { bytes: 1_000 });
  });

  it('refuses to create a scheduled service whose data was on the lost machine, and the advice knows it', async () => {
    expect(await findRefusal({ startEmpty: ['cache'] })).toMatchObject({
      code: 'LOCAL_DATA',
      message: `dump would start without the volume dumps on ${manager.host.hostname}`,
    });
    expect((await createAdminCli(system)('cluster advice test')).out).toContain('--start-empty dump');
  });

  it('counts a silent worker as running, and its data as out of reach', async () => {
    await dataWorker.agent.stop();
    const { hostname } = dataWorker.host;
    await until(
      async () => (await findRefusal({ dryRun: true })).message.includes(`${hostname} does not respond`),
      'it is silent',
    );
    expect(await findRefusal({ poweredOff: [manager.host.hostname, hostname] })).toMatchObject({
      code: 'LOCAL_DATA',
    });
    await dataWorker.agent.start();
    await until(
      async () => (await fixture.perform('rebuildCluster', toInput({ dryRun: true }))).state === 'SUCCEEDED',
      'it is back',
    );
  });

  it('has changed nothing so far', async () => {
    expect(await readSwarmDefinition(spare.host)).toMatchObject({
      settings: { TaskHistoryRetentionLimit: 5 },
    });
    expect(await callDocker(spare.host, 'GET', '/secrets')).toEqual([]);
    expect(await listClusters()).toEqual(['test UNREACHABLE', 'test-2 AT_RISK']);
  });

  it('takes nothing over while a service is missing, also across a restart of the server', async () => {
    commitDuringOutage = await repo.push({
      'shop.yml': toShopFile('2'),
      'docs.yml': toStackFile({ web: service('2') }),
    });
    const hasStarted = async (id: string): Promise<boolean> =>
      (await readOperation(system.graphql, id)).steps.some(({ name }: Fields) => name.startsWith('join:'));
    const { id } = await startOperation(system.graphql, 'rebuildCluster', toInput());
    await until(() => hasStarted(id), 'the hosts join');
    await system.server.stop();
    // Its name makes one step fail.
    const blocker = await createService(spare.host, { name: 'BLOG_WEB', replicas: 0 });
    await system.server.start();

    const { state, targets } = await waitForOperation(system.graphql, id);
    expect(state).toBe('FAILED');
    expect(targets.filter((target: Fields) => target.state !== 'SUCCEEDED')).toMatchObject([
      { name: 'create service blog_web', failure: { code: 'NAME_TAKEN' } },
      { name: expect.stringContaining('take over'), state: 'SKIPPED' },
    ]);
    expect(await listClusters()).toEqual(['test DISSOLVED', 'test-2 AT_RISK']);
    expect((await system.graphql('{ gitSources(cluster: "test-2") { stack } }')).gitSources).toEqual([]);
    await callDocker(spare.host, 'DELETE', `/services/${blocker}`);
  });

  it('continues when it is run again, and creates nothing twice', async () => {
    await restartServer();
    const { id: databaseId } = await until(
      async () => (await system.graphql('{ service(cluster: "test-2", id: "shop_db") { id } }')).service,
      'it is read',
    );
    const { targets } = await succeed('rebuildCluster', toInput({ secrets: [] }));
    expect(targets.map(({ kind }: Fields) => kind)).toEqual(['SERVICE', 'CLUSTER']);
    expect(await listClusters()).toEqual(['test AT_RISK', 'test-lost DISSOLVED']);
    const tasks = (await listTasks(spare.host)).filter(({ ServiceID }) => ServiceID === databaseId);
    expect(tasks).toMatchObject([{ NodeID: await readNodeId(dataWorker), Status: { State: 'running' } }]);

    await succeed('rebuildCluster', toInput({ confirm: 'test-lost', secrets: [] }));
    expect(await listClusters()).toEqual(['test AT_RISK', 'test-lost DISSOLVED']);
  });

  it('lets only the complete stack follow git again', async () => {
    await fixture.waitForCommit('docs', commitDuringOutage);
    expect(await fixture.readSource('shop')).toMatchObject({ pause: { reason: 'the cluster was rebuilt' } });
    const expected = structuredClone(before);
    delete expected.services.shop_migrate;
    delete expected.nodes[manager.host.hostname];
    expected.nodes[spare.host.hostname] = before.nodes[manager.host.hostname];
    expected.services.shop_db.TaskTemplate.Placement.Constraints.push('node.labels.skep.pin.shop_db==true');
    expected.services.shop_db.TaskTemplate.Placement.MaxReplicas = 1;
    expected.services.shop_db.Labels['skep.pinned.max-replicas-per-node'] = '0,one-replica';
    expected.nodes[dataWorker.host.hostname].Labels['skep.pin.shop_db'] = 'true';
    // Creating a service writes Docker's default delay into a restart policy that has none.
    expected.services.shop_backup.TaskTemplate.RestartPolicy.Delay = 5e9;
    expected.services.docs_web.TaskTemplate.ContainerSpec.Env = ['V=2'];
    expect(withoutDefaults(await readSwarmDefinition(spare.host))).toEqual(withoutDefaults(expected));
  });

  it('still protects its data', async () => {
    expect(await system.graphql(`{ cluster(id: "${into}") { protectData } }`)).toEqual({
      cluster: { protectData: true },
    });
  });

  it('has the old registries, channels, grants, approvals and versions', async () => {
    const data = await system.graphql(`{
      registryCredentials(cluster: "test") { registry username }
      notificationChannels { clusters }
      accounts { grants { clusters } }
    }`);
    expect(data).toEqual({
      registryCredentials: [{ registry: 'registry.example.org', username: 'ci' }],
      notificationChannels: [{ clusters: [fixture.cluster, into] }],
      accounts: [{ grants: [{ clusters: [into] }] }],
    });
    await succeed('rollbackStack', { cluster: 'test', stack: 'blog', to: 1 }, pipelineKey);
    const { services, configs } = await readSwarmDefinition(spare.host);
    const { Env, Configs } = services.blog_web.TaskTemplate.ContainerSpec;
    expect([Env, atob(configs[Configs[0].ConfigName].Data)]).toEqual([['V=1'], '1'.repeat(40_000)]);
    const [stack, services3, input] = toBlog('3');
    await fixture.deploy(stack, services3, { ...input, cluster: 'test' }, pipelineKey);
  });

  it('lists what is left to do until it is done, also across a restart of the server', async () => {
    const problems = createProblemLog(system, createAdminCli(system));
    await problems.waitFor('REBUILD_UNFINISHED');
    await restartServer();
    const { cause, nextStep } = await problems.waitFor('REBUILD_UNFINISHED');
    expect(cause).toMatch(/did not create shop_migrate; it paused the syncs/);
    expect(nextStep).toEqual({
      text: 'Sync shop. This runs shop_migrate',
      command: 'skep stack resume shop && skep repo sync infra shop',
    });
    const { cluster } = await system.graphql('{ cluster(id: "test") { stepsAfterRebuild { command } } }');
    expect(cluster.stepsAfterRebuild).toEqual([
      { command: nextStep.command },
      { command: `skep host forget ${manager.host.hostname}` },
      { command: 'skep cluster forget test-lost' },
    ]);

    await repo.push({ 'shop.yml': toShopFile('2') });
    await until(
      async () =>
        (await system.graphql('{ hosts { edges { node { status } } } }')).hosts.edges.filter(
          ({ node }: Fields) => node.status === 'CONNECTED',
        ).length === 3,
      'the agents are back',
    );
    expect(await problems.runStep(nextStep)).toMatchObject({ code: 0 });
    await until(async () => !(await problems.find('REBUILD_UNFINISHED')), 'shop is restored');
    const { services } = await readSwarmDefinition(spare.host);
    expect(services.shop_db.TaskTemplate.Placement.Constraints).toContain(
      'node.labels.skep.pin.shop_db==true',
    );
  });

  it('never advises to start the lost manager, and stops it if it returns after its cluster was forgotten', async () => {
    const skep = createAdminCli(system);
    const problems = createProblemLog(system, skep);
    const { hostname } = manager.host;
    expect((await skep('cluster rebuild test --into test-2 --confirm test')).err).toContain(
      'test-2 is now named test',
    );
    await succeed('forgetCluster', { cluster: fixture.cluster });
    await problems.waitForNone();
    expect((await skep('problems')).out).toContain(`skep host forget ${hostname}`);

    await manager.host.start();
    await manager.agent.start();
    const { severity, nextStep } = await problems.waitFor('OLD_SWARM_RUNNING');
    expect([severity, nextStep.command]).toEqual(['ERROR', `skep swarm leave --force --host ${hostname}`]);
    await until(async () => (await listClusters()).length === 2, 'the old swarm is discovered');
    expect(await problems.runStep(nextStep)).toMatchObject({ code: 0 });
    await problems.waitForNone();
    expect((await createEngineApi(manager.host).get('/info')).Swarm.LocalNodeState).toBe('inactive');
    expect(await skep(`cluster forget ${fixture.cluster}`)).toMatchObject({ code: 0 });
  });

  it('stores neither the secret nor a readable driver option', async () => {
    for (const table of ['Operation', 'Command', 'AuditRecord', 'Event', 'SwarmObject', 'LastKnownObject']) {
      const text = JSON.stringify(await queryDatabase(system.dir, `SELECT * FROM "${table}"`));
      for (const value of [secretValue, btoa(secretValue), optionValue])
        expect(text.includes(value), `${value} in ${table}`).toBe(false);
    }
  });
});
