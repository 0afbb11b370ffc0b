// Outages and changes around a hold. Every service must run again, and no pinned one may overlap.
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { changeNode, listNodes } from '../../support/docker.ts';
import { waitForAgents } from '../../support/operations.ts';
import { type PinHoldSwarm, startPinHoldSwarm } from '../../support/pin-hold-swarm.ts';
import { createService, removeServices } from '../../support/services.ts';
import type { Member } from '../../support/system.ts';
import { until } from '../../support/until.ts';

let swarm: PinHoldSwarm;
let [first, second] = [] as unknown as [Member, Member];

const createDatabase: PinHoldSwarm['createDatabase'] = async (...args) => {
  await swarm.createDatabase(...args);
  await swarm.waitForOrders();
};
const waitForStates = (name: string, ...states: string[]) =>
  until(async () => {
    expect((await swarm.listTasks(name)).map(({ Status }) => Status.State)).toEqual(states);
    return true;
  }, `the tasks of ${name}`);

beforeAll(async () => {
  swarm = await startPinHoldSwarm();
  [first, second] = [at(swarm.system.members, 1), at(swarm.system.members, 2)];
});
afterEach(async () => {
  await swarm.outages.restore(first.host.hostname, second.host.hostname);
  await removeServices(swarm.manager.host);
});
afterAll(() => swarm?.system.stop());

it.each(['stall', 'powerOff'] as const)('holds and releases a pin after a %s', async (fault) => {
  const name = fault.toLowerCase();
  await createDatabase(name, first);
  swarm.outages.setStopDuration(name, 8_000);
  await swarm.outages[fault](first.host.hostname);
  await swarm.waitForLabel(name, first, 'held');
  await swarm.outages.restore(first.host.hostname);
  await swarm.expectRecovery(name, first);
});

it('holds the pin of a node that is back before the agent has seen it Down', async () => {
  await createDatabase('blink', first, { template: { RestartPolicy: { Delay: 30e9 } } });
  const allowStops = swarm.outages.blockStops('blink');
  swarm.outages.markDown(first.host.hostname, 0);
  await swarm.waitForLabel('blink', first, 'held');
  allowStops();
  await swarm.expectRecovery('blink', first);
});

it('waits for the grace period after an outage of 25 hours, because an Orphaned task proves nothing', async () => {
  const { outages } = swarm;
  await createDatabase('orphan', first, { container: { StopGracePeriod: 20e9 } });
  outages.setStopDuration('orphan', 15_000);
  await outages.cut(first.host.hostname);
  await swarm.waitForLabel('orphan', first, 'held');
  outages.orphanTasks(first.host.hostname);
  await swarm.system.server.stop();
  await waitForStates('orphan', 'orphaned', 'pending');
  await outages.restore(first.host.hostname);
  await swarm.expectRecovery('orphan', first);
  await swarm.system.server.start();
  await waitForAgents(swarm.system.graphql);
});

it('delays only the pinned services after a cut of all workers, each until its own task has stopped', async () => {
  const { outages } = swarm;
  const hostnames = [first.host.hostname, second.host.hostname];
  await createDatabase('slow', first);
  await createDatabase('quick', first);
  await createDatabase('other', second);
  const template = { Placement: { Constraints: ['node.role==worker'] } };
  await createService(swarm.manager.host, { name: 'web', replicas: 2, template });
  await waitForStates('web', 'running', 'running');
  const allowStops = outages.blockStops('slow');
  await outages.cut(...hostnames);
  await swarm.waitForLabel('slow', first, 'held');
  await swarm.waitForLabel('other', second, 'held');
  await outages.restore(...hostnames);

  await swarm.expectRecovery('quick', first);
  await swarm.expectRecovery('other', second);
  await until(async () => {
    const running = (await swarm.listTasks('web')).filter(({ Status }) => Status.State === 'running');
    return running.map(({ DesiredState }) => DesiredState).join() === 'running,running';
  }, 'web runs again');
  expect(outages.readPinLabel('slow', first.host.hostname)).toBe('held');
  allowStops();
  await swarm.expectRecovery('slow', first);
});

it.each([
  ['replaces its task', 'release', { setEnv: [{ name: 'V', value: '2' }] }],
  ['replaces no task', 'relabel', { labels: [{ key: 'team', value: 'shop' }] }],
])('starts a service after a change during the hold that %s', async (_, name, change) => {
  await createDatabase(name, first);
  const allowStops = await swarm.holdOnReadyNode(name, first);
  await until(async () => {
    const { clusters } = await swarm.system.graphql('{ clusters { counts { ready } } }');
    return clusters[0].counts.ready === 3;
  }, 'the server sees the node Ready');
  await swarm.succeed('updateService', { cluster: swarm.cluster, service: name, detach: true, ...change });
  // Any write of a node makes the scheduler try the waiting task again.
  const { ID } = at(await listNodes(swarm.manager.host), 0);
  await changeNode(swarm.manager.host, ID, ({ Labels }) => ({ Labels: { ...Labels, changed: name } }));
  expect(swarm.outages.readPinLabel(name, first.host.hostname)).toBe('held');
  allowStops();
  await swarm.expectRecovery(name, first);
});

it.each([
  ['replaces its task', 'docker-release', (spec: any) => (spec.TaskTemplate.ContainerSpec.Env = ['V=2'])],
  ['replaces no task', 'docker-relabel', (spec: any) => (spec.Labels = { ...spec.Labels, team: 'shop' })],
])('starts a service after a change by docker during the outage that %s', async (_, name, change) => {
  const { outages } = swarm;
  await createDatabase(name, first);
  await swarm.createTiedService(`${name}-control`, first);
  const allowStops = outages.blockStops(name);
  await outages.cut(first.host.hostname);
  await swarm.waitForLabel(name, first, 'held');
  for (const service of [name, `${name}-control`]) await swarm.updateWithDocker(service, change);
  await outages.restore(first.host.hostname);
  await swarm.waitUntilRunning(`${name}-control`, first);
  allowStops();
  await swarm.expectRecovery(name, first);
});

it('holds a pin when the old task of an update outlasts the minute that Swarm waits', async () => {
  const container = { StopGracePeriod: 300e9 };
  await createDatabase('stopper', first, { container });
  await swarm.createTiedService('control', first, { container });
  const blocks = ['stopper', 'control'].map(swarm.outages.blockStops);
  for (const name of ['stopper', 'control'])
    await swarm.updateWithDocker(name, (spec) => {
      spec.TaskTemplate.ContainerSpec.Env = ['V=2'];
    });
  await swarm.waitForOverlap('control');
  expect(swarm.outages.readPinLabel('stopper', first.host.hostname)).toBe('held');
  for (const allowStops of blocks) allowStops();
  await swarm.expectRecovery('stopper', first);
  expect((await swarm.listTasks('stopper')).at(-1)?.Spec.ContainerSpec.Env).toEqual(['V=2']);
});
