// A replica whose data is left behind can start beside another one, on that one's volume.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { findWarning, startDataSwarm } from '../../../../support/data-swarm.ts';
import { createService } from '../../../../support/services.ts';
import { until } from '../../../../support/until.ts';
import { writeVolume } from '../../../../support/volumes.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';

it('reports two replicas on one volume after --leave-data, but not replicas that always shared one', async () => {
  const swarm = await startDataSwarm({ hosts: 3 });
  onTestFinished(() => swarm.system.stop());
  const { members } = swarm.system;
  const [manager, first, second] = [at(members, 0), at(members, 1), at(members, 2)];
  await swarm.createDatabase('twins', first, second);
  for (const { host } of [first, second]) writeVolume(host, 'uploads', { file: '1' });
  await createService(manager.host, {
    name: 'web',
    replicas: 4,
    container: { Mounts: [{ Type: 'volume', Source: 'uploads', Target: '/data' }] },
    template: { Placement: { Constraints: ['node.role==worker'] } },
  });
  await until(
    async () =>
      (await swarm.system.graphql('{ service(id: "web") { data { source } } }')).service?.data.length === 2,
    'Skep knows the data of web',
  );
  const input = { nodes: [second.host.hostname], moveData: true, leaveData: ['twins', 'web'] };
  expect(findWarning(await swarm.dryRun('decommissionNodes', input), 'TWO_WRITERS').subjects).toMatchObject([
    { name: 'twins' },
  ]);
  const engine = at(swarm.system.machines.world?.engines() ?? [], 2);
  engine.fault({ match: 'POST /swarm/leave', kind: 'hold', times: 1 });
  const decommission = swarm.succeed('decommissionNodes', input);
  await until(() => engine.faultsLeft() === 0, 'the host is about to leave');
  // The dry run scans the host, which still has the stopped containers of the abandoned volumes.
  await swarm.dryRun('decommissionNodes', input);
  engine.clearFaults();
  await decommission;
  await swarm.waitForTasks('web', first, first, first, first);

  expect(await waitForProblem(swarm.system, 'TWO_WRITERS')).toMatchObject({
    what: 'several tasks of twins write to one volume',
    cause: expect.stringContaining(`volume twins_data on ${first.host.hostname}`),
    nextStep: { command: 'skep service scale twins=1' },
  });
  expect((await listProblems(swarm.system)).filter(({ kind }) => kind === 'TWO_WRITERS')).toHaveLength(1);
  const label = { key: 'skep.concurrent-writers', value: 'true' };
  await swarm.succeed('updateService', { service: 'twins', labels: [label] });
  await waitForProblemToEnd(swarm.system, 'TWO_WRITERS');
  await swarm.succeed('updateService', { service: 'twins', labels: [{ ...label, value: 'false' }] });
  await waitForProblem(swarm.system, 'TWO_WRITERS');
  await swarm.succeed('scaleService', { services: [{ service: 'twins', replicas: 1 }] });
  await waitForProblemToEnd(swarm.system, 'TWO_WRITERS');
});
