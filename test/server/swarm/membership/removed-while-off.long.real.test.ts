// A real engine that starts after its node was removed reports a pending join. The simulated ones do not.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker, listNodes } from '../../../support/docker.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform } from '../../../support/perform.ts';
import { startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { waitForProblem } from '../../../support/wait-for-problem.ts';

it(`a join says that the node was removed while its machine was off, on ${enginesLabel}`, async () => {
  const system = await startSystem({ engines, hosts: 2 });
  onTestFinished(() => system.stop());
  const cluster = await system.formSwarm({ managers: 1 });
  const [manager, worker] = [at(system.members, 0), at(system.members, 1)];
  const node = (await listNodes(manager.host)).find(({ Spec }) => Spec.Role === 'worker');
  await worker.host.stop();
  await callDocker(manager.host, 'DELETE', `/nodes/${node?.ID}?force=true`);
  await worker.host.start();
  await until(async () => {
    const { host } = await system.graphql(`{ host(id: "${worker.hostId}") { swarm { localState } } }`);
    return host.swarm.localState === 'PENDING';
  }, 'the engine reports its state');
  await waitForProblem(system, 'HOST_ORPHANED');
  const perform = createPerform(system.server.url, system.server.adminKey);
  expect((await perform('joinHosts', { cluster, hosts: [{ host: worker.hostId }] })).failure).toMatchObject({
    code: 'ALREADY_IN_SWARM',
    message: expect.stringContaining('was removed'),
    hint: expect.stringContaining('leave --force'),
  });
});
