// Periodic and one-time services in lists, problems and drains. The tests run in order, also on real engines.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { type DrainFixture, startDrainFixture } from '../../../support/drain-fixture.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { createProblemLog, type ProblemLog } from '../../../support/problem-log.ts';
import { createService } from '../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { until } from '../../../support/until.ts';

let lab: DrainFixture;
let skep: CliRunner;
let problems: ProblemLog;

const exitWith = (code: number): string[] => ['sh', '-c', `sleep 1; exit ${code}`];
const waitForRunState = (id: string, state: string): Promise<unknown> =>
  until(
    async () => {
      const query =
        'query($cluster: ID!, $id: ID!) { service(cluster: $cluster, id: $id) { runStatus { state } } }';
      const { service } = await lab.system.graphql(query, { cluster: lab.cluster, id });
      return service?.runStatus?.state === state;
    },
    `${id} is ${state}`,
    60_000,
  );

beforeAll(async () => {
  lab = await startDrainFixture({ hosts: 2 });
  skep = createAdminCli(lab.system);
  problems = createProblemLog(lab.system, skep);
  const create = (name: string, RestartPolicy: object, replicas = 1) =>
    createService(at(lab.system.members, 0).host, {
      name,
      command: exitWith(0),
      replicas,
      template: { RestartPolicy },
    });
  await lab.setAvailability(0, 'pause');
  await create('cleanup', { Condition: 'any', Delay: 86_400e9 });
  await create('migrate', { Condition: 'on-failure' });
  await create('backup', { Condition: 'none' }, 0);
  await waitForRunState('cleanup', 'WAITING');
  await waitForRunState('migrate', 'COMPLETED');
  await waitForRunState('backup', 'IDLE');
  await until(
    async () => (await lab.getTasks('cleanup')).every(({ NodeID }) => NodeID),
    'the next run has a node',
  );
  await lab.setAvailability(0, 'active');
});
afterAll(() => lab?.system.stop());

it('lists them by their state, and keeps Docker’s numbers in templates', async () => {
  expect((await skep('service ls')).out).toMatch(
    /backup +replicated +idle .*cleanup +replicated +periodic .*migrate +replicated +completed /s,
  );
  expect((await skep('service ls --format {{.Replicas}}')).out).toBe('0/0\n0/1\n0/1\n');
  expect((await skep('service inspect --pretty backup')).out).toMatch(
    /^Kind:\s+probably once \(it has 0 replicas/m,
  );
  expect((await skep('service ps cleanup')).err).toBe('');
});

it('drains their node without changing them or waiting for them', async () => {
  await lab.create('import', [1], { restart: 'none', labels: { 'skep.kind': 'once' } });
  const drain = await lab.perform('drainNodes', {
    nodes: [lab.ids[1]],
    graceful: true,
    deadlineSeconds: 100,
  });
  expect(drain).toMatchObject({ state: 'SUCCEEDED' });
  expect(drain.warnings).toContainEqual(
    expect.objectContaining({
      code: 'NOT_GRACEFUL',
      message: expect.stringContaining('import is a one-time service'),
    }),
  );
  for (const name of ['import', 'cleanup', 'migrate'])
    expect((await lab.inspect(name)).PreviousSpec).toBeUndefined();
  expect(await lab.getTasks('cleanup')).toContainEqual(
    expect.objectContaining({ DesiredState: 'ready', NodeID: lab.ids[1] }),
  );
  await lab.perform('removeService', { service: 'import' });
  await lab.setAvailability(1, 'active');
});

it('does not rebalance a periodic service', async () => {
  await lab.create('worker', [0], { replicas: 2, labels: { 'skep.kind': 'periodic' } });
  expect(await lab.perform('rebalanceCluster', { dryRun: true })).toMatchObject({
    state: 'SUCCEEDED',
    warnings: [],
  });
});

it('reports a failed run as one problem, until a run succeeds', async () => {
  const release = (code: number) =>
    lab.updateWithDocker('cleanup', (spec) => {
      spec.TaskTemplate.ContainerSpec.Command = exitWith(code);
    });
  await release(3);
  const failed = await problems.waitFor('RUN_FAILED');
  expect(failed).toMatchObject({
    what: 'the last run of cleanup failed',
    cause: 'its program ended with exit code 3',
  });
  await release(0);
  await problems.waitForNone();
  const listed = (await problems.history()).filter(
    ({ kind, what }) => kind !== 'NO_BACKUP' && /cleanup|migrate|backup/.test(what),
  );
  expect([...new Set(listed.map(({ id, kind }) => `${kind} ${id}`))]).toEqual([`RUN_FAILED ${failed.id}`]);
  // Depending on when Skep reads the two releases, the details of the problem can change while it is listed.
  expect(listed.map(({ change }) => change).join()).toMatch(/^ADDED(,UPDATED)*,REMOVED$/);
});

it('reports a server that exited with code 0, and its next step starts it', async () => {
  const endpoint = { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' }] };
  await lab.create('web', [0], { restart: 'on-failure', endpoint });
  const { ContainerID } = (at(await lab.getRunning('web'), 0).Status as any).ContainerStatus;
  await createEngineApi(at(lab.system.members, 0).host).post(`/containers/${ContainerID}/kill?signal=TERM`);
  const { nextStep } = await problems.waitFor('RESTART_GIVEN_UP');
  expect((await skep('service ps web')).err).toContain('Start it again: skep service update --force web');
  expect(await problems.runStep(nextStep)).toMatchObject({ code: 0 });
  await problems.waitForNone();
});

it('remembers when a run ended, although the server and the engine restart', async () => {
  const readEnd = async (): Promise<string> => (at(await lab.getTasks('migrate'), 0).Status as any).Timestamp;
  const endedAt = await readEnd();
  const { host } = at(lab.system.members, 1);
  await lab.system.server.stop();
  await host.stop();
  await host.start();
  await until(async () => (await readEnd()) !== endedAt, 'the engine has changed the timestamp', 60_000);
  await lab.system.server.start();
  await waitForRunState('migrate', 'COMPLETED');
  // As a server, it has a problem that dates from the end of its task.
  await lab.updateWithDocker('migrate', (spec) => {
    spec.Labels = { 'skep.kind': 'server' };
  });
  await until(() => problems.find('RESTART_GIVEN_UP', 'migrate'), 'it is listed', 60_000);
  expect((await lab.system.graphql('{ problems { what since } }')).problems).toContainEqual({
    what: 'migrate has 0 of 1 tasks',
    since: new Date(endedAt).toISOString(),
  });
});
