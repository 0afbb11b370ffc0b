// Three blank machines use the same install line at once.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createService, listTasks } from '../../../support/services.ts';
import { until } from '../../../support/until.ts';
import { type LineFixture, startLineFixture } from './fixture.ts';

let fixture: LineFixture;

beforeAll(async () => {
  fixture = await startLineFixture({ engines, hosts: 4 });
});
afterAll(() => fixture?.stop());

it(`makes them labelled workers that take no task before their labels, on ${enginesLabel}`, async () => {
  const { manager, takeMachine } = fixture;
  const machines = [takeMachine(), takeMachine(), takeMachine()];
  await Promise.all(machines.map((host) => host.importImage?.()));
  const createOnWorkers = (name: string, constraint: string): Promise<string> =>
    createService(manager.host, {
      name,
      mode: { Global: {} },
      template: { Placement: { Constraints: ['node.role==worker', constraint] } },
    });
  // This one gets a task as soon as a worker is active without the label.
  const tooEarly = await createOnWorkers('too-early', 'node.labels.pool!=web');
  const web = await createOnWorkers('web', 'node.labels.pool==web');

  const line = await fixture.createLine();
  const agents = await Promise.all(machines.map((host) => fixture.boot(host, line)));
  for (const agent of agents) await fixture.waitForStatus(agent, /^joined$/);
  for (const host of machines) await fixture.expectJoinedOnce(host);

  const listOf = async (id: string) =>
    (await listTasks(manager.host)).filter(({ ServiceID }) => ServiceID === id);
  await until(
    async () => (await listOf(web)).filter(({ Status }) => Status.State === 'running').length === 3,
    'each new worker runs its task',
    60_000,
  );
  expect(await listOf(tooEarly)).toEqual([]);
});
