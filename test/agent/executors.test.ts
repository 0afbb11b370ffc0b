// Tests what each command does to an engine, on simulated engines and, where available, on real ones.
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createExecute, type Execute } from '../../agent/commands/executors.ts';
import { createEngine } from '../../agent/engine/engine.ts';
import { findRealEngineBlocker } from '../../lab/engines/can-run.ts';
import { callEngine } from '../../lab/engines/engine-http.ts';
import { createLab, createProcessPrefix, getLabFolder } from '../../lab/engines/lab.ts';
import type { LabHost } from '../../lab/host.ts';
import { createWorld } from '../../lab/simulated/world.ts';
import type { CommandBody, CommandBodyOf } from '../../protocol/commands.ts';
import { until } from '../support/until.ts';

interface Rig {
  readonly hosts: readonly LabHost[];
  close(): Promise<void>;
}

async function simulated(): Promise<Rig> {
  const folder = mkdtempSync(join(tmpdir(), 'skep-executors-'));
  const world = createWorld({ version: '28.5', speed: 20 });
  const hosts = await Promise.all(
    [1, 2, 3].map((index) =>
      world.addEngine({
        hostname: `sim${index}x`,
        address: `10.0.0.${index}`,
        socketPath: join(folder, `${index}.sock`),
      }),
    ),
  );
  return {
    hosts,
    close: async () => {
      await world.close();
      rmSync(folder, { recursive: true });
    },
  };
}

async function real(): Promise<Rig> {
  const lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('ax'), subnet: '10.91.7' });
  const hosts = await Promise.all([lab.addHost(), lab.addHost(), lab.addHost()]);
  return { hosts, close: () => lab.down() };
}

const whyNotReal = findRealEngineBlocker();

describe.each([
  { kind: 'simulated engines', start: simulated, isSkipped: false },
  { kind: 'real engines', start: real, isSkipped: whyNotReal !== null },
])('on $kind', ({ start, isSkipped }) => {
  let rig: Rig | undefined;
  let addresses: string[] = [];
  let executes: Execute[] = [];
  let nodeIds: string[] = [];
  let clusterId = '';

  beforeAll(async () => {
    if (isSkipped) return;
    rig = await start();
    addresses = rig.hosts.map(({ address }) => address);
    executes = rig.hosts.map(({ socketPath }) => createExecute({ engine: createEngine({ socketPath }) }));
  });

  afterAll(async () => {
    await rig?.close();
  });

  const run = (host: number, body: CommandBody): Promise<Record<string, unknown>> => {
    const execute = executes[host];
    if (execute === undefined) throw new Error(`no host ${host}`);
    return execute(body).then(({ result }) => ({ ...result }));
  };
  const update = (
    node: string,
    change: Partial<CommandBodyOf<'UpdateNode'>>,
  ): Promise<Record<string, unknown>> =>
    run(0, { kind: 'UpdateNode', node, setLabels: [], removeLabels: [], ...change });
  const readNode = async (id: string): Promise<Record<string, unknown>> => {
    const { nodes } = await run(0, { kind: 'ReadCluster' });
    const found = Array.isArray(nodes) ? nodes.find((node) => node.ID === id) : undefined;
    return found ?? {};
  };
  const initBody = (host: number): CommandBodyOf<'InitSwarm'> => ({
    kind: 'InitSwarm',
    advertiseAddr: addresses[host] ?? '',
    listenAddr: '0.0.0.0:2377',
    autolock: false,
  });
  const joinBody = async (host: number, role: 'worker' | 'manager', token?: string) => {
    const read = await run(0, { kind: 'ReadJoinToken', role });
    const body: CommandBodyOf<'JoinSwarm'> = {
      kind: 'JoinSwarm',
      token: token ?? String(read.token),
      remoteAddrs: [String(read.address)],
      advertiseAddr: addresses[host],
      listenAddr: '0.0.0.0:2377',
      availability: 'drain',
      cluster: clusterId,
    };
    return body;
  };

  test.skipIf(isSkipped)('init returns the node and cluster ids', async () => {
    const result = await run(0, initBody(0));
    expect(result).toEqual({ nodeId: expect.any(String), clusterId: expect.any(String) });
    nodeIds = [String(result.nodeId)];
    clusterId = String(result.clusterId);
    await expect(run(0, initBody(0))).rejects.toMatchObject({ outcome: 'FAILED', code: 'ALREADY_IN_SWARM' });
  });

  test.skipIf(isSkipped)('the cluster is read without its tokens', async () => {
    const { token } = await run(0, { kind: 'ReadJoinToken', role: 'worker' });
    const cluster = await run(0, { kind: 'ReadCluster' });
    expect(cluster).toMatchObject({
      swarm: { ID: clusterId },
      nodes: [{ ID: nodeIds[0] }],
      joinTokenDigests: { worker: createHash('sha256').update(String(token)).digest('hex') },
    });
    expect(JSON.stringify(cluster)).not.toContain('SWMTKN');
    await expect(run(0, { kind: 'ReadUnlockKey' })).resolves.toEqual({ unlockKey: '' });
    await expect(run(1, { kind: 'ReadCluster' })).rejects.toMatchObject({ code: 'NOT_IN_SWARM' });
  });

  test.skipIf(isSkipped)('join returns the new node id, once', async () => {
    const result = await run(1, await joinBody(1, 'worker'));
    nodeIds[1] = String(result.nodeId);
    await expect(readNode(nodeIds[1])).resolves.toMatchObject({ Spec: { Availability: 'drain' } });
    await expect(run(1, await joinBody(1, 'worker'))).rejects.toMatchObject({ code: 'ALREADY_IN_SWARM' });
    await expect(run(1, { kind: 'ReadCluster' })).rejects.toMatchObject({ code: 'NOT_MANAGER' });
  });

  test.skipIf(isSkipped)('a malformed token is refused at once', async () => {
    const body = await joinBody(2, 'worker', 'hello');
    await expect(run(2, body)).rejects.toMatchObject({ outcome: 'FAILED', code: 'JOIN_TOKEN_INVALID' });
  });

  test.skipIf(isSkipped)('an update changes the specified fields and keeps the rest', async () => {
    const id = nodeIds[1] ?? '';
    const labels = [
      { key: 'rack', value: 'a' },
      { key: 'empty', value: '' },
      { key: 'ключ =\n', value: '🐝' },
    ];
    await expect(update(id, { setLabels: labels })).resolves.toMatchObject({ changed: true, attempts: 1 });
    await update(id, {
      availability: 'pause',
      setLabels: [{ key: 'rack', value: 'b' }],
      removeLabels: ['empty'],
    });
    const node = await readNode(id);
    expect(node.Spec).toMatchObject({
      Role: 'worker',
      Availability: 'pause',
      Labels: { rack: 'b', 'ключ =\n': '🐝' },
    });
    const again = await update(id, { availability: 'pause', removeLabels: ['empty'] });
    expect(again).toMatchObject({ changed: false, attempts: 1 });
    expect((await readNode(id)).Version).toEqual(node.Version);
  });

  test.skipIf(isSkipped)('an update for an earlier version of a node changes nothing', async () => {
    const id = nodeIds[1] ?? '';
    const { version } = await update(id, { setLabels: [{ key: 'pin', value: 'held' }] });
    const release = { setLabels: [{ key: 'pin', value: 'true' }], ifVersion: Number(version) };
    expect(await update(id, release)).toMatchObject({ changed: false });
    expect((await readNode(id)).Spec).toMatchObject({ Labels: { pin: 'held' } });
  });

  test.skipIf(isSkipped)('many updates of one node at once lose no label', async () => {
    const id = nodeIds[1] ?? '';
    const keys = ['one', 'two', 'three', 'four'];
    await Promise.all(keys.map((key) => update(id, { setLabels: [{ key, value: 'x' }] })));
    expect((await readNode(id)).Spec).toMatchObject({
      Labels: { one: 'x', two: 'x', three: 'x', four: 'x', rack: 'b' },
    });
  });

  test.skipIf(isSkipped)(
    'a read that names a known list returns only the nodes that changed since',
    async () => {
      const id = nodeIds[1] ?? '';
      const read = (known?: unknown) =>
        run(0, { kind: 'ReadCluster', known: known === undefined ? null : String(known) });
      const { state, since, nodes } = await read();
      expect({ since, nodes }).toEqual({ since: null, nodes: [expect.anything(), expect.anything()] });
      await update(id, { setLabels: [{ key: 'news', value: '1' }] });
      // Somebody else reads in between.
      await read();
      expect(await read(state)).toMatchObject({ since: state, nodes: [{ ID: id }], gone: [] });
      expect((await read('of another agent:1')).nodes).toHaveLength(2);
    },
  );

  test.skipIf(isSkipped)('a node is addressed only by its full id', async () => {
    const id = nodeIds[1] ?? '';
    await expect(update(id.slice(0, -1), { availability: 'active' })).rejects.toMatchObject({
      code: 'NODE_NOT_FOUND',
    });
    await run(0, { kind: 'RemoveNode', node: id.slice(0, -1), force: true });
    await expect(readNode(id)).resolves.toMatchObject({ ID: id });
  });

  test.skipIf(isSkipped)('the only manager cannot be demoted or removed, and cannot leave', async () => {
    await expect(update(nodeIds[0] ?? '', { role: 'worker' })).rejects.toMatchObject({
      outcome: 'FAILED',
      code: 'LAST_MANAGER',
    });
    await expect(
      run(0, { kind: 'LeaveSwarm', nodeId: nodeIds[0] ?? '', force: false }),
    ).rejects.toMatchObject({
      code: 'LAST_MANAGER',
    });
    await expect(run(0, { kind: 'RemoveNode', node: nodeIds[0] ?? '', force: true })).rejects.toMatchObject({
      code: 'NODE_IS_MANAGER',
    });
  });

  test.skipIf(isSkipped)('a rotation changes one token and keeps the spec', async () => {
    const before = await run(0, { kind: 'ReadCluster' });
    const { digest } = await run(0, { kind: 'RotateJoinToken', role: 'worker' });
    const after = await run(0, { kind: 'ReadCluster' });
    expect(after.joinTokenDigests).toMatchObject({ worker: digest });
    expect(after.joinTokenDigests).not.toEqual(before.joinTokenDigests);
    expect(Object(after.joinTokenDigests).manager).toBe(Object(before.joinTokenDigests).manager);
    expect(Object(after.swarm).Spec).toEqual(Object(before.swarm).Spec);
  });

  test.skipIf(isSkipped)(
    'a swarm update changes the specified fields, returns their old values, and clears nothing',
    async () => {
      const before = Object(await run(0, { kind: 'ReadCluster' }));
      expect(before.unlockKeyDigest).toBeNull();
      const update = {
        kind: 'UpdateSwarm',
        certificateExpirySeconds: 7_200,
        rotateUnlockKey: false,
      } as const;
      await expect(run(0, { ...update, autolock: true })).resolves.toEqual({
        changed: true,
        attempts: 1,
        changes: [
          { path: 'EncryptionConfig.AutoLockManagers', old: false, new: true },
          { path: 'CAConfig.NodeCertExpiry', old: 7_776_000e9, new: 7_200e9 },
        ],
      });
      const after = Object(await run(0, { kind: 'ReadCluster' }));
      expect(after.swarm.Spec).toEqual({
        ...before.swarm.Spec,
        CAConfig: { ...before.swarm.Spec.CAConfig, NodeCertExpiry: 7_200e9 },
        EncryptionConfig: { AutoLockManagers: true },
      });
      const key = async () => String(Object(await run(0, { kind: 'ReadUnlockKey' })).unlockKey);
      const digest = async () =>
        createHash('sha256')
          .update(await key())
          .digest('hex');
      expect(after.unlockKeyDigest).toBe(await digest());
      await expect(run(0, update)).resolves.toMatchObject({ changed: false, attempts: 0, changes: [] });
      const rotated = await run(0, { kind: 'UpdateSwarm', rotateUnlockKey: true });
      expect(rotated).toMatchObject({ changed: true, changes: [], unlockKeyDigest: await digest() });
      expect(Object(rotated).unlockKeyDigest).not.toBe(after.unlockKeyDigest);
      await run(0, { kind: 'UpdateSwarm', autolock: false, rotateUnlockKey: false });
    },
  );

  test.skipIf(isSkipped)('an engine that is not locked is not sent a key', async () => {
    const unlockKey = `SWMKEY-1-${'A'.repeat(43)}`;
    await expect(run(0, { kind: 'UnlockSwarm', unlockKey })).resolves.toEqual({ unlocked: false });
  });

  test.skipIf(isSkipped)('the tasks of a node are listed', async () => {
    const node = nodeIds[1] ?? '';
    await expect(run(0, { kind: 'ReadTasks', node })).resolves.toEqual({ tasks: [] });
  });

  test.skipIf(isSkipped)('lists what is running without the inputs of its containers', async () => {
    const secret = 'hunter2-in-an-environment';
    const body = {
      Name: 'reported',
      TaskTemplate: {
        ContainerSpec: { Image: 'none:1', Env: [`PASSWORD=${secret}`], Args: [secret] },
        Placement: { Constraints: ['node.labels.none == here'], MaxReplicas: 2 },
        Resources: { Reservations: { MemoryBytes: 8_388_608 } },
      },
      Mode: { Replicated: { Replicas: 1 } },
    };
    const manager = rig?.hosts[0]?.socketPath ?? '';
    const created = await callEngine(manager, { method: 'POST', path: '/services/create', body });
    expect(created.status).toBe(201);
    await until(async () => {
      const workload = await run(0, { kind: 'ReadWorkload' });
      expect(workload).toMatchObject({
        services: [
          {
            name: 'reported',
            modes: ['Replicated'],
            constraints: ['node.labels.none == here'],
            maxReplicas: 2,
            memoryBytes: 8_388_608,
            nanoCpus: 0,
          },
        ],
        tasks: [{ nodeId: null, state: 'pending', memoryBytes: 8_388_608 }],
      });
      expect(JSON.stringify(workload)).not.toContain(secret);
      return true;
    }, 'the service and its task are listed');
    await callEngine(manager, { method: 'DELETE', path: '/services/reported' });
    await expect(run(1, { kind: 'ReadWorkload' })).rejects.toMatchObject({ code: 'NOT_MANAGER' });
    await expect(run(1, { kind: 'ReadContainers' })).resolves.toEqual({
      running: 0,
      standalone: 0,
      names: [],
      tasks: [],
      outOfMemory: [],
      unhealthy: [],
      health: [],
    });
  });

  test.skipIf(isSkipped)('a member of a swarm stops no tasks', async () => {
    const stopTasks = [{ taskId: 'any', graceSeconds: 1 }];
    await expect(run(1, { kind: 'LeaveSwarm', nodeId: '', force: false, stopTasks })).rejects.toMatchObject({
      code: 'ALREADY_IN_SWARM',
    });
  });

  test.skipIf(isSkipped)('a leave applies only to the named membership', async () => {
    const node = nodeIds[1] ?? '';
    await expect(run(1, { kind: 'LeaveSwarm', nodeId: 'another', force: false })).rejects.toMatchObject({
      outcome: 'REFUSED',
      code: 'NOT_IN_SWARM',
    });
    await expect(run(0, { kind: 'RemoveNode', node, force: false })).rejects.toMatchObject({
      code: 'NODE_NOT_DOWN',
    });
    await expect(run(1, { kind: 'LeaveSwarm', nodeId: node, force: false })).resolves.toEqual({
      left: true,
    });
    await expect(run(1, { kind: 'LeaveSwarm', nodeId: node, force: false })).resolves.toEqual({
      left: true,
    });
    const { state: known } = await run(0, { kind: 'ReadCluster' });
    await expect(run(0, { kind: 'RemoveNode', node, force: true })).resolves.toEqual({ removed: true });
    await expect(run(0, { kind: 'ReadCluster', known: String(known) })).resolves.toMatchObject({
      gone: [node],
    });
    await expect(run(0, { kind: 'RemoveNode', node, force: true })).resolves.toEqual({ removed: true });
  });
});

describe('with a faulty engine', () => {
  const staleness = {
    kind: 'status',
    status: 500,
    message: 'rpc error: code = Unknown desc = update out of sequence',
  } as const;

  async function oneManager({ writeMs = 60_000 } = {}) {
    const folder = mkdtempSync(join(tmpdir(), 'skep-executors-'));
    const world = createWorld({ version: '20.10', speed: 20 });
    const host = await world.addEngine({
      hostname: 'one',
      address: '10.0.0.1',
      socketPath: join(folder, 'e.sock'),
    });
    const executeCommand = createExecute({
      engine: createEngine({
        socketPath: host.socketPath,
        deadlines: { readMs: 60_000, clusterReadMs: 60_000, writeMs, joinMs: 60_000 },
      }),
    });
    const execute = (body: CommandBody): Promise<object> => executeCommand(body).then(({ result }) => result);
    const init = await execute({
      kind: 'InitSwarm',
      advertiseAddr: '10.0.0.1',
      listenAddr: '0.0.0.0:2377',
      autolock: false,
    });
    const node = String(Object(init).nodeId);
    return {
      host,
      world,
      node,
      carryOut: executeCommand,
      execute,
      label: (key: string) =>
        execute({ kind: 'UpdateNode', node, setLabels: [{ key, value: 'x' }], removeLabels: [] }),
      [Symbol.asyncDispose]: async () => {
        await world.close();
        rmSync(folder, { recursive: true });
      },
    };
  }

  test('returns the state read after the write', async () => {
    await using rig = await oneManager();
    const update = (value: string) =>
      rig.carryOut({
        kind: 'UpdateNode',
        node: rig.node,
        setLabels: [{ key: 'a', value }],
        removeLabels: [],
      });
    const result = await update('1');
    expect(result).toMatchObject({
      result: { changed: true },
      seen: { ID: rig.node, Spec: { Labels: { a: '1' } } },
    });
    expect(Object(result.seen).Version.Index).toBeGreaterThan(Object(result.result).version);
    // It was so already: the read that found it so was begun after the command came.
    await expect(update('1')).resolves.toMatchObject({ result: { changed: false }, seen: { ID: rig.node } });
  });

  test('reads again and reapplies the change after a stale version', async () => {
    await using rig = await oneManager();
    rig.host.fault({ match: 'POST /nodes/*/update', times: 6, ...staleness });
    // The node's version also moves by itself, with its status: that may cost one attempt more.
    await expect(rig.label('a')).resolves.toMatchObject({
      changed: true,
      attempts: expect.toBeOneOf([7, 8]),
    });
    rig.host.fault({ match: 'POST /nodes/*/update', times: 8, ...staleness });
    await expect(rig.label('b')).rejects.toMatchObject({ outcome: 'FAILED', code: 'OUT_OF_SEQUENCE' });
    expect(rig.world.clusters()[0]?.nodes[0]?.labels).toEqual({ a: 'x' });
  });

  test.each(['hang', 'die'] as const)('a write that went through before a «%s» is unknown', async (kind) => {
    await using rig = await oneManager({ writeMs: 3_000 });
    rig.host.fault({ match: 'POST /nodes/*/update', times: 1, kind, when: 'after' });
    await expect(rig.label('a')).rejects.toMatchObject({ outcome: 'UNKNOWN', code: 'ENGINE_TIMEOUT' });
    expect(rig.world.clusters()[0]?.nodes[0]?.labels).toEqual({ a: 'x' });
  });

  test('a rotation that reported success but changed nothing is unknown, not done', async () => {
    await using rig = await oneManager();
    rig.host.fault({ match: 'POST /swarm/update', kind: 'bad-json', times: 1 });
    await expect(rig.execute({ kind: 'RotateJoinToken', role: 'worker' })).rejects.toMatchObject({
      outcome: 'UNKNOWN',
      code: 'ENGINE_BAD_ANSWER',
    });
  });

  test('a rotation whose new token cannot be read is unknown, not failed', async () => {
    await using rig = await oneManager();
    rig.host.fault({ match: 'POST /swarm/update', kind: 'hold', times: 1 });
    const rotation = rig.execute({ kind: 'RotateJoinToken', role: 'worker' });
    await until(() => rig.host.faultsLeft() === 0, 'the update has arrived');
    rig.host.clearFaults();
    rig.host.fault({ match: 'GET /swarm', kind: 'bad-json' });
    await expect(rotation).rejects.toMatchObject({ outcome: 'UNKNOWN', code: 'ENGINE_BAD_ANSWER' });
  });

  test('a stale swarm is read and updated again, without requesting a CA rotation twice', async () => {
    await using rig = await oneManager();
    const rotate = { kind: 'UpdateSwarm', forceRotate: 1, rotateUnlockKey: false } as const;
    rig.host.fault({ match: 'POST /swarm/update', times: 7, ...staleness });
    await expect(rig.execute(rotate)).resolves.toMatchObject({ changed: true, attempts: 8 });
    await expect(rig.execute(rotate)).resolves.toMatchObject({ changed: false, attempts: 0 });
    rig.host.fault({ match: 'POST /swarm/update', times: 8, ...staleness });
    const again = rig.execute({ ...rotate, forceRotate: 2 });
    await expect(again).rejects.toMatchObject({ outcome: 'FAILED', code: 'OUT_OF_SEQUENCE' });
  });
});
