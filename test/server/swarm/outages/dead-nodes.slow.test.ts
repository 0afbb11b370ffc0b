// A dead node and its tasks are not counted while Docker's list lags behind, or cannot change. The tests run in order.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { scrape } from '../../../support/metrics.ts';
import { createService } from '../../../support/services.ts';
import { createAdminCli } from '../../../support/skep.ts';
import type { Member } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { type OutageLab, startOutageLab } from './outage-lab.ts';

let lab: OutageLab;

const powerOff = ({ agent, host }: Member): Promise<void> => agent.end().then(() => host.powerOff());
const readService = async () =>
  (
    await lab.system.graphql(
      '{ service(cluster: "test", id: "web") { runningTasks tasks { unknownSince nodeId } } }',
    )
  ).service;

beforeAll(async () => {
  const engines = { kind: 'simulated', version: '28.5', speed: 10 } as const;
  lab = await startOutageLab({ engines, hosts: 5, managers: 3, prefix: 'web-' });
  await createService(lab.member(0).host, { name: 'web', mode: { Global: {} } });
  await until(async () => (await readService())?.runningTasks === 5, 'the service runs');
});
afterAll(() => lab?.system.stop());

it('stops counting the task of a dead leader before Docker lists that node as Down', async () => {
  const nodeId = await lab.getNodeId(lab.member(0));
  await lab.system.whileHolding('nodeDown', async () => {
    await powerOff(lab.member(0));
    const { tasks } = await until(async () => {
      const service = await readService();
      return service.runningTasks === 4 && service;
    }, 'the task is not counted');
    expect(tasks.filter(({ unknownSince }: any) => unknownSince)).toMatchObject([{ nodeId }]);
    expect((await lab.readNode('web-1')).status.state).not.toBe('DOWN');
  });
});

it('counts neither a dead manager nor a dead worker as up without a quorum', async () => {
  const { graphql, server } = lab.system;
  const readCluster = async () =>
    (await graphql('{ cluster(id: "test") { state counts { ready active } } }')).cluster;
  await until(async () => (await readCluster()).counts.ready === 4, 'the other nodes are Ready');
  await powerOff(lab.member(1));
  await until(async () => (await readCluster()).state === 'QUORUM_LOST', 'the quorum is lost', 60_000);
  await powerOff(lab.member(4));
  await until(async () => (await readCluster()).counts.ready === 2, 'only two nodes are counted', 60_000);
  expect((await lab.readNode('web-5')).status.state).toBe('READY');
  expect((await readCluster()).counts).toEqual({ ready: 2, active: 2 });
  expect((await createAdminCli(lab.system)('status')).out).toMatch(
    /test +Quorum lost +2\/5 +1\/3 +quorum lost/,
  );
  const metrics = await scrape(server.url, server.adminKey);
  expect(metrics.filter('skep_node_up').filter(({ value }) => value === 1)).toHaveLength(2);
});
