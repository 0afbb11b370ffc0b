// Tests the graceful drain: how tasks move, what it refuses, and what it restores. It also runs on real engines.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { type DrainFixture, localVolume, startDrainFixture } from '../../../support/drain-fixture.ts';
import { enginesLabel } from '../../../support/engines.ts';
import { createPerform } from '../../../support/perform.ts';
import { repetitions } from '../../../support/repetitions.ts';
import { gracefulCommand } from '../../../support/services.ts';
import { until } from '../../../support/until.ts';

/** Keeps an update running until the test ends it. */
const endlessMonitor = { Monitor: 36e11 };
const getCodes = ({ warnings }: Record<string, any>): string[] => warnings.map(({ code }: any) => code);

describe(`a graceful drain, on ${enginesLabel}`, () => {
  let lab: DrainFixture;
  const toInput = (more: object = {}) => ({ nodes: [at(lab.ids, 1)], graceful: true, ...more });
  const drain = (more: object = {}, key?: string) => lab.perform('drainNodes', toInput(more), key);
  const waitForReplacement = (name: string) =>
    until(
      async () => (await lab.getRunning(name)).find(({ NodeID }) => NodeID !== lab.ids[1]),
      `a replacement of ${name} runs`,
      60_000,
    );

  beforeAll(async () => {
    lab = await startDrainFixture();
  });
  afterAll(() => lab?.system.stop());
  afterEach(() => lab.reset());

  it('keeps a task of each service running, restarts no other task, and leaves the specs as they were', async () => {
    const specs = [
      await lab.create('spread', [1, 2]),
      await lab.create('pair', [1], { replicas: 2, placement: { Constraints: ['node.platform.os==linux'] } }),
      await lab.create('single', [1], { update: { Order: 'start-first' }, labels: { team: 'shop' } }),
    ];
    const staying = (await lab.getRunning('spread')).find(({ NodeID }) => NodeID === lab.ids[2]);
    const id = await lab.system.whileHolding('taskShutdown', async () => {
      const id = await lab.start('drainNodes', toInput());
      for (const name of ['pair', 'single']) {
        const tasks = await until(async () => {
          const listed = await lab.getTasks(name);
          return listed.some(({ DesiredState }) => DesiredState === 'shutdown') ? listed : null;
        }, `the first task of ${name} stops`);
        const serving = tasks.filter(
          (task) => task.DesiredState === 'running' && task.Status.State === 'running',
        );
        expect(serving, name).not.toEqual([]);
      }
      return id;
    });
    const drained = await lab.finish(id);
    expect(drained).toMatchObject({ state: 'SUCCEEDED' });
    expect(getCodes(drained)).not.toContain('REPLACEMENTS_PENDING');
    expect(await lab.getAvailabilities()).toEqual(['active', 'drain', 'active']);
    for (const spec of specs) {
      await lab.expectRestored(spec);
      expect(await lab.getNodes(spec.Name)).toHaveLength(spec.Mode.Replicated.Replicas);
      expect(await lab.getTasks(spec.Name)).toHaveLength(
        spec.Name === 'pair' ? 4 : spec.Name === 'spread' ? 3 : 2,
      );
    }
    expect((await lab.getRunning('spread')).map(({ ID }) => ID)).toContain(staying?.ID);
  });

  it('moves a service with host access, which neither the caller nor the agents may give', async () => {
    const spec = await lab.create('app', [1], { container: { CapabilityAdd: ['CAP_NET_ADMIN'] } });
    const admin = createPerform(lab.system.server.url, lab.system.server.adminKey);
    const { payload } = await admin('createApiKey', { name: 'mover', role: 'OPERATOR' });
    const drained = await drain({}, payload.key);
    expect(drained).toMatchObject({ state: 'SUCCEEDED' });
    expect(getCodes(drained)).not.toContain('NOT_GRACEFUL');
    expect(JSON.stringify(await lab.getRunning('app'))).toContain(`node.ID!=${lab.ids[1]}`);
    await lab.expectRestored(spec);
  });

  it('refuses to leave local data behind until the caller chooses', async () => {
    const spec = await lab.create('db', [1], { container: localVolume });
    const { Version } = await lab.inspect('db');
    const refused = await drain();
    expect(refused).toMatchObject({ state: 'REFUSED', failure: { code: 'LOCAL_DATA' } });
    expect(refused.failure.message).toContain(
      `the volume data on ${at(lab.system.members, 1).host.hostname}`,
    );
    expect(JSON.stringify(refused.warnings)).not.toContain('start-first');
    expect(await lab.inspect('db')).toMatchObject({ Version });
    expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active']);

    await lab.updateWithDocker('db', ({ Labels }) =>
      Object.assign(Labels, { 'skep.disposable-volumes': 'true' }),
    );
    expect(await drain({ dryRun: true })).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'SERVICE_GAP', message: expect.stringContaining('--update-order start-first db') }],
    });
    await lab.updateWithDocker('db', (next) => Object.assign(next, { Labels: {} }));
    expect(await drain({ override: ['LOCAL_DATA'], reason: 'it is a copy' })).toMatchObject({
      state: 'SUCCEEDED',
    });
    await lab.expectRestored(spec);
  });

  it.each(repetitions(['pause'], ['rollback']))(
    'restores the node and the services, and takes no other node, if a replacement fails, with the failure action %s',
    async (FailureAction) => {
      const other = await lab.create('other', [1], { update: { Order: 'start-first', ...endlessMonitor } });
      const spec = await lab.create('app', [1], {
        replicas: 2,
        update: { FailureAction, Delay: 36e11, ...endlessMonitor },
      });
      const id = await lab.start('drainNodes', toInput({ nodes: lab.ids.slice(1) }));
      const replacement = await waitForReplacement('app');
      const remaining = (await lab.getRunning('app')).find(({ NodeID }) => NodeID === lab.ids[1]);
      await lab.killTask(replacement);
      expect(await lab.finish(id)).toMatchObject({
        state: 'FAILED',
        targets: [
          {
            failure: {
              code: 'REPLACEMENT_FAILED',
              message: expect.stringMatching(/app failed: .*137.*is ACTIVE again/),
            },
          },
          { state: 'SKIPPED', failure: { code: 'NOT_BEGUN' } },
        ],
      });
      expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active']);
      await lab.expectRestored(spec);
      await lab.expectRestored(other);
      expect((await lab.getRunning('app')).map(({ ID }) => ID)).toContain(remaining?.ID);
    },
  );

  it('restores them after a cancellation, without stopping the tasks that are left', async () => {
    const spec = await lab.create('app', [1], { replicas: 2, update: { Delay: 36e11 } });
    const id = await lab.start('drainNodes', toInput());
    await waitForReplacement('app');
    await lab.cancel(id);
    expect(await lab.finish(id)).toMatchObject({ state: 'CANCELLED' });
    expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active']);
    await lab.expectRestored(spec);
    expect(await lab.getTasks('app')).toHaveLength(3);
    expect(await lab.getNodes('app')).toContain(1);
  });

  it('never writes to a service whose update is paused', async () => {
    await lab.create('app', [1], { replicas: 2, update: endlessMonitor });
    const earlier = (await lab.getRunning('app')).map(({ ID }) => ID);
    await lab.updateWithDocker('app', ({ TaskTemplate }) => Object.assign(TaskTemplate, { ForceUpdate: 1 }));
    await lab.killTask(
      await until(
        async () => (await lab.getRunning('app')).find(({ ID }) => !earlier.includes(ID)),
        'a new task runs',
        60_000,
      ),
    );
    await until(
      async () => (await lab.inspect('app')).UpdateStatus?.State === 'paused',
      'the update is paused',
      60_000,
    );
    const { Spec } = await lab.inspect('app');
    const nodeId = await until(async () => (await lab.getRunning('app'))[0]?.NodeID, 'a task runs');
    expect(await drain({ nodes: [nodeId] })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'UPDATE_PAUSED' },
    });
    expect(await lab.inspect('app')).toMatchObject({ Spec, UpdateStatus: { State: 'paused' } });
  });

  it('waits for a running job, which Swarm does not move, and says so', async () => {
    await lab.create('job', [1], {
      mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
      restart: 'none',
    });
    await until(
      async () => getCodes(await drain({ graceful: false, dryRun: true })).includes('JOB_RUNNING'),
      'a plain drain warns of the job',
    );
    const id = await lab.start('drainNodes', toInput());
    await lab.waitForStep(id, 'await empty', 'only jobs are left');
    const tasks = await lab.getTasks('job');
    expect(tasks).toMatchObject([{ DesiredState: 'complete', Status: { State: 'running' } }]);
    await lab.killTask(at(tasks, 0));
    expect(await lab.finish(id)).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'JOB_RUNNING', message: expect.stringContaining('waits for job to end') }],
    });
    expect((await lab.inspect('job')).PreviousSpec).toBeUndefined();
  });

  it('drains a service that the caller may not change the plain way, and says so', async () => {
    await lab.create('app', [1]);
    const { url, adminKey } = lab.system.server;
    const { payload } = await createPerform(url, adminKey)('createApiKey', {
      name: 'nodes only',
      role: 'VIEWER',
      permissions: ['node:availability'],
    });
    const warning = { code: 'NOT_GRACEFUL', message: expect.stringContaining('service:write') };
    for (const dryRun of [true, false])
      expect(await drain({ dryRun }, payload.key)).toMatchObject({
        state: 'SUCCEEDED',
        warnings: expect.arrayContaining([expect.objectContaining(warning)]),
      });
    expect((await lab.inspect('app')).PreviousSpec).toBeUndefined();
  });

  it('refuses to stop a service that no other node can take', async () => {
    await lab.create('app', [1], {
      placement: { Constraints: ['node.role==worker'] },
      update: { Order: 'start-first' },
    });
    await lab.setAvailability(2, 'pause');
    expect(await drain()).toMatchObject({ state: 'REFUSED', failure: { code: 'WORKLOAD_INCOMPLETE' } });
    await lab.setAvailability(2, 'active');
    await lab.updateWithDocker('app', ({ TaskTemplate }) =>
      TaskTemplate.Placement.Constraints.push(`node.id==${lab.ids[1]}`),
    );
    expect(await drain()).toMatchObject({ state: 'REFUSED', failure: { code: 'WORKLOAD_INCOMPLETE' } });
  });

  it('keeps its constraint through an update by Skep, adds it again after one by docker, and loses neither change', async () => {
    const spec = await lab.create('app', [1], { replicas: 3, update: { Delay: 36e11 } });
    const id = await lab.start('drainNodes', toInput());
    await waitForReplacement('app');
    const change = { constraints: ['node.platform.os==linux'], labels: [{ key: 'by', value: 'skep' }] };
    await lab.system.whileHolding('taskShutdown', async () => {
      await lab.perform('updateService', { service: 'app', detach: true, ...change });
      expect((await lab.inspect('app')).Spec).toMatchObject({
        Labels: { by: 'skep', [`skep.temporary.exclusion.${lab.ids[1]}`]: id },
        TaskTemplate: { Placement: { Constraints: ['node.platform.os==linux', `node.ID!=${lab.ids[1]}`] } },
      });
      spec.Labels = { by: 'docker' };
      spec.UpdateConfig.Delay = 1e6;
      spec.TaskTemplate.Placement = { Constraints: change.constraints };
      await lab.updateWithDocker('app', (next) => Object.assign(next, spec));
    });
    const drained = await lab.finish(id);
    expect(drained).toMatchObject({ state: 'SUCCEEDED' });
    expect(getCodes(drained)).toContain('TEMPORARY_CHANGE_REMOVED');
    await lab.expectRestored(spec);
  });

  it('keeps its constraint through a deployment of the stack', async () => {
    const deploy = (version: number, delay: string) =>
      lab.start('deployStack', {
        stack: 'shop',
        resolveImage: 'NEVER',
        files: [
          {
            name: 'stack.yml',
            content: JSON.stringify({
              services: {
                web: {
                  image: 'bb:1',
                  entrypoint: gracefulCommand,
                  environment: { VERSION: String(version) },
                  deploy: { replicas: 3, endpoint_mode: 'dnsrr', update_config: { monitor: '1s', delay } },
                },
              },
            }),
          },
        ],
      });
    for (const index of [0, 2]) await lab.setAvailability(index, 'pause');
    expect(await lab.finish(await deploy(1, '1h'))).toMatchObject({ state: 'SUCCEEDED' });
    for (const index of [0, 2]) await lab.setAvailability(index, 'active');
    const id = await lab.start('drainNodes', toInput());
    await waitForReplacement('shop_web');
    expect(await lab.finish(await deploy(2, '1ms'))).toMatchObject({ state: 'SUCCEEDED' });
    const drained = await lab.finish(id);
    expect(drained).toMatchObject({ state: 'SUCCEEDED' });
    expect(getCodes(drained)).not.toContain('TEMPORARY_CHANGE_REMOVED');
    const { Spec } = await lab.inspect('shop_web');
    expect(Spec.TaskTemplate.ContainerSpec.Env).toEqual(['VERSION=2']);
    expect(JSON.stringify(Spec)).not.toMatch(/skep\.temporary|node\.ID/);
  });

  it('can be undone, and leaves skep service rollback the previous version of the user', async () => {
    const first = await lab.create('app', [1]);
    await lab.updateWithDocker('app', ({ Labels }) => Object.assign(Labels, { version: '2' }));
    const drained = await drain();
    const undone = await createPerform(lab.system.server.url, lab.system.server.adminKey)('undoOperation', {
      id: drained.id,
    });
    expect(undone).toMatchObject({ state: 'SUCCEEDED' });
    expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active']);
    expect(await lab.perform('rollbackService', { service: 'app' })).toMatchObject({ state: 'SUCCEEDED' });
    const { Spec } = await lab.inspect('app');
    expect(Spec).toEqual({ ...first, TaskTemplate: { ForceUpdate: 0, ...first.TaskTemplate } });
  });

  it('names the replacements that do not run after a plain drain, and keeps such a node in the swarm', async () => {
    const spec = await lab.create('app', [1], { placement: { Constraints: ['node.role==worker'] } });
    await lab.setAvailability(2, 'pause');
    const drained = await drain({ graceful: false });
    expect(drained).toMatchObject({ state: 'SUCCEEDED' });
    expect(drained.warnings).toContainEqual(
      expect.objectContaining({
        code: 'REPLACEMENTS_PENDING',
        message: expect.stringContaining('app runs 0 of 1 tasks'),
      }),
    );
    expect(await lab.perform('decommissionNodes', toInput({ graceful: false }))).toMatchObject({
      state: 'FAILED',
      failure: { code: 'WORKLOAD_INCOMPLETE', message: expect.stringContaining('no suitable node') },
    });
    expect(await lab.getAvailabilities()).toEqual(['active', 'drain', 'pause']);
    await lab.expectRestored(spec);
  });

  it('decommissions a node gracefully, and one whose tasks cannot move only if overridden', async () => {
    const spec = await lab.create('app', [1], { placement: { Constraints: ['node.role==worker'] } });
    expect(await lab.perform('decommissionNodes', toInput())).toMatchObject({ state: 'SUCCEEDED' });
    await lab.expectRestored(spec);
    expect(await lab.getNodes('app')).toEqual([2]);
    const last = toInput({ nodes: [lab.ids[2]] });
    expect(await lab.perform('decommissionNodes', last)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'WORKLOAD_INCOMPLETE' },
    });
    const overridden = await lab.perform('decommissionNodes', {
      ...last,
      override: ['WORKLOAD_INCOMPLETE'],
      reason: 'sold',
    });
    expect(overridden).toMatchObject({ state: 'SUCCEEDED' });
    expect(getCodes(overridden)).toContain('WORKLOAD_INCOMPLETE');
  });
});

describe(`a graceful drain with agents that may not change services, on ${enginesLabel}`, () => {
  it('is refused before it changes anything', async ({ onTestFinished }) => {
    const lab = await startDrainFixture({ hosts: 2, agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default' }) });
    onTestFinished(() => lab.system.stop());
    await lab.create('app', [1]);
    expect(await lab.perform('drainNodes', { nodes: [lab.ids[1]], graceful: true })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NOT_ALLOWED', message: expect.stringContaining('a graceful drain changes services') },
    });
    expect(await lab.getAvailabilities()).toEqual(['active', 'active']);
  });
});
