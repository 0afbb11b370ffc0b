// A hint offers a pin only if `pinService` accepts it, and that refuses one that would not keep the data.

import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../../support/at.ts';
import {
  type DataSwarm,
  findWarning,
  listCommands,
  startDataSwarm,
} from '../../../../../support/data-swarm.ts';
import { callDocker } from '../../../../../support/docker.ts';
import { createService } from '../../../../../support/services.ts';
import type { Member } from '../../../../../support/system.ts';
import { until } from '../../../../../support/until.ts';
import { getAnonymousVolume, writeVolume } from '../../../../../support/volumes.ts';
import { waitForProblem } from '../../../../../support/wait-for-problem.ts';

let swarm: DataSwarm;
let [home, other] = [] as unknown as [Member, Member];

beforeAll(async () => {
  swarm = await startDataSwarm({ hosts: 3 });
  [home, other] = [at(swarm.system.members, 1), at(swarm.system.members, 2)];
});
afterAll(() => swarm?.system.stop());

const toDrain = ({ host }: Member) => ({ nodes: [host.hostname], availability: 'DRAIN' });
const listPinHints = async (member: Member): Promise<string[]> =>
  (await swarm.dryRun('setNodeAvailability', toDrain(member))).warnings
    .flatMap(listCommands)
    .filter((command: string) => command.startsWith('skep service pin'));

it('offers none for replicas whose rollback starts the new task first', async () => {
  await swarm.createDatabase('pair', home, other);
  const hosts = [home, other].map(({ host }) => `--host ${host.hostname}`).join(' ');
  expect(await listPinHints(home)).toEqual([`skep service pin pair ${hosts}`]);
  await swarm.succeed('updateService', { service: 'pair', rollbackConfig: { order: 'START_FIRST' } });
  expect((await swarm.dryRun('pinService', { service: 'pair' })).failure.code).toBe('INVALID_ARGUMENT');
  expect(await listPinHints(home)).toEqual([]);
  await callDocker(at(swarm.system.members, 0).host, 'DELETE', '/services/pair');
});

it('names the host, so that the pin of a drain also works after the drain', async () => {
  const { hostname } = home.host;
  await swarm.createDatabase('db', home);
  expect(await listPinHints(home)).toEqual([`skep service pin db --host ${hostname}`]);
  await swarm.succeed('setNodeAvailability', toDrain(home));
  await swarm.waitForTasks('db', other);
  await until(async () => (await swarm.listDataProblems())[0], 'db has left its data');
  expect((await swarm.dryRun('pinService', { service: 'db', hosts: [hostname] })).failure).toBeNull();
  await swarm.succeed('setNodeAvailability', { nodes: [hostname], availability: 'ACTIVE' });
  expect(await listPinHints(other)).toEqual([]);
  await swarm.succeed('pinService', { service: 'db', hosts: [hostname] });
  await swarm.waitForTasks('db', home);
});

it('refuses a pin on several hosts for replicas with a volume each', async () => {
  await createService(at(swarm.system.members, 0).host, {
    name: 'shards',
    replicas: 2,
    container: { Mounts: [{ Type: 'volume', Source: 'shard{{.Task.Slot}}', Target: '/data' }] },
    template: { Placement: { Constraints: ['node.role==worker'] } },
  });
  await swarm.waitForTasks('shards', home, other);
  expect((await swarm.dryRun('pinService', { service: 'shards' })).failure).toMatchObject({
    code: 'INVALID_ARGUMENT',
    nextSteps: [{ text: expect.stringContaining('a service of its own') }],
  });
  expect(await listPinHints(other)).toEqual([]);
});

it('refuses a pin that would replace a task with data in an anonymous volume', async () => {
  await createService(at(swarm.system.members, 0).host, {
    name: 'anon',
    container: { Mounts: [{ Type: 'volume', Source: '', Target: '/data' }] },
    template: { Placement: { Constraints: [`node.hostname==${home.host.hostname}`] } },
  });
  await swarm.waitForTasks('anon', home);
  await swarm.setConstraints('anon');
  writeVolume(home.host, getAnonymousVolume(home.host, 'anon'), { rows: 'rows' });
  const { failure } = await swarm.perform('pinService', { service: 'anon', dryRun: true });
  expect(failure.message).toContain('anonymous volume');
  const pinTo = ({ host }: Member) => swarm.dryRun('pinService', { service: 'anon', hosts: [host.hostname] });
  expect((await pinTo(other)).failure).toMatchObject({
    code: 'LOCAL_DATA',
    title: 'anon would lose the data in an anonymous volume',
  });
  expect((await pinTo(home)).failure).toBeNull();
});

it('warns of a replica that would share the volume of another, and reports it when a node fails', async () => {
  const volume = `volume twins_data on ${home.host.hostname}`;
  await swarm.createDatabase('twins', home, other);
  expect(findWarning(await swarm.dryRun('setNodeAvailability', toDrain(other)), 'TWO_WRITERS')).toMatchObject(
    {
      subjects: [{ name: 'twins', detail: expect.stringContaining(volume) }],
    },
  );
  await other.host.powerOff();
  await waitForProblem(swarm.system, 'DATA_LEFT_BEHIND', ({ cause }) =>
    cause.includes(`Two of its tasks now write to the ${volume}`),
  );
});
