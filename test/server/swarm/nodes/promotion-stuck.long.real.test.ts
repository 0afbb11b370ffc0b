// Engine 20.10 enters the raft group only through the manager that it joined. Skep does not know that manager if the
// node joined with docker, so the promotion fails, and its hint must also help when that manager is gone.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { listNodes } from '../../../support/docker.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { waitForProblem } from '../../../support/wait-for-problem.ts';

it('the hint of a stuck promotion makes the host a manager', { timeout: 900_000 }, async () => {
  const system = await startSystem({ engines: { kind: 'real', version: '20.10' }, hosts: 3 });
  onTestFinished(() => system.stop());
  await system.formSwarm({ managers: 2 });
  const [first, second, worker] = [at(system.members, 0), at(system.members, 1), at(system.members, 2)];
  const skep = createAdminCli(system);
  const run = async (line: string): Promise<void> => {
    const { code, out, err } = await skep(`${line} --yes`);
    expect(code, `${line}\n${out}${err}`).toBe(0);
  };
  await run(`decommission ${worker.host.hostname}`);
  const { JoinTokens } = await createEngineApi(first.host).get('/swarm');
  await createEngineApi(worker.host).post('/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    RemoteAddrs: [`${first.host.address}:2377`],
    JoinToken: JoinTokens.Worker,
  });
  const waitUntilReady = () =>
    until(
      async () => (await listNodes(second.host)).every(({ Status }) => Status.State === 'ready'),
      'all nodes are Ready',
      120_000,
    );
  await waitUntilReady();
  await run(`decommission ${first.host.hostname}`);
  await waitUntilReady();

  const { err } = await skep(`node promote ${worker.host.hostname} --yes`);
  expect(err).toContain('PROMOTION_STUCK');
  expect(err).toContain('skep problems');
  const { nextStep } = await waitForProblem(system, 'NODE_DOWN');
  for (const command of nextStep.command.split(' && ')) await run(command.replace(/^skep /, ''));
  const managers = (await listNodes(second.host)).filter(({ ManagerStatus }) => ManagerStatus);
  expect(managers.map(({ ManagerStatus }) => ManagerStatus?.Reachability)).toEqual([
    'reachable',
    'reachable',
  ]);
});
