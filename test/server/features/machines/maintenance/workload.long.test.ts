// Tests how a maintenance protects services: it waits for them, and pins those with local data.

import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { addTemporaryChange, toConstraint } from '../../../../../shared/temporary-changes.ts';
import { readAudit } from '../../../../support/audit-log.ts';
import { type DrainFixture, localVolume, startDrainFixture } from '../../../../support/drain-fixture.ts';
import { enginesLabel } from '../../../../support/engines.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { until } from '../../../../support/until.ts';

describe(`the services in a maintenance, on ${enginesLabel}`, () => {
  let lab: DrainFixture;
  const toInput = (more: object = {}) => ({ nodes: lab.ids.slice(1), proceed: 'NONE', ...more });
  const proceed = (operation: string, more: object = {}) =>
    createPerform(lab.system.server.url, lab.system.server.adminKey)('proceedMaintenance', {
      operation,
      ...more,
    });
  const setCommand = (name: string, Command: readonly string[]) =>
    lab.updateWithDocker(name, ({ TaskTemplate }) => Object.assign(TaskTemplate.ContainerSpec, { Command }));
  const waitForProblem = (kind: string) =>
    until(async () => {
      const { problems } = await lab.system.graphql('{ problems { kind nextStep { command } } }');
      return problems.find((problem: any) => problem.kind === kind);
    }, `${kind} is listed`);
  const failingCommand = ['sh', '-c', 'exit 3'];
  const workers = { Constraints: ['node.role==worker'] };

  beforeAll(async () => {
    lab = await startDrainFixture();
  });
  afterAll(() => lab?.system.stop());
  afterEach(() => lab.reset());

  /** Starts a maintenance of both workers, and breaks the service while the first one is drained. */
  const startAndBreak = async (name: string, more: object = {}): Promise<string> => {
    const id = await lab.start('rollMaintenance', toInput({ proceed: 'GO_AHEAD', ...more }));
    const { target } = await lab.waitForStep(id, 'go-ahead');
    await setCommand(name, failingCommand);
    await proceed(id, { nodes: [target] });
    return id;
  };

  it('shows the preview of the drains in its dry run', async () => {
    await lab.create('app', [1]);
    expect(await lab.perform('rollMaintenance', toInput({ dryRun: true }))).toMatchObject({
      impact: { servicesWithGap: ['app'], managersBefore: 1 },
      warnings: expect.arrayContaining([expect.objectContaining({ code: 'SERVICE_GAP' })]),
    });
  });

  it('takes the next node only when the services are complete, or the wait is overridden', async () => {
    await lab.create('agent', [0, 1, 2], { mode: { Global: {} }, update: { Parallelism: 0 } });
    const id = await startAndBreak('agent');
    const { target } = await lab.waitForStep(id, 'await services', 'agent has no running task on the node');
    expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active']);
    expect(await proceed(id)).toMatchObject({ failure: { code: 'NOT_WAITING' } });
    expect(await proceed(id, { nodes: [target] })).toMatchObject({
      failure: { code: 'WORKLOAD_INCOMPLETE' },
    });
    await proceed(id, { nodes: [target], override: ['WORKLOAD_INCOMPLETE'], reason: 'known' });
    await lab.waitForStep(id, 'go-ahead');
    await proceed(id);
    // The service was already broken when the second node began.
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('fails at the deadline with the cause, and leaves the next node alone', async () => {
    await lab.create('app', [1, 2], { placement: workers, update: { Parallelism: 0 } });
    const failed = await lab.finish(await startAndBreak('app', { workloadDeadlineSeconds: 12 }));
    expect(failed.targets).toMatchObject([
      {
        state: 'FAILED',
        failure: { code: 'WORKLOAD_INCOMPLETE', message: expect.stringMatching(/app .*exit \(3\)/) },
      },
      { state: 'SKIPPED' },
    ]);
  });

  it('records the override of a check that fails only after the validation', async () => {
    await lab.create('app', [1, 2], { placement: workers, update: { Parallelism: 0 } });
    const override = ['WORKLOAD_INCOMPLETE'];
    const input = { nodes: [lab.ids[1]], override, reason: 'known', workloadDeadlineSeconds: 12 };
    const id = await startAndBreak('app', input);
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED', guards: [] });
    expect(await readAudit(lab.system.graphql, { operation: id, overriddenChecks: override })).toHaveLength(
      1,
    );
  });

  it('does not take two nodes of one service at the same time while it is incomplete', async () => {
    await lab.create('app', [1, 2], { placement: workers });
    const id = await lab.system.whileHolding('taskShutdown', async () => {
      const id = await lab.start('rollMaintenance', toInput({ maxUnavailable: 2, proceed: 'GO_AHEAD' }));
      await lab.waitForStep(id, 'await turn', 'app runs 1 of 2 tasks');
      return id;
    });
    await lab.cancel(id);
    await lab.finish(id);
  });

  it('lets the second node wait for the first if a graceful drain of both would stop a service', async () => {
    await lab.create('app', [1, 2], { placement: workers });
    const input = toInput({ maxUnavailable: 2, graceful: true, proceed: 'GO_AHEAD' });
    const id = await lab.start('rollMaintenance', input);
    await lab.waitForStep(id, 'await turn', 'the tasks of app would stop');
    for (const { host } of lab.system.members.slice(1)) {
      await lab.waitForStep(id, 'go-ahead', host.hostname);
      expect(await lab.getNodes('app')).toHaveLength(2);
      await proceed(id);
    }
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('names the permission for a pin first, and does not suggest giving up the data', async () => {
    await lab.create('db', [1], { container: localVolume });
    const { url, adminKey } = lab.system.server;
    const account = { name: 'patcher', role: 'VIEWER', permissions: ['maintenance:run'] };
    const { key } = (await createPerform(url, adminKey)('createApiKey', account)).payload;
    const { failure } = await lab.perform('rollMaintenance', toInput({ graceful: true }), key);
    expect(failure).toMatchObject({
      code: 'LOCAL_DATA',
      message: expect.stringMatching(
        /^to keep db with its data, [^;]*skep key update patcher .*service:write/,
      ),
    });
    expect(failure.message).not.toContain('disposable');
  });

  it('pins a service with local data, so that it returns with its node, moves the others, and rebalances them', async () => {
    const specs = [
      await lab.create('db', [1], { container: localVolume }),
      await lab.create('web', [1, 2], { placement: workers }),
    ];
    expect(await lab.perform('rollMaintenance', toInput({ graceful: true, rebalance: true }))).toMatchObject({
      state: 'SUCCEEDED',
    });
    for (const spec of specs) await lab.expectRestored(spec);
    expect(await lab.getNodes('web')).toEqual([1, 2]);
    expect(await lab.getNodes('db')).toEqual([1]);
    const nodeIds = (await lab.getTasks('db')).flatMap(({ NodeID }) => NodeID ?? []);
    expect(nodeIds).toEqual([lab.ids[1], lab.ids[1]]);
  });

  it('explains a pinned service by the maintenance, and fails if docker removed its pin', async () => {
    const spec = await lab.create('db', [1], { container: localVolume });
    const id = await lab.start(
      'rollMaintenance',
      toInput({ nodes: [lab.ids[1]], graceful: true, proceed: 'GO_AHEAD' }),
    );
    await lab.waitForStep(id, 'go-ahead');
    const problem = await until(async () => {
      const { problems } = await lab.system.graphql(
        '{ problems { severity isPlanned what cause nextStep { command } } }',
      );
      return problems.find(({ nextStep }: any) => nextStep.command?.startsWith('skep maintenance proceed'));
    }, 'the problem of db points to the maintenance');
    const hostname = lab.system.members[1]?.host.hostname;
    expect(problem).toMatchObject({
      severity: 'WARNING',
      isPlanned: true,
      what: `db is stopped for the maintenance of ${hostname}`,
      cause: expect.stringContaining(`stays with its data on ${hostname}`),
    });
    await lab.updateWithDocker('db', (next) => Object.assign(next, spec));
    await until(async () => (await lab.getNodes('db')).some((node) => node !== 1), 'db runs elsewhere');
    await proceed(id);
    expect(await lab.finish(id)).toMatchObject({
      state: 'FAILED',
      failure: { code: 'LOCAL_DATA' },
      warnings: expect.arrayContaining([expect.objectContaining({ code: 'TEMPORARY_CHANGE_REMOVED' })]),
    });
  });

  it('reports a node that docker activated, and leaves it drained if docker drains it again', async () => {
    const id = await lab.start('rollMaintenance', toInput({ nodes: [lab.ids[1]], proceed: 'GO_AHEAD' }));
    await lab.waitForStep(id, 'go-ahead', 'is drained');
    await lab.setAvailability(1, 'active');
    await lab.waitForStep(id, 'go-ahead', 'may run tasks again');
    await lab.setAvailability(1, 'drain');
    await lab.cancel(id);
    expect(await lab.finish(id)).toMatchObject({
      state: 'CANCELLED',
      warnings: [{ code: 'NOT_DRAINED' }, { code: 'CHANGED_SINCE' }],
    });
    expect(await lab.getAvailabilities()).toEqual(['active', 'drain', 'active']);
  });

  it('moves replicas again that it has gathered on one node, and still pins a single one', async () => {
    await lab.create('app', [1, 2], {
      container: localVolume,
      placement: workers,
      restart: 'none',
      labels: { 'skep.kind': 'server' },
    });
    await lab.create('db', [2], { container: localVolume });
    const input = toInput({ graceful: true, override: ['LOCAL_DATA'], reason: 'uploads' });
    expect(await lab.perform('rollMaintenance', input)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await lab.getNodes('app')).toEqual([1, 1]);
    expect(await lab.getNodes('db')).toEqual([2]);
  });

  it('warns of a server on another node that has stopped for good meanwhile', async () => {
    await lab.create('app', [2]);
    await until(
      async () => (await createAdminCli(lab.system)('service ls')).out.includes('1/1'),
      'Skep has read the task',
    );
    const id = await lab.start('rollMaintenance', toInput({ nodes: [lab.ids[1]], proceed: 'GO_AHEAD' }));
    await lab.waitForStep(id, 'go-ahead');
    await lab.updateWithDocker('app', (spec) => {
      spec.Labels = { 'skep.kind': 'server' };
      spec.TaskTemplate.RestartPolicy = { Condition: 'none' };
      spec.TaskTemplate.ContainerSpec.Command = failingCommand;
      spec.UpdateConfig = { Order: 'stop-first', FailureAction: 'continue' };
    });
    await waitForProblem('RESTART_GIVEN_UP');
    await proceed(id);
    expect(JSON.stringify((await lab.finish(id)).warnings)).toContain(
      'app has stopped during the maintenance',
    );
  });

  it('suggests the way back to data only after the maintenance of its node', async () => {
    await lab.create('db', [1], { container: localVolume });
    const id = await lab.start('rollMaintenance', toInput({ nodes: [lab.ids[1]], proceed: 'GO_AHEAD' }));
    await lab.waitForStep(id, 'go-ahead');
    await until(
      async () =>
        (await waitForProblem('DATA_LEFT_BEHIND')).nextStep.command.startsWith('skep maintenance proceed'),
      'the problem points to the maintenance',
    );
    await proceed(id);
    await lab.finish(id);
    await until(
      async () =>
        (await waitForProblem('DATA_LEFT_BEHIND')).nextStep.command.includes('skep service pin db --host'),
      'the way back is suggested',
    );
  });

  it('refuses replicas with local data if one of them could start on a node without any', async () => {
    await lab.create('db', [1, 2], { container: localVolume, replicas: 3 });
    expect(await lab.perform('rollMaintenance', toInput({ graceful: true }))).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'LOCAL_DATA', message: expect.stringContaining('more replicas there') },
    });
  });

  it('keeps an uneven number of replicas on the nodes with their data', async () => {
    const spec = await lab.create('app', [1, 2], { container: localVolume, placement: workers, replicas: 3 });
    expect(await lab.perform('rollMaintenance', toInput({ graceful: true }))).toMatchObject({
      state: 'SUCCEEDED',
    });
    await lab.expectRestored(spec);
    expect([
      [1, 1, 2],
      [1, 2, 2],
    ]).toContainEqual(await lab.getNodes('app'));
  });

  it('keeps a replica waiting through an update, and after a cancellation until its node is back', async () => {
    const spec = await lab.create('app', [1, 2], { container: localVolume });
    const input = toInput({ nodes: [lab.ids[1]], graceful: true, proceed: 'GO_AHEAD' });
    const id = await lab.start('rollMaintenance', input);
    await lab.waitForStep(id, 'go-ahead');
    const constraints = ['node.platform.os==linux'];
    await lab.perform('updateService', { service: 'app', constraints, detach: true });
    expect((await lab.inspect('app')).Spec.TaskTemplate.Placement).toEqual({
      Constraints: [...constraints, `node.ID!=${lab.ids[0]}`],
      MaxReplicas: 1,
    });
    await lab.cancel(id);
    expect(await lab.finish(id)).toMatchObject({ state: 'CANCELLED' });
    await until(
      async () => !(await lab.inspect('app')).Spec.TaskTemplate.Placement.MaxReplicas,
      'the hold ends',
    );
    spec.TaskTemplate.Placement.Constraints = constraints;
    expect((await lab.inspect('app')).Spec).toEqual(spec);
    expect(await lab.getNodes('app')).toEqual([1, 2]);
  });

  it('keeps a temporary constraint through --constraint, and removes it with --constraint-rm', async () => {
    const spec = await lab.create('db', [1]);
    const affinity = { kind: 'AFFINITY', nodeId: lab.ids[1] ?? '', operationId: 'unknown' } as const;
    await lab.updateWithDocker('db', (current) =>
      Object.assign(current, addTemporaryChange(current, affinity)),
    );
    const update = async (flags: string) => {
      expect(await createAdminCli(lab.system)(`service update ${flags} db`)).toMatchObject({ code: 0 });
      return (await lab.inspect('db')).Spec;
    };
    const [own, temporary] = ['node.platform.os==linux', toConstraint(affinity)];
    expect((await update(`--constraint ${own}`)).TaskTemplate.Placement.Constraints).toEqual([
      own,
      temporary,
    ]);
    const { TaskTemplate, Labels } = await update(`--constraint-rm ${temporary}`);
    expect([TaskTemplate.Placement.Constraints, Labels]).toEqual([[own], spec.Labels]);
  });

  it('warns of the pin that stays after a cancellation while the node is down', async () => {
    await lab.create('db', [1], { container: localVolume });
    const { host } = lab.system.members[1] ?? expect.unreachable();
    const id = await lab.start(
      'rollMaintenance',
      toInput({ nodes: [lab.ids[1]], graceful: true, proceed: 'GO_AHEAD' }),
    );
    await lab.waitForStep(id, 'go-ahead');
    await host.powerOff();
    await until(
      async () =>
        (await lab.system.graphql('{ clusters { counts { ready } } }')).clusters[0].counts.ready === 2,
      'the node is Down',
    );
    await lab.cancel(id);
    const { warnings } = await lab.finish(id);
    await host.start();
    await until(
      async () => !(await lab.inspect('db')).Spec.TaskTemplate.Placement.Constraints?.length,
      'the pin is removed',
      60_000,
    );
    expect(warnings.map(({ code }: any) => code)).toContain('TEMPORARY_CHANGE_LEFT');
  });

  it('keeps the pin while the node is away after a failure, and removes it once the task runs there', async () => {
    const spec = await lab.create('db', [1], { container: localVolume });
    const { host } = lab.system.members[1] ?? expect.unreachable();
    const id = await lab.start(
      'rollMaintenance',
      toInput({ nodes: [lab.ids[1]], graceful: true, proceed: 'GO_AHEAD', backDeadlineSeconds: 1 }),
    );
    await lab.waitForStep(id, 'go-ahead');
    await host.stop();
    await proceed(id);
    expect(await lab.finish(id)).toMatchObject({
      failure: { code: 'NOT_BACK' },
      warnings: expect.arrayContaining([expect.objectContaining({ code: 'TEMPORARY_CHANGE_LEFT' })]),
    });
    expect((await lab.inspect('db')).Spec.TaskTemplate.Placement.Constraints).toEqual([
      `node.ID==${lab.ids[1]}`,
    ]);
    const countRemovals = async (): Promise<number> =>
      (await readAudit(lab.system.graphql, { action: 'removeTemporaryChanges' })).filter(
        ({ outcome }) => outcome === 'SUCCEEDED',
      ).length;
    const earlierRemovals = await countRemovals();
    await host.start();
    await lab.setAvailability(1, 'active');
    await until(async () => (await countRemovals()) > earlierRemovals, 'the pin is removed', 120_000);
    await lab.expectRestored(spec);
    expect(await lab.getNodes('db')).toEqual([1]);
  });
});
