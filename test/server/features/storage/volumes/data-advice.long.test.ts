// What refusals, warnings and problems advise about local data, in situations that a trial by users has found.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DataSwarm, findWarning, listCommands, startDataSwarm } from '../../../../support/data-swarm.ts';
import { createService } from '../../../../support/services.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { writeVolume } from '../../../../support/volumes.ts';
import { waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';

let swarm: DataSwarm;
/** The agent of `second` sees no folders of its host, like one in a container. */
let [manager, first, second] = [] as unknown as [Member, Member, Member];
let [from, to] = ['', ''];
let hostRoot: string;

beforeAll(async () => {
  hostRoot = mkdtempSync(join(tmpdir(), 'skep-host-root-'));
  for (const folder of ['usr', 'srv/files']) mkdirSync(join(hostRoot, folder), { recursive: true });
  swarm = await startDataSwarm({
    hosts: 3,
    agentEnv: ({ index }) => ({
      SKEP_AGENT_ALLOW: 'default,services:privileged',
      SKEP_AGENT_HOST_ROOT: index === 3 ? '/nowhere' : hostRoot,
    }),
  });
  const { members } = swarm.system;
  [manager, first, second] = [at(members, 0), at(members, 1), at(members, 2)];
  [from, to] = [first.host.hostname, second.host.hostname];
});
afterAll(async () => {
  await swarm?.system.stop();
  rmSync(hostRoot, { recursive: true, force: true });
});

const removeAfterTest = (name: string): void =>
  onTestFinished(async () => void (await swarm.succeed('removeService', { service: name })));
const scale = (service: string, replicas: number) =>
  swarm.succeed('scaleService', { services: [{ service, replicas }] });
const waitForData = (name: string, count: number) =>
  until(async () => {
    const { service } = await swarm.system.graphql(`{ service(id: "${name}") { data { source } } }`);
    return service?.data.length === count;
  }, `Skep knows the data of ${name}`);

it('guards a folder that the agent cannot see, and overrides that only after the comparison by tar', async () => {
  await createService(manager.host, {
    name: 'files',
    container: { Mounts: [{ Type: 'bind', Source: '/srv/files', Target: '/data' }] },
    template: { Placement: { Constraints: [`node.hostname==${from}`] } },
  });
  removeAfterTest('files');
  await waitForData('files', 1);
  await swarm.setConstraints('files');
  const readLastHint = async (target: string): Promise<string | undefined> =>
    listCommands((await swarm.dryRun('moveService', { service: 'files', to: target })).failure).at(-1);
  const [hint, hintIfVisible] = [await readLastHint(to), await readLastHint(manager.host.hostname)];
  const preview = await swarm.dryRun('setNodeAvailability', { nodes: [from], availability: 'DRAIN' });
  expect(findWarning(preview, 'PREVIEW_INCOMPLETE').nextSteps[0].text).toContain('in a container');

  await scale('files', 0);
  const accept = (input: object) => swarm.dryRun('acceptDataMove', { service: 'files', ...input });
  expect((await accept({ to })).failure).toMatchObject({
    code: 'LOCAL_DATA',
    title: `the bind mount /srv/files on ${to} may not exist, because the agent there cannot see it`,
  });
  expect(hint).toContain(`accept-move files --to ${to} --override local-data --reason `);
  expect((await accept({ to, override: ['LOCAL_DATA'], reason: 'compared' })).failure).toBeNull();
  expect(hintIfVisible).not.toContain('--override');
  expect((await accept({ to: manager.host.hostname })).failure).toBeNull();
});

it('says that an accepted copy is not where the pin is, and that a start would use the stale one', async () => {
  await swarm.createDatabase('kv', first);
  removeAfterTest('kv');
  await swarm.succeed('pinService', { service: 'kv' });
  await scale('kv', 0);
  writeVolume(second.host, 'kv_data', { rows: 'rows of kv' });
  expect((await swarm.succeed('acceptDataMove', { service: 'kv', to })).warnings).toMatchObject([
    { code: 'NOT_PINNED', message: expect.stringContaining(`kv is still pinned to another node than ${to}`) },
  ]);
  const start = await swarm.dryRun('scaleService', { services: [{ service: 'kv', replicas: 1 }] });
  expect(start.warnings.map(({ title }: any) => title)).toContain(
    'kv would start on a stale copy of its data',
  );
});

it('marks the volume of an empty start as a leftover, and removes it with skep before a move', async () => {
  await swarm.createDatabase('db', first);
  removeAfterTest('db');
  writeVolume(second.host, 'db_data', { rows: 'a new schema' });
  await swarm.setConstraints('db', `node.hostname==${to}`);
  await waitForProblem(swarm.system, 'DATA_LEFT_BEHIND');
  await swarm.dryRun('decommissionNodes', { nodes: [to] });
  await swarm.setConstraints('db', 'node.role==worker');
  await swarm.succeed('pinService', { service: 'db', hosts: [from] });
  await waitForProblemToEnd(swarm.system, 'DATA_LEFT_BEHIND');

  const { volumes } = await swarm.system.graphql(
    `{ volumes(cluster: "${swarm.cluster}") { items { name hostname services { name movedTo } } } }`,
  );
  expect(volumes.items.filter(({ name }: any) => name === 'db_data')).toMatchObject([
    { hostname: from, services: [{ name: 'db', movedTo: null }] },
    { hostname: to, services: [{ name: 'db', movedTo: from }] },
  ]);
  expect(listCommands((await swarm.dryRun('moveService', { service: 'db', to })).failure)).toContain(
    `skep volume rm db_data --node ${to}`,
  );
});

it('lifts the limit per node first, if replicas with a volume each have swapped nodes', async () => {
  const id = await createService(manager.host, {
    name: 'shards',
    container: { Mounts: [{ Type: 'volume', Source: 'shard{{.Task.Slot}}', Target: '/data' }] },
    template: { Placement: { Constraints: ['node.role==worker'], MaxReplicas: 1 } },
    replicas: 0,
  });
  removeAfterTest('shards');
  await until(
    async () => (await swarm.system.graphql(`{ service(id: "${id}") { id } }`)).service,
    'it is known',
  );
  const startSecondOn = async (nodes: string[]): Promise<void> => {
    await swarm.succeed('setNodeAvailability', { nodes, availability: 'PAUSE' });
    await scale('shards', 1);
    await swarm.succeed('setNodeAvailability', { nodes, availability: 'ACTIVE' });
    await scale('shards', 2);
  };
  writeVolume(first.host, 'shard1', { rows: '1' });
  writeVolume(second.host, 'shard2', { rows: '2' });
  await startSecondOn([to]);
  await waitForData('shards', 2);
  await scale('shards', 0);
  await startSecondOn([from]);
  const { nextStep } = await waitForProblem(swarm.system, 'DATA_LEFT_BEHIND', ({ cause }) =>
    cause.startsWith('its replicas moved away from the volume shard'),
  );
  expect(nextStep).toEqual({
    text: expect.stringMatching(/has no room for replica \d, because of the limit of 1 per node/),
    command: 'skep service update --replicas-max-per-node 0 shards',
  });
});

it('advises replication for replicas that cannot move, and an unpin before their data is left', async () => {
  for (const name of ['left', 'right']) {
    await swarm.createDatabase(name, first, second);
    removeAfterTest(name);
  }
  await swarm.succeed('pinService', { service: 'left' });
  expect((await swarm.dryRun('moveService', { service: 'right' })).failure.nextSteps).toMatchObject([
    { text: expect.stringContaining('replication') },
  ]);
  const { failure } = await swarm.dryRun('decommissionNodes', { nodes: [to], moveData: true });
  const commands = listCommands(failure);
  expect(commands).toContain('skep service move right --dry-run');
  expect(commands.slice(-2)).toEqual([
    'skep service unpin left',
    expect.stringContaining('--leave-data left'),
  ]);
});

it('reports a replica without its data at once while its node is down', async () => {
  await swarm.createDatabase('pair', first, second);
  // Replicas that may only be swapping nodes get a grace period, which cannot end here.
  await swarm.system.withFrozenClock(async () => {
    await second.host.powerOff();
    await waitForProblem(swarm.system, 'DATA_LEFT_BEHIND', ({ what }) => what.startsWith('pair '));
  });
});
