// A rebuild names what keeps its services from starting. The tests run in order.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createService } from '../../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { type ListedProblem, listProblems, waitForProblem } from '../../../../support/wait-for-problem.ts';

describe('the obstacles of a rebuild, on simulated engines', () => {
  let system: System;
  let skep: CliRunner;
  let spare: Member;
  let rebuild: string;
  const skips = '--skip cleanup --skip report';
  const getWorker = () => at(system.machines.world?.engines() ?? [], 1);

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 3 });
    await system.formSwarm();
    skep = createAdminCli(system);
    const { host: manager, agent } = at(system.members, 0);
    expect(await skep('network create public')).toMatchObject({ code: 0 });
    await createService(manager, { name: 'web' });
    await createService(manager, { name: 'broken', command: ['sh', '-c', 'exit 3'] });
    for (const name of ['cleanup', 'report'])
      await createService(manager, {
        name,
        command: ['sh', '-c', 'exit 0'],
        template: {
          RestartPolicy: { Condition: 'any', Delay: 3_600e9 },
          Placement: { Constraints: [`node.hostname==${manager.hostname}`] },
        },
      });
    await until(
      async () =>
        (await system.graphql('{ services { edges { node { id } } } }')).services.edges.length === 4,
      'the services are known',
    );
    getWorker().leakNetwork('public');
    await system.server.stop();
    await agent.stop();
    await manager.powerOff();
    await system.server.start();
    await waitForProblem(system, 'CLUSTER_UNREACHABLE');
    spare = await system.enrol(await system.machines.addHost());
    const { hostname, address } = spare.host;
    expect(await skep(`swarm init --host ${hostname} --name next --advertise-addr ${address}`)).toMatchObject(
      { code: 0 },
    );
    rebuild = `cluster rebuild test --into next --confirm test --powered-off ${manager.hostname} ${skips}`;
    await until(async () => (await skep(`${rebuild} --dry-run`)).code === 0, 'the agents are back');
  });
  afterAll(() => system?.stop());

  it('refuses periodic services that fit no node, each on a line of its own', async () => {
    const { code, err } = await skep(`${rebuild.replace(skips, '')} --dry-run`);
    expect(code).toBe(3);
    expect(err).toMatch(/^Error: cleanup fits no node of next: .*\nreport fits no node of next: /);
  });

  it('creates no service while a host has a network of the old swarm', async () => {
    const { code, err } = await skep(rebuild);
    const { hostname } = getWorker();
    expect(code).toBe(1);
    expect(err).toContain('STALE_NETWORK');
    expect(err).toContain(`would block new tasks: public on ${hostname}\n`);
    expect(err).toContain(`restart Docker on ${hostname} (systemctl restart docker)`);
    expect(await callDocker(spare.host, 'GET', '/services')).toEqual([]);
  });

  it('lists the stopped rebuild as a problem, with the command that continues it', async () => {
    const hasStopped = ({ cause }: ListedProblem): boolean => cause.startsWith('it stopped');
    expect(await waitForProblem(system, 'REBUILD_UNFINISHED', hasStopped)).toMatchObject({
      severity: 'ERROR',
      nextStep: { command: `skep ${rebuild}` },
    });
  });

  it('continues after a restart of the engine, and prints why a service does not run', async () => {
    await getWorker().stop();
    // Until the server knows of the outage, a dry run succeeds on the worker's earlier report.
    const query = `{ host(id: "${at(system.members, 1).hostId}") { engine { id } } }`;
    await until(async () => (await system.graphql(query)).host.engine === null, 'the outage is reported');
    await getWorker().start();
    await until(async () => (await skep(`${rebuild} --dry-run`)).code === 0, 'the worker is back');
    const child = skep.start(rebuild);
    onTestFinished(() => void child.kill('SIGKILL'));
    let progress = '';
    child.stderr?.on('data', (text) => {
      progress += text;
    });
    await until(
      () => progress.includes('waits: broken: task: non-zero exit (3)') || expect.fail(progress),
      'it prints the reason',
    );
    expect(progress).toMatch(/^\[\d\/\d\] create service broken$/m);
    expect(progress).not.toContain('RUNNING');
    await waitForProblem(system, 'REBUILD_UNFINISHED', ({ nextStep }) =>
      nextStep.command.startsWith('skep op wait'),
    );
    expect((await listProblems(system)).map(({ kind }) => kind)).not.toContain('AGENT_SILENT');
  });
});
