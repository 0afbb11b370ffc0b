// Commands that a playbook runs twice, and machines whose hostname or address changes.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callDocker } from '../../../support/docker.ts';
import { createEngineApi, type EngineApi, readSwarmSettings } from '../../../support/engine-api.ts';
import { waitForAgents } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createService, listRunningTasks } from '../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { readAuditRecords } from '../../../support/transcript.ts';
import { until } from '../../../support/until.ts';
import { waitForProblem } from '../../../support/wait-for-problem.ts';

describe('repeated commands and renamed machines (SIMULATED engines)', () => {
  /** An agent reads its environment at each start. */
  const managerEnv: NodeJS.ProcessEnv = {};
  let system: System;
  let skep: CliRunner;
  let api: EngineApi;
  let cluster: string;
  let manager: Member;
  let worker: Member;
  let spare: Member;
  let init: string;
  let joinerKey: string;

  const name = ({ host }: Member): string => host.hostname;
  const perform = (
    mutation: string,
    input: Record<string, unknown>,
    key = system.server.adminKey,
  ): ReturnType<Perform> => createPerform(system.server.url, key)(mutation, input);
  const toJoin = ({ hostId }: Member, labels: Record<string, string> = {}, more: object = {}) => ({
    cluster,
    hosts: [{ host: hostId, labels: Object.entries(labels).map(([key, value]) => ({ key, value })) }],
    ...more,
  });
  const readNode = async ({ host }: Member) =>
    api.get(`/nodes/${(await createEngineApi(host).get('/info')).Swarm.NodeID}`);
  /** Returns whether the mutation succeeded as `unchanged`. */
  const isUnchanged = async (mutation: string, input: object): Promise<boolean> => {
    const type = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
    const { result } = await system.graphql(
      `mutation($input: ${type}!) { result: ${mutation}(input: $input) { state failure { message } unchanged } }`,
      { input },
    );
    expect(result, mutation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    return result.unchanged;
  };
  const runHint = async (output: string, pattern: RegExp): Promise<void> =>
    expect(await skep(pattern.exec(output)?.[1] ?? expect.fail(output))).toMatchObject({ code: 0 });

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      agentEnv: ({ index }) => (index === 1 ? managerEnv : {}),
    });
    [manager, worker, spare] = system.members as [Member, Member, Member];
    skep = createAdminCli(system);
    api = createEngineApi(manager.host);
    init = `swarm init --host ${name(manager)} --name prod --task-history-limit 3`;
    expect(await skep(init)).toMatchObject({ code: 0 });
    cluster = (await api.get('/swarm')).ID;
    const joiner = await perform('createApiKey', {
      name: 'joiner',
      role: 'VIEWER',
      permissions: ['host:join'],
    });
    joinerKey = joiner.payload.key;
    expect((await perform('joinHosts', toJoin(worker, { zone: 'a' }), joinerKey)).state).toBe('SUCCEEDED');
  });
  afterAll(() => system?.stop());

  it('a second init succeeds, and says that nothing changed', async () => {
    expect(await skep(init)).toMatchObject({
      code: 0,
      out: expect.stringContaining('is already a manager of prod'),
      err: 'Nothing changed.\n',
    });
    expect(JSON.parse((await skep(`${init} --format json`)).out)).toMatchObject({ unchanged: true });
  });

  it('an init with other settings names them, and never advises leaving', async () => {
    const before = await readSwarmSettings(api);
    const input = { host: manager.hostId, name: 'shop', dataPathPort: 7789, listenAddr: '0.0.0.0:2400' };
    const { failure } = await perform('initCluster', input);
    expect(failure.message).toContain(
      'the name prod, not shop; the data path port 4789, not 7789; the listen address 0.0.0.0:2377, not 0.0.0.0:2400',
    );
    const onWorker = await perform('initCluster', { host: worker.hostId });
    expect(onWorker.failure.message).toContain('is already a worker of prod');
    const { code, err } = await skep(`${init.replace('limit 3', 'limit 4')} --availability drain`);
    expect(code).toBe(3);
    expect(err).toContain('--task-history-limit is 3, not 4; --availability is active, not drain');
    expect(`${failure.hint} ${onWorker.failure.hint} ${err}`).not.toContain('leave');
    expect(await readSwarmSettings(api)).toEqual(before);
  });

  it('a join does not suggest demoting the only manager', async () => {
    const { err } = await skep(`swarm join --host ${name(manager)} --role worker`);
    expect(err).toContain('Promote another node first');
    expect(err).not.toContain('node demote');
  });

  it('each mutation tells a repeat from a change, also in a dry run', async () => {
    const nodes = [name(spare)];
    for (const [mutation, input] of [
      ['joinHosts', toJoin(spare, { disk: 'ssd' })],
      ['joinHosts', toJoin(spare, { disk: 'nvme' })],
      ['updateNodeLabels', { nodes, set: [{ key: 'tier', value: 'db' }] }],
      ['setNodeAvailability', { nodes, availability: 'PAUSE' }],
      ['promoteNodes', { nodes }],
      ['demoteNodes', { nodes }],
      ['drainNodes', { nodes }],
      ['leaveSwarm', { hosts: [spare.hostId] }],
      ['updateCluster', { cluster, snapshotInterval: 5_000, keepOldSnapshots: 0 }],
      ['adoptCluster', { cluster, name: 'main' }],
      ['renameCluster', { cluster, name: 'prod' }],
    ] as const) {
      const results: boolean[] = [];
      for (const dryRun of [true, false, true, false])
        results.push(await isUnchanged(mutation, { ...input, dryRun }));
      expect(results, mutation).toEqual([false, false, true, true]);
    }
  });

  it('node update says that nothing changed only if that holds for all its options', async () => {
    const update = `node update --label-add zone=a ${name(worker)} --availability`;
    expect(await skep(`${update} pause`)).toMatchObject({ code: 0, err: '' });
    expect(await skep(`${update} pause`)).toEqual({
      code: 0,
      out: `${name(worker)}\n`,
      err: 'Nothing changed.\n',
    });
    expect((await skep('audit --summary')).out).toContain(
      `asked to pause ${name(worker)}, which changed nothing`,
    );
  });

  it('node ls filters by status and availability', async () => {
    const list = (filters: string) => skep(`node ls --format '{{.Hostname}}' ${filters}`);
    const [paused, wrong] = await Promise.all([
      list('-f status=READY -f availability=Pause'),
      list('-f name=nobody -f status=gone'),
    ]);
    expect(paused.out).toBe(`${name(worker)}\n`);
    expect(wrong).toMatchObject({
      code: 2,
      err: expect.stringContaining('use ready, down, disconnected, unknown'),
    });
  });

  it('a repeated join needs node:label only for labels that differ', async () => {
    expect((await perform('joinHosts', toJoin(worker, { zone: 'a' }), joinerKey)).state).toBe('SUCCEEDED');
    expect(await perform('joinHosts', toJoin(worker, { zone: 'b' }), joinerKey)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'FORBIDDEN', message: expect.stringContaining('node:label') },
    });
    expect((await readNode(worker)).Spec.Labels).toEqual({ zone: 'a' });
  });

  it('a repeated join labels and promotes, and leaves the availability', async () => {
    const input = toJoin(worker, { rack: '7' }, { role: 'MANAGER' });
    const done = await perform('joinHosts', input);
    expect(done).toMatchObject({ state: 'SUCCEEDED', impact: { managersBefore: 1, managersAfter: 2 } });
    expect(await readNode(worker)).toMatchObject({
      Spec: { Role: 'manager', Availability: 'pause', Labels: { zone: 'a', rack: '7' } },
      ManagerStatus: { Reachability: 'reachable' },
    });
  });

  it('a repeated join warns of what it keeps, with commands that change it', async () => {
    const { Spec: before } = await readNode(worker);
    const join = `swarm join --host ${name(worker)} --label-add zone=a`;
    expect((await skep(`${join} --role manager`)).err).not.toContain('MEMBER_DIFFERS');
    expect((await skep(`swarm join --host ${name(worker)} --restore`)).err).not.toContain('MEMBER_DIFFERS');
    const { code, err } = await skep(`${join} --availability active`);
    expect(code).toBe(0);
    for (const text of ['stays a manager', 'keeps the availability pause, not active'])
      expect(err).toContain(text);
    expect((await readNode(worker)).Spec).toEqual(before);
    for (const pattern of [/skep (node demote .*)/, /skep (node update --avail.*)/])
      await runHint(err, pattern);
    expect((await readNode(worker)).Spec).toEqual({
      Role: 'worker',
      Availability: 'active',
      Labels: { zone: 'a', rack: '7' },
    });
  });

  it('the hint of a rejoin restores the earlier labels, but not over newer ones', async () => {
    const { err } = await skep(`swarm join --host ${name(spare)} --label-add disk=hdd`);
    await runHint(err, /skep (swarm join --restore .*)/);
    expect((await readNode(spare)).Spec).toMatchObject({
      Availability: 'active',
      Labels: { disk: 'hdd', tier: 'db' },
    });
  });

  it('a repeated join is refused if the node is down, or was removed', async () => {
    const { ID: id } = await readNode(spare);
    await spare.host.cut();
    await until(async () => (await api.get(`/nodes/${id}`)).Status.State === 'down', 'the node is down');
    expect(await perform('joinHosts', toJoin(spare))).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NODE_NOT_READY' },
    });
    await callDocker(manager.host, 'DELETE', `/nodes/${id}`);
    expect(await perform('joinHosts', toJoin(spare))).toMatchObject({
      state: 'REFUSED',
      failure: { message: expect.stringContaining('was removed') },
    });
    await spare.host.heal();
    expect((await perform('leaveSwarm', { hosts: [spare.hostId], force: true })).state).toBe('SUCCEEDED');
  });

  it('a rename while the server is down is recorded, and named as the cause of a stopped service', async () => {
    const old = name(worker);
    const { ID: nodeId } = await readNode(worker);
    const waitForTask = () =>
      until(async () => (await listRunningTasks(manager.host, nodeId)).length === 1, 'the task runs');
    await createService(manager.host, {
      name: 'ledger',
      template: { Placement: { Constraints: [`node.hostname == ${old}`] } },
    });
    await waitForTask();
    await system.server.stop();
    await worker.host.rename('store-9');
    await system.server.start();
    await waitForAgents(system.graphql);
    const { nextStep } = await waitForProblem(system, 'TASKS_MISSING', ({ cause }) =>
      cause.includes(`${old} is now called store-9`),
    );
    expect(await readAuditRecords(system.graphql, { action: 'hostnameChanged' })).toMatchObject([
      { targets: [{ id: worker.hostId }], changes: [{ path: 'hostname', old, new: 'store-9' }] },
    ]);
    expect((await skep(`host inspect ${old}`)).out).toContain(`store-9 (was ${old} until `);
    await runHint(nextStep.command, /^skep (.*)/);
    await waitForTask();
  });

  it('a join and the join token name the new address of the only manager', async () => {
    managerEnv.SKEP_AGENT_ADDRESSES = '10.99.200.1';
    await manager.agent.stop();
    await manager.agent.start();
    await until(
      async () => (await readAuditRecords(system.graphql, { action: 'addressChanged' })).length === 1,
      'the change is recorded',
    );
    const cause = `expect it at ${manager.host.address}, but its address is now 10.99.200.1`;
    expect(await perform('joinHosts', toJoin(spare))).toMatchObject({
      state: 'REFUSED',
      guards: [],
      failure: { code: 'MANAGER_ADDRESS_CHANGED', message: expect.stringContaining(cause) },
    });
    expect(await skep('swarm join-token worker')).toMatchObject({
      code: 0,
      err: expect.stringContaining(cause),
    });
  });
});
