// A hint offers a pin only if `pinService` accepts it.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DataSwarm, listCommands, startDataSwarm } from '../../../../support/data-swarm.ts';
import { callDocker } from '../../../../support/docker.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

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
