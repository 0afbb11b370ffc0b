// Executes network, secret and config commands on a simulated engine. Results never contain a value.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createExecute } from '../../agent/commands/executors.ts';
import { createEngine } from '../../agent/engine/engine.ts';
import { callEngine } from '../../lab/engines/engine-http.ts';
import { createWorld } from '../../lab/simulated/world.ts';
import type { CommandBody } from '../../protocol/commands.ts';
import { until } from '../support/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-objects-'));
const world = createWorld({ version: '28.5', speed: 20 });
const socketPath = join(folder, 'engine.sock');
let execute: (body: CommandBody) => Promise<any>;

beforeAll(async () => {
  await world.addEngine({ hostname: 'one', address: '10.0.0.1', socketPath });
  const carry = createExecute({ engine: createEngine({ socketPath }) });
  execute = async (body) => (await carry(body)).result;
  await execute({
    kind: 'InitSwarm',
    advertiseAddr: '10.0.0.1',
    listenAddr: '0.0.0.0:2377',
    autolock: false,
  });
});
afterAll(async () => {
  await world.close();
  rmSync(folder, { recursive: true });
});

test('a network is created, reported with its addresses, removed, and removed again', async () => {
  const { networkId } = await execute({
    kind: 'CreateNetwork',
    name: 'app',
    attachable: true,
    encrypted: true,
    internal: false,
    ipv6: false,
    subnets: [{ subnet: '10.77.0.0/24', gateway: null, ipRange: null }],
    labels: [{ key: 'team', value: 'web' }],
  });
  await until(async () => {
    const { networks, services } = await execute({ kind: 'ReadNetworks' });
    const found = networks.find(({ name }: any) => name === 'app');
    if (found.driver === '') return false;
    expect(services).toEqual([]);
    expect(found).toEqual({
      id: networkId,
      name: 'app',
      driver: 'overlay',
      scope: 'swarm',
      attachable: true,
      encrypted: true,
      ingress: false,
      internal: false,
      ipv6: false,
      subnets: [{ subnet: '10.77.0.0/24', gateway: '10.77.0.1', ipRange: null }],
      labels: { team: 'web' },
    });
    return true;
  }, 'the network has its addresses');
  for (const _ of ['first', 'again'])
    expect(await execute({ kind: 'RemoveNetwork', network: networkId })).toEqual({ removed: true });
});

test.each([
  ['CreateSecret', 'ReadSecrets', { kind: 'RemoveSecret', secret: '' }],
  ['CreateConfig', 'ReadConfigs', { kind: 'RemoveConfig', config: '' }],
] as const)('%s: the value is sent to the engine, and no read returns it', async (create, read, remove) => {
  const value = Buffer.from('hush').toString('base64');
  const { id } = await execute({ kind: create, name: 'kept', value, labels: [] });
  const result = await execute({ kind: read });
  expect(result.kept).toMatchObject([{ id, name: 'kept', labels: {} }]);
  expect(JSON.stringify(result)).not.toContain(value);
  await expect(execute({ kind: create, name: 'kept', value, labels: [] })).rejects.toMatchObject({
    code: 'NAME_TAKEN',
    outcome: 'FAILED',
  });
  const body = 'secret' in remove ? { ...remove, secret: id } : { ...remove, config: id };
  for (const _ of ['first', 'again']) expect(await execute(body)).toEqual({ removed: true });
});

test('without a leader networks cannot be read: none is missing, none counts as removed', async () => {
  const { networkId } = await execute({
    kind: 'CreateNetwork',
    name: 'kept',
    attachable: false,
    encrypted: false,
    internal: false,
    ipv6: false,
    subnets: [],
    labels: [],
  });
  const second = await world.addEngine({
    hostname: 'two',
    address: '10.0.0.2',
    socketPath: join(folder, 'two.sock'),
  });
  const { token, address } = await execute({ kind: 'ReadJoinToken', role: 'manager' });
  const joined = await callEngine(second.socketPath, {
    method: 'POST',
    path: '/swarm/join',
    body: { JoinToken: token, RemoteAddrs: [address], ListenAddr: '0.0.0.0:2377' },
  });
  expect(joined.status).toBe(200);
  const managers = async (): Promise<string[]> =>
    (await execute({ kind: 'ReadCluster' })).nodes.map((node: any) => node.ManagerStatus?.Reachability);
  await until(async () => (await managers()).join() === 'reachable,reachable', 'both are managers');
  await second.kill9();
  // The engine itself answers 200 and its local networks, once it is no leader any more.
  await until(async () => {
    const { status, text } = await callEngine(socketPath, { path: '/networks' });
    return (
      status === 200 &&
      JSON.parse(text)
        .map(({ Name }: any) => Name)
        .join() === 'ingress'
    );
  }, 'the engine has its local networks alone');
  for (const body of [
    { kind: 'ReadNetworks' },
    { kind: 'RemoveNetwork', network: networkId },
  ] satisfies CommandBody[])
    await expect(execute(body)).rejects.toMatchObject({ code: 'NO_LEADER' });
  await second.start();
  const { networks } = await until(
    () => execute({ kind: 'ReadNetworks' }).catch(() => undefined),
    'there is a leader again',
  );
  expect(networks.map(({ name }: any) => name)).toContain('kept');
});

test('datagrams go only to members of the swarm, in bounded bursts', async () => {
  const burst = {
    kind: 'SendDatagrams',
    source: '127.0.0.1',
    address: '127.0.0.2',
    port: 4_789,
    count: 0,
    bytes: 100,
    durationMs: 0,
  } as const;
  expect(await execute(burst)).toEqual({ error: 'NOT_A_MEMBER' });
  for (const change of [{ port: 53 }, { count: 3_001 }, { bytes: 9_001 }, { durationMs: 201 }])
    expect(await execute({ ...burst, ...change })).toEqual({ error: 'OUT_OF_RANGE' });
});

test('counters are read only in the network namespace that has the address', async () => {
  expect(await execute({ kind: 'CountDatagrams', address: '192.0.2.77' })).toMatchObject({ count: null });
});
