// A node returns from Down while the old tasks still run. A service without a pin shows what Swarm does by itself.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { waitForAgents } from '../support/operations.ts';
import { type PinHoldSwarm, startPinHoldSwarm } from '../support/pin-hold-swarm.ts';
import { until } from '../support/until.ts';

let swarm: PinHoldSwarm;
beforeAll(async () => {
  swarm = await startPinHoldSwarm({ hosts: 2 });
});
afterAll(() => swarm?.system.stop());

it('gives a pinned service no second writer when its node returns from Down, with or without the server', async () => {
  const { system, outages } = swarm;
  const worker = at(system.members, 1);
  await swarm.createDatabase('db', worker);
  await swarm.waitForOrders();

  for (const hasServer of [true, false]) {
    const control = `control-${hasServer}`;
    await swarm.createTiedService(control, worker);
    if (!hasServer) await system.server.stop();
    const blocks = ['db', control].map(outages.blockStops);
    await outages.cut(worker.host.hostname);
    await swarm.waitForLabel('db', worker, 'held');
    await outages.restore(worker.host.hostname);
    await swarm.waitForOverlap(control);
    // The old task outlasts every fixed wait for its grace period.
    await swarm.passModelTime(25_000);
    expect(swarm.listOverlaps('db')).toEqual([]);
    for (const allowStops of blocks) allowStops();
    await swarm.expectRecovery('db', worker);
  }

  await system.server.start();
  await waitForAgents(system.graphql);
  await until(async () => (await swarm.listHoldRecords('db')).length >= 4, 'the server has the records');
  expect((await swarm.listHoldRecords('db')).map(({ action }) => action)).toEqual([
    'holdPins',
    'releasePins',
    'holdPins',
    'releasePins',
  ]);
});
