// Follows the hints of the promotions that bugs of Engine 20.10 prevent.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { listNodes } from '../../../support/docker.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { waitForProblem } from '../../../support/wait-for-problem.ts';

const createRunner =
  (skep: CliRunner) =>
  async (line: string): Promise<void> => {
    const { code, out, err } = await skep(`${line} --yes`);
    expect(code, `${line}\n${out}${err}`).toBe(0);
  };

// Skep cannot refuse this promotion, because it does not know the manager through which docker joined the node.
it('makes a manager of a node that joined through a removed manager', { timeout: 900_000 }, async () => {
  const system = await startSystem({ engines: { kind: 'real', version: '20.10' }, hosts: 3 });
  onTestFinished(() => system.stop());
  await system.formSwarm({ managers: 2 });
  const [first, second, worker] = [at(system.members, 0), at(system.members, 1), at(system.members, 2)];
  const skep = createAdminCli(system);
  const run = createRunner(skep);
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

it('makes a manager of the newest engine under a promoted manager of 20.10', {
  timeout: 900_000,
}, async () => {
  const system = await startSystem({ engines: { kind: 'real', version: '20.10' }, hosts: 2 });
  onTestFinished(() => system.stop());
  await system.formSwarm();
  const [first, second] = [at(system.members, 0).host, at(system.members, 1).host];
  const { host: newest } = await system.enrol(await system.machines.addHost('newest'));
  const skep = createAdminCli(system);
  const run = createRunner(skep);
  const promote = `node promote ${newest.hostname}`;
  const waitUntilPromotable = () =>
    until(() => run(`${promote} --dry-run`).then(() => true), 'the node can be promoted', 120_000, 1_000);
  await run(`swarm join --host ${newest.hostname}`);
  await run(`node promote ${second.hostname}`);
  await run(`node demote ${first.hostname}`);
  await waitUntilPromotable();

  const { err } = await skep(`${promote} --yes`);
  expect(err).toContain(`upgrade Docker on ${second.hostname} and then on ${newest.hostname}`);
  expect(err).toContain('no quorum while a manager restarts');
  expect(err).not.toContain('unlock key');
  for (const host of [second, newest]) {
    await host.stop();
    await host.start();
    await waitUntilPromotable();
  }
  await run(promote);
  expect(await createEngineApi(newest).get('/info')).toMatchObject({ Swarm: { ControlAvailable: true } });
});
