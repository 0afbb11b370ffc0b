// The managers can see a node return before its engine responds to its agent again.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../../support/until.ts';
import { type OutageLab, startOutageLab } from './outage-lab.ts';

let lab: OutageLab;

beforeAll(async () => {
  lab = await startOutageLab({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 2,
    managers: 1,
  });
});
afterAll(() => lab?.system.stop());

it('records one outage for a restart that the agent reports only after its end', async () => {
  const worker = lab.member(1);
  const nodeId = await lab.getNodeId(worker);
  const engine = lab.system.machines.world?.engines().find((other) => other === worker.host);
  const failReports = (message: string): void => {
    engine?.clearFaults();
    engine?.fault({ match: 'GET /info', kind: 'status', message });
  };
  const readFailure = async (): Promise<string | null> =>
    (await lab.system.graphql(`{ host(id: "${worker.hostId}") { engineFailure } }`)).host.engineFailure;
  const beforeMs = lab.nowMs();
  await worker.host.stop();
  await lab.waitForState(nodeId, 'DOWN');
  await lab.waitForOutage(worker, true, beforeMs);
  failReports('starting');
  await worker.host.start();
  const outage = await lab.waitForOutage(worker, false, beforeMs);

  await lab.system.withFrozenClock(async () => {
    failReports('still starting');
    await until(async () => (await readFailure())?.includes('still starting'), 'the agent reports again');
    engine?.clearFaults();
    await until(async () => (await readFailure()) === null, 'the engine responds');
  });
  // Health is updated after the outages, in the same loop.
  await until(async () => {
    const { node } = await lab.system.graphql(`{ node(ref: "${nodeId}") { health { state } } }`);
    return node.health.state === 'HEALTHY';
  }, 'the node is healthy');
  expect(await lab.listOutages()).toEqual([outage]);
});
