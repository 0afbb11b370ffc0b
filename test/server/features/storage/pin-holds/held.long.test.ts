// What the server says about a held pin, and when it releases one by itself.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { callDocker } from '../../../../support/docker.ts';
import { waitUntilIdle } from '../../../../support/operations.ts';
import { type PinHoldFixture, startPinHoldFixture } from '../../../../support/pin-holds.ts';
import { listWarningCodes } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

let swarm: PinHoldFixture;

beforeAll(async () => {
  swarm = await startPinHoldFixture();
}, 240_000);
afterAll(() => swarm?.system.stop());

const waitUntilHeld = (name: string): Promise<unknown> =>
  until(async () => {
    const { service } = await swarm.system.graphql(
      `{ service(cluster: "${swarm.cluster}", id: "${name}") { pin { hosts { isHeld } } } }`,
    );
    return service.pin.hosts[0].isHeld;
  }, `the pin of ${name} is held`);
const waitForCause = (name: string, cause: string): Promise<unknown> =>
  until(async () => {
    expect((await swarm.skep(`service ps ${name}`)).err).toContain(cause);
    return true;
  }, `${name} has its cause`);
const listReleases = async (name: string): Promise<string[]> => {
  await waitUntilIdle(swarm.system);
  return swarm.listOperations('releaseHeldPin', name);
};

it('says what a held service waits for, and names the container of a hold that does not end', async () => {
  const { outages, home, skep, problems } = swarm;
  await swarm.createOnHome('db');
  await swarm.pin('db');
  const { Status } = await swarm.waitForTask('db', 'a container', () => true);
  const containerId: string = Status.ContainerStatus.ContainerID;
  const allowStops = outages.blockStops('db');
  await outages.cut(home);
  await waitUntilHeld('db');
  await waitForCause('db', `Skep holds its pin until ${home} is back and has stopped the old task`);
  expect((await skep('service inspect --pretty db')).out).toContain(` Pinned to:     ${home} (held)`);
  expect(JSON.stringify(await problems.waitFor('NODE_DOWN'))).not.toMatch(/pause/i);

  await outages.restore(home);
  await waitForCause('db', `waits for its old task on ${home} to stop`);
  const problem = await problems.waitFor('PIN_HOLD_STUCK');
  expect(problem).toMatchObject({
    severity: 'ERROR',
    cause: expect.stringContaining(
      `the old container ${containerId.slice(0, 12)} has not stopped on ${home}`,
    ),
    nextStep: { command: expect.stringMatching(/^docker stop /) },
    alternativeStep: { command: `docker node update --label-add skep.pin.db=true ${home}` },
  });
  expect(await problems.listSymptoms('PIN_HOLD_STUCK')).toEqual(['db']);

  await callDocker(swarm.homeHost, 'POST', `/containers/${containerId}/kill`);
  allowStops();
  await swarm.waitUntilOn('db', home);
  await problems.waitForNone();
  expect([await listReleases('db'), outages.listOverlaps()]).toEqual([[], []]);
});

it('releases the pin of an orphaned task when its host runs no container of it, and no sooner', async () => {
  const { outages, home } = swarm;
  // The agents wait for the grace period.
  for (const name of ['stopped', 'stopping']) {
    await swarm.createOnHome(name, { graceSeconds: 86_400 });
    await swarm.pin(name);
  }
  const allowStops = outages.blockStops('stopping');
  await outages.cut(home);
  for (const name of ['stopped', 'stopping']) await waitUntilHeld(name);
  outages.orphanTasks(home);
  await outages.restore(home);
  await swarm.waitUntilOn('stopped', home);
  expect([await listReleases('stopped'), await listReleases('stopping')]).toEqual([['SUCCEEDED'], []]);
  expect(outages.readPinLabel('stopping', home)).toBe('held');

  allowStops();
  await swarm.waitUntilOn('stopping', home);
  expect([await listReleases('stopping'), outages.listOverlaps()]).toEqual([['SUCCEEDED'], []]);
});

it('activates a node without waiting for the old task of a held pin, and lets a deployment say what it waits for', async () => {
  const { outages, home, system, cluster } = swarm;
  await swarm.createOnHome('ledger');
  await swarm.pin('ledger');
  const allowStops = outages.blockStops('ledger');
  const nodes = [await swarm.findNodeId(home)];
  const setAvailability = (availability: string) => swarm.run('setNodeAvailability', { nodes, availability });
  await outages.cut(home);
  for (const name of ['db', 'stopped', 'stopping', 'ledger']) await waitUntilHeld(name);
  await setAvailability('PAUSE');
  expect(listWarningCodes(await setAvailability('ACTIVE'))).not.toContain('TWO_WRITERS');
  await setAvailability('PAUSE');
  await outages.restore(home);
  await setAvailability('ACTIVE');

  const update = swarm.perform('updateService', { cluster, service: 'ledger', forceUpdate: true });
  await until(async () => {
    const { operations } = await system.graphql(
      '{ operations(first: 20) { edges { node { steps { detail } } } } }',
    );
    expect(JSON.stringify(operations)).toContain(`waits for its old task on ${home} to stop`);
    return true;
  }, 'the update says what it waits for');
  allowStops();
  expect([(await update).state, outages.listOverlaps()]).toEqual(['SUCCEEDED', []]);
});

it('lets a user release a pin with docker while the old task is still listed as running', async () => {
  const { outages, home, problems } = swarm;
  await swarm.createOnHome('stuck');
  await swarm.pin('stuck');
  outages.blockStops('stuck');
  await outages.cut(home);
  await waitUntilHeld('stuck');
  await outages.restore(home);
  await problems.waitFor('PIN_HOLD_STUCK');
  await swarm.setPinLabels(['stuck'], 'true');
  await swarm.waitUntilOn('stuck', home);
  expect(outages.readPinLabel('stuck', home)).toBe('true');
  expect((await swarm.listTasks('stuck')).filter(({ Status }) => Status.State === 'rejected')).toEqual([]);
});
