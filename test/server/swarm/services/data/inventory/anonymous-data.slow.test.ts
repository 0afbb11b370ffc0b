// A protected cluster notices what a task has written to its anonymous volume since the last measurement.
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import type { SimulatedEngine } from '../../../../../../lab/simulated/world.ts';
import { at } from '../../../../../support/at.ts';
import { type DataSwarm, startDataSwarm } from '../../../../../support/data-swarm.ts';
import { createService } from '../../../../../support/services.ts';
import type { Member } from '../../../../../support/system.ts';
import { until } from '../../../../../support/until.ts';
import { getAnonymousVolume, getSimulatedEngine, writeVolume } from '../../../../../support/volumes.ts';

let swarm: DataSwarm;

const refused = { state: 'REFUSED', failure: { code: 'PROTECTED_DATA' } };

const startService = async (name: string, member: Member): Promise<void> => {
  await createService(at(swarm.system.members, 0).host, {
    name,
    container: { Mounts: [{ Type: 'volume', Target: '/data' }] },
    template: { Placement: { Constraints: [`node.hostname==${member.host.hostname}`] } },
  });
  await swarm.waitForTasks(name, member);
};
const fillVolume = (service: string, { host }: Member): void =>
  writeVolume(host, getAnonymousVolume(host, service), { rows: '1' });
const previewRemoval = (service: string) => swarm.dryRun('removeService', { service });
const countListings = (engine: SimulatedEngine): number =>
  engine.calls().filter(({ path }) => path.endsWith('/volumes')).length;

/** Starts a service, and holds the response to the first measurement, in which its volume is still empty. */
const startWithHeldMeasurement = async (name: string, member: Member): Promise<void> => {
  const engine = getSimulatedEngine(member.host);
  engine.fault({ match: 'GET /system/df', kind: 'hold', when: 'after', times: 1 });
  await startService(name, member);
  await until(() => engine.faultsLeft() === 0, 'the volume is measured');
};

beforeAll(async () => {
  swarm = await startDataSwarm({ hosts: 3 });
  await swarm.succeed('updateCluster', { protectData: true });
});
afterAll(() => swarm?.system.stop());
afterEach(() => {
  for (const { host } of swarm.system.members) getSimulatedEngine(host).clearFaults();
});

it('refuses a removal once the volume is no longer empty', async () => {
  const member = at(swarm.system.members, 0);
  await startService('late', member);
  await until(async () => (await previewRemoval('late')).state === 'SUCCEEDED', 'the volume counts as empty');
  fillVolume('late', member);
  expect(await swarm.perform('removeService', { service: 'late' })).toMatchObject(refused);
  await swarm.waitForTasks('late', member);
});

it('does not trust a measurement that began before the data was written', async () => {
  const member = at(swarm.system.members, 1);
  await startWithHeldMeasurement('filled', member);
  fillVolume('filled', member);
  const engine = getSimulatedEngine(member.host);
  await swarm.system.withFrozenClock(async () => {
    const listings = countListings(engine);
    const preview = previewRemoval('filled');
    await until(() => countListings(engine) > listings, 'the preview has listed the volumes');
    engine.clearFaults();
    expect(await preview).toMatchObject(refused);
  });
});

it('does not take a volume for data because a measurement began before it was created', async () => {
  const member = at(swarm.system.members, 2);
  await startWithHeldMeasurement('first', member);
  await startService('second', member);
  // The preview stops waiting for the engine, and a volume that was never measured counts as data.
  expect(await previewRemoval('second')).toMatchObject(refused);
  getSimulatedEngine(member.host).clearFaults();
  expect(await previewRemoval('second')).toMatchObject({ failure: null, warnings: [] });
});
