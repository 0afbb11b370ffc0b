// Operations that wait for an offline node, or for one that the managers miss only after minutes, report that
// and still end.
import { once } from 'node:events';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { readOperation, startOperation, waitForOperation } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createService, listRunningTasks } from '../../../support/services.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

const speed = 30;
let system: System;
let perform: Perform;
let cluster: string;

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed },
    hosts: 2,
    processes: 'server',
    env: { SKEP_CLOCK_SPEED: String(speed) },
  });
  perform = createPerform(system.server.url, system.server.adminKey);
  cluster = await system.formSwarm();
});
afterAll(() => system?.stop());

it('a drain reports that its node is down, and a second drain reports that another change runs first', async () => {
  const [manager, { host }] = [at(system.members, 0).host, at(system.members, 1)];
  const { nodes } = await system.graphql('{ nodes { edges { node { id hostname } } } }');
  const { node } = nodes.edges.find(({ node }: any) => node.hostname === host.hostname);
  const template = { Placement: { Constraints: [`node.id == ${node.id}`] } };
  await createService(manager, { name: 'web', template });
  await until(async () => (await listRunningTasks(manager, node.id)).length === 1, 'its task runs');
  await host.powerOff();
  const { id } = await startOperation(system.graphql, 'drainNodes', { cluster, nodes: [node.id] });
  const reason = `${host.hostname} is down; its tasks can end only when it is back`;
  await until(
    async () => (await readOperation(system.graphql, id)).steps.some(({ detail }: any) => detail === reason),
    'it says why',
  );
  const second = createAdminCli(system).start(`drain ${host.hostname}`);
  let output = '';
  second.stderr?.on('data', (text) => {
    output += text;
  });
  await until(
    () => output.includes(`runs first. Cancel that one: skep op cancel ${id}`),
    'the second says why',
  );
  await perform('cancelOperation', { id });
  await until(() => output.includes(reason), 'it begins');
  const hasEnded = once(second, 'close');
  await host.start();
  expect(await hasEnded).toEqual([0, null]);
  await perform('setNodeAvailability', { cluster, nodes: [node.id], availability: 'ACTIVE' });
});

it('a leave waits as long as the managers need to see the node Down', async () => {
  const settings = { cluster, heartbeatPeriodSeconds: 150 };
  expect(await perform('updateCluster', settings)).toMatchObject({ state: 'SUCCEEDED' });
  const { id } = await startOperation(system.graphql, 'leaveSwarm', {
    hosts: [at(system.members, 1).hostId],
  });
  expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED', failure: null });
});
