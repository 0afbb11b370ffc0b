// Scaling to 0 ends when the tasks have stopped, so that their data can be copied.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { type DataSwarm, startDataSwarm } from '../../../support/data-swarm.ts';
import { readOperation, waitForOperation } from '../../../support/operations.ts';
import { until } from '../../../support/until.ts';

let swarm: DataSwarm;
beforeAll(async () => {
  swarm = await startDataSwarm({ hosts: 2 });
});
afterAll(() => swarm?.system.stop());

const toInput = (service: string) => ({ services: [{ service, replicas: 0 }] });

it('waits for a task that is slow to stop', async () => {
  const { system } = swarm;
  await swarm.createDatabase('db', at(system.members, 1));
  const id = await system.whileHolding('taskShutdown', async () => {
    const started = await swarm.perform('scaleService', { ...toInput('db'), waitSeconds: 0 });
    await until(async () => {
      const { steps } = await readOperation(system.graphql, started.id);
      return steps.some(({ name, state }: any) => name === 'await stop' && state === 'RUNNING');
    }, 'the operation waits');
    expect(await swarm.listRunningHostnames('db')).toHaveLength(1);
    return started.id;
  });
  expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
  expect(await swarm.listRunningHostnames('db')).toEqual([]);
});

it('warns of a task on a node that is down', async () => {
  const worker = at(swarm.system.members, 1);
  await swarm.createDatabase('lost', worker);
  await worker.host.powerOff();
  const { warnings } = await swarm.succeed('scaleService', toInput('lost'));
  expect(warnings.map(({ code }: any) => code)).toContain('STOP_NOT_CONFIRMED');
});
