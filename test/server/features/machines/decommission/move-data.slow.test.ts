// A decommission that takes the data along: what it refuses, what it plans, and where the data ends up.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DataSwarm, findWarning, listCommands, startDataSwarm } from '../../../../support/data-swarm.ts';
import { readHistoryLines } from '../../../../support/node-history.ts';
import { createPerform } from '../../../../support/perform.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { readVolume } from '../../../../support/volumes.ts';

let swarm: DataSwarm;
let [old, next] = [] as unknown as [Member, Member];
let nodes: string[];

beforeAll(async () => {
  swarm = await startDataSwarm({ hosts: 3 });
  [old, next] = [at(swarm.system.members, 1), at(swarm.system.members, 2)];
  nodes = [old.host.hostname];
  await Promise.all([
    swarm.createDatabase('db', old),
    swarm.createDatabase('queue', old),
    swarm.createDatabase('app', old, next),
  ]);
});
afterAll(() => swarm?.system.stop());

it('is offered wherever data would stay', async () => {
  const plain = await swarm.dryRun('decommissionNodes', { nodes });
  expect(plain.state).toBe('SUCCEEDED');
  expect(listCommands(findWarning(plain, 'DATA_STAYS'))).toEqual(['--move-data']);
  const graceful = await swarm.dryRun('decommissionNodes', { nodes, graceful: true });
  expect(listCommands(graceful.guards[0])).toContain('--move-data');
  const removal = await swarm.dryRun('removeNodes', { nodes, force: true });
  expect(listCommands(findWarning(removal, 'DATA_STAYS'))).toEqual([
    `skep decommission ${nodes[0]} --move-data`,
  ]);
  const { warnings } = await swarm.dryRun('drainNodes', { nodes });
  expect(
    warnings
      .flatMap(listCommands)
      .filter((command: string) => command.includes('service move'))
      .sort(),
  ).toEqual(['skep service move db', 'skep service move queue']);
});

it('is offered with the id of a node whose host has another name, as after a namesake', async () => {
  const rename = (name: string) => swarm.succeed('renameHost', { cluster: undefined, id: old.hostId, name });
  await rename(`${nodes[0]}-2`);
  const removal = await swarm.dryRun('removeNodes', { nodes, force: true });
  await rename(old.host.hostname);
  const { node } = await swarm.system.graphql(`{ node(ref: "${nodes[0]}") { id } }`);
  expect(listCommands(findWarning(removal, 'DATA_STAYS'))).toEqual([
    `skep decommission ${node.id} --move-data`,
  ]);
});

it('is refused before anything stops while data would stay that is not named', async () => {
  const { failure } = await swarm.dryRun('decommissionNodes', { nodes, moveData: true });
  expect(failure).toMatchObject({
    code: 'NOT_MOVABLE',
    subjects: [{ name: 'app', detail: expect.stringContaining(`volume app_data on ${nodes[0]}`) }],
  });
  expect(failure.subjects[0].detail.match(/app_data/g)).toHaveLength(1);
  expect(listCommands(failure).at(-1)).toBe('--leave-data app');
  expect(await swarm.perform('decommissionNodes', { nodes, moveData: true })).toMatchObject({
    state: 'REFUSED',
    steps: [],
  });
  expect(
    (await swarm.dryRun('decommissionNodes', { nodes, moveData: true, leaveData: ['ap'] })).failure.code,
  ).toBe('NOT_FOUND');
  const both = { nodes: [...nodes, next.host.hostname], moveData: true, leaveData: ['app'] };
  expect((await swarm.dryRun('decommissionNodes', both)).failure.subjects).toMatchObject([
    { name: 'db' },
    { name: 'queue' },
  ]);
});

it('needs the permission volume:move', async () => {
  const { url, adminKey } = swarm.system.server;
  const { key } = (await createPerform(url, adminKey)('createApiKey', { name: 'admin', role: 'ADMIN' }))
    .payload;
  const { failure } = await createPerform(url, key)('decommissionNodes', {
    cluster: swarm.cluster,
    nodes,
    moveData: true,
  });
  expect(failure).toMatchObject({ code: 'FORBIDDEN', message: expect.stringContaining('volume:move') });
});

it('does not leave a pinned service waiting', async () => {
  await swarm.succeed('pinService', { service: 'db' });
  const { failure } = await swarm.dryRun('decommissionNodes', { nodes });
  expect(failure).toMatchObject({ code: 'WORKLOAD_INCOMPLETE', title: 'db is pinned to a node that leaves' });
  expect(listCommands(failure)).toEqual(['--move-data', 'skep service unpin db']);
});

it('moves each service with its data, then removes the node', async () => {
  const input = { nodes, moveData: true, leaveData: ['APP'], graceful: true };
  const preview = await swarm.dryRun(
    'decommissionNodes',
    input,
    'dataMoves { services target { hostname } totalBytes }',
  );
  const target = { hostname: next.host.hostname };
  expect(preview.dataMoves).toHaveLength(2);
  expect(preview.dataMoves).toContainEqual({ services: ['db'], target, totalBytes: 10 });
  expect(findWarning(preview, 'DATA_STAYS').subjects[0].detail).toBe(
    `keeps its data: volume app_data on ${nodes[0]} (app)`,
  );
  expect(findWarning(preview, 'SERVICE_STOPS')).toBeUndefined();

  const { id } = await swarm.succeed('decommissionNodes', { ...input, reason: 'sold' });
  expect(await swarm.readAvailability(old)).toBeUndefined();
  expect(await swarm.readAvailability(next)).toBe('active');
  for (const name of ['db', 'queue']) {
    expect(await swarm.listRunningHostnames(name)).toEqual([next.host.hostname]);
    expect(await swarm.readConstraints(name)).toEqual([
      'node.role==worker',
      expect.stringContaining('skep.pin.'),
    ]);
    for (const { host } of [old, next])
      expect(readVolume(host, `${name}_data`)).toEqual({ rows: `rows of ${name}` });
  }
  const { operation } = await swarm.system.graphql(
    `{ operation(id: "${id}") { summary children { action state } } }`,
  );
  expect(operation.summary.replace('queue and db', 'db and queue')).toContain(
    `decommissioned ${nodes[0]} with a move of the data (moved db and queue to ${target.hostname}; gave up the data of app; removed from the swarm`,
  );
  expect(operation.children).toEqual(Array(2).fill({ action: 'moveService', state: 'SUCCEEDED' }));
  await until(async () => {
    const { service } = await swarm.system.graphql('{ service(id: "app") { data { hostname movedTo } } }');
    return service.data.every(({ movedTo }: any) => movedTo === null);
  }, 'the data of app is given up');
  await until(async () => {
    expect(await swarm.listDataProblems()).toEqual([]);
    return true;
  }, 'no problem with data is listed');
});

it('names the decommissioned machine in the history of the target, with the reason as it was given', async () => {
  const [source, target] = [old.host.hostname, next.host.hostname];
  const lines = await readHistoryLines(swarm.system.graphql, { kinds: ['AVAILABILITY'] });
  const moved = lines[1]?.includes('of db') ? ['db', 'queue'] : ['queue', 'db'];
  expect(lines.map((line) => line.replace('first admin ', ''))).toEqual([
    `paused ${source} during its decommission: sold`,
    ...moved.flatMap((name) =>
      ['paused', 'activated'].map(
        (verb) => `${verb} ${target} during the move of ${name}, for the decommission of ${source}: sold`,
      ),
    ),
    `drained ${source} during its decommission: sold`,
  ]);
  const { node } = await swarm.system.graphql(
    `{ node(ref: "${target}") { lastAvailabilityChange { reason operation { reason parentOperationId } } } }`,
  );
  const { reason, operation } = node.lastAvailabilityChange;
  expect([reason, operation.reason]).toEqual(['sold', `decommission ${operation.parentOperationId}: sold`]);
});

it('describes the labels of pins as pins', async () => {
  const [source, target] = [old.host.hostname, next.host.hostname];
  const occasion = `during the move of db, for the decommission of ${source}: sold`;
  expect(await readHistoryLines(swarm.system.graphql, { labelKeys: ['skep.pin.db'] })).toEqual([
    `first admin pinned db to ${source}`,
    `first admin unpinned db from ${source} during the move of db, for its decommission: sold`,
    `first admin pinned db to ${target} ${occasion}`,
  ]);
});

it('says that the node is gone when it is repeated, and suggests no other machine', async () => {
  const { failure } = await swarm.dryRun('decommissionNodes', { nodes, moveData: true });
  expect(failure).toMatchObject({
    code: 'NOT_FOUND',
    title: expect.stringContaining('was decommissioned at'),
  });
  expect(listCommands(failure)).toEqual([`skep node history ${nodes[0]}`]);
  const typo = await swarm.perform('decommissionNodes', { nodes: [`${next.host.hostname}x`] });
  expect(typo.failure.hint).not.toContain(next.host.hostname);
});

it('leaves stale copies that can be listed and removed from the retired host', async () => {
  const { volumes } = await swarm.system.graphql(
    `{ volumes(cluster: "${swarm.cluster}") { items { name hostname isStale } } }`,
  );
  expect(volumes.items).toContainEqual({ name: 'db_data', hostname: old.host.hostname, isStale: true });
  await swarm.succeed('removeStaleVolume', { volume: 'db_data' });
  expect(readVolume(old.host, 'db_data')).toBeNull();
});

it('does not restore its own pause when the machine joins again', async () => {
  await swarm.succeed('joinHosts', { hosts: [{ host: old.hostId }], restore: true });
  expect(await swarm.readAvailability(old)).toBe('active');
});
