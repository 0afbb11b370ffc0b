// A late hold uses up a restart attempt. The server gives it back, and restarts nothing else.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { waitUntilIdle } from '../../../../support/operations.ts';
import { type PinHoldFixture, startPinHoldFixture } from '../../../../support/pin-holds.ts';

let swarm: PinHoldFixture;

beforeAll(async () => {
  swarm = await startPinHoldFixture();
}, 240_000);
afterAll(() => swarm?.system.stop());

const listRestarts = async (name: string): Promise<string[]> => {
  await waitUntilIdle(swarm.system);
  return swarm.listOperations('restartAfterPinHold', name);
};

it('lets a service run as often as its control, with one attempt and with three', async () => {
  for (const attempts of [1, 3]) {
    const restartPolicy = { MaxAttempts: attempts };
    await swarm.createOnHome(`db${attempts}`, { restartPolicy });
    await swarm.createOnHome(`control${attempts}`, { restartPolicy });
    await swarm.pin(`db${attempts}`);
  }
  await swarm.holdLate(['db1', 'db3']);
  for (const name of ['control1', 'control3', 'db1', 'db3']) await swarm.waitUntilOn(name, swarm.home);
  expect([await listRestarts('db1'), await listRestarts('db3')]).toEqual([['SUCCEEDED'], []]);

  for (const name of ['control3', 'db3', 'control3', 'db3']) await swarm.crash(name);
  for (const name of ['control3', 'db3']) await swarm.waitUntilOn(name, swarm.home);
  expect(await listRestarts('db3')).toEqual(['SUCCEEDED']);

  // The restart has reset the count. When the service has used that up by itself, it stays stopped.
  for (const name of ['db1', 'db1']) await swarm.crash(name);
  await swarm.waitForProblem('db1', 'RESTART_GIVEN_UP');
  expect([await listRestarts('db1'), await swarm.listRunning('db1')]).toEqual([['SUCCEEDED'], []]);
}, 240_000);

it('restarts a service after a hold that began and ended while the server was down', async () => {
  await swarm.createOnHome('unseen', { restartPolicy: { MaxAttempts: 1 } });
  await swarm.pin('unseen');
  await swarm.system.server.stop();
  await swarm.holdLate(['unseen']);
  await swarm.system.server.start();
  await swarm.waitUntilOn('unseen', swarm.home);
  expect(await listRestarts('unseen')).toEqual(['SUCCEEDED']);
}, 240_000);

it('starts a task that Swarm no longer places, because docker changed its service during the hold', async () => {
  const { outages, home } = swarm;
  await swarm.createOnHome('labelled');
  await swarm.pin('labelled');
  const allowStops = outages.blockStops('labelled');
  await outages.cut(home);
  await swarm.setPinLabels(['labelled'], 'held');
  await swarm.changeWithDocker('labelled', (spec) => {
    spec.Labels = { team: 'shop' };
  });
  await outages.restore(home);
  allowStops();
  await swarm.waitUntilOn('labelled', home);
  expect(await listRestarts('labelled')).toEqual(['SUCCEEDED']);
});
