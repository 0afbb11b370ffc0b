// What only SwarmKit's updater shows: a single replica is restarted, and an update outlives a hold.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { changeNode, listNodes, readNode } from '../../../../support/docker.ts';
import { waitUntilIdle } from '../../../../support/operations.ts';
import { type PinFixture, startPinFixture } from '../../../../support/pin-fixture.ts';
import { createService, ignoreSigtermCommand } from '../../../../support/services.ts';
import { listWarningCodes } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

type Fields = Record<string, any>;

let swarm: PinFixture;
let nodeId: string;

beforeAll(async () => {
  swarm = await startPinFixture();
  const nodes = await listNodes(swarm.host);
  nodeId = nodes.find(({ Description }) => Description.Hostname === swarm.workers[0])?.ID ?? expect.fail();
}, 400_000);
afterAll(() => swarm?.system.stop());

const setLabel = (name: string, value: string): Promise<void> =>
  changeNode(swarm.host, nodeId, ({ Labels }) => ({ Labels: { ...Labels, [`skep.pin.${name}`]: value } }));
const waitForState = (state: string) =>
  until(async () => (await readNode(swarm.host, nodeId)).Status.State === state, `it is ${state}`, 120_000);
const waitForRunning = (name: string, count: number) =>
  until(async () => (await swarm.listRunning(name)).length === count, `${count} tasks run`, 120_000);

const createPinned = async (name: string, hosts: string[], RestartPolicy: object): Promise<void> => {
  await createService(swarm.host, {
    name,
    command: ignoreSigtermCommand,
    replicas: hosts.length,
    container: { StopGracePeriod: 20e9 },
    updateConfig: { Monitor: 1e9, FailureAction: 'pause' },
    template: {
      RestartPolicy,
      Placement: { Constraints: hosts.length > 1 ? ['node.role==worker'] : [`node.id==${nodeId}`] },
    },
  });
  await waitForRunning(name, hosts.length);
  await swarm.run('pinService', { service: name, hosts });
};

/** Holds the pin as soon as the node has a second task, and waits until Swarm has rejected it. */
const holdLate = async (name: string): Promise<void> => {
  const listOnNode = async (): Promise<Fields[]> =>
    (await swarm.listTasks(name)).filter(({ NodeID }) => NodeID === nodeId);
  await until(async () => (await listOnNode()).length > 1, 'the replacement is assigned', 60_000);
  await setLabel(name, 'held');
  await until(
    async () => (await listOnNode()).some(({ Status }) => Status.State === 'rejected'),
    'it is rejected',
  );
};

it('completes an update whose new task a hold has rejected', async () => {
  await createPinned('slow', swarm.workers.slice(0, 1), { Delay: 1e9 });
  const update = swarm.run('updateService', { service: 'slow', forceUpdate: true });
  await holdLate('slow');
  expect(listWarningCodes(await update)).toContain('UPDATE_RESUMED');
  await swarm.problems.waitForNone();
}, 300_000);

it('restarts the replica that a late hold has stopped, and leaves the other one running', async () => {
  await createPinned('db', swarm.workers, { MaxAttempts: 1, Delay: 1e9 });
  const healthy = (await swarm.listRunning('db')).find(({ hostname }) => hostname === swarm.workers[1]);
  const constraints = await swarm.readConstraints('db');
  const { host } = at(swarm.system.members, 1);
  await host.cut();
  await waitForState('down');
  await host.heal();
  await waitForState('ready');
  await setLabel('db', 'true');
  await holdLate('db');
  await waitForRunning('db', 2);
  await waitUntilIdle(swarm.system);
  await waitForRunning('db', 2);
  expect(await swarm.listRunning('db')).toContainEqual(healthy);
  const { Spec, PreviousSpec } = await swarm.inspect('db');
  for (const { TaskTemplate } of [Spec, PreviousSpec])
    expect(TaskTemplate.Placement.Constraints).toEqual(constraints);
}, 400_000);
