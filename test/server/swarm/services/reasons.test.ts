// An operation reports why a service has not converged while it waits, and stops waiting once the service can
// no longer converge.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findPortDeadlock } from '../../../../server/swarm/services/plan/replacement.ts';
import { summarizeTaskErrors } from '../../../../server/swarm/services/rollout/task-errors.ts';
import { readOperation, runIntoDeadline, startOperation } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { gracefulCommand } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

it('a briefly new task does not hide why the previous ones failed', () => {
  const of = (state: string, error: string | null, createdAt: string) => ({
    slot: 1,
    state,
    error,
    createdAt,
  });
  const tasks = [of('NEW', null, '2026-01-02'), of('REJECTED', 'No such image: a:1', '2026-01-01')] as any[];
  const service = { mode: 'REPLICATED', networks: [], ports: [{}], resources: {} } as any;
  expect(summarizeTaskErrors(service, tasks, () => true)).toEqual(['No such image: a:1']);
  expect(summarizeTaskErrors(service, tasks.slice(0, 1), () => false)).toEqual([]);
  expect(summarizeTaskErrors(service, tasks.slice(0, 1), () => true)).toEqual([
    'waits for a free published port',
  ]);
});

it('an update that waits for the port of its old task is freed with new tasks only', () => {
  const service = {
    name: 'door',
    mode: 'GLOBAL',
    constraints: [],
    ports: [{ published: 80, protocol: 'tcp', mode: 'host' }],
    updateConfig: { order: 'start-first' },
  };
  const hintFor = (...states: string[]) => {
    const read = { service, tasks: states.map((state) => ({ state, nodeId: 'a' })) };
    return findPortDeadlock({ nodes: new Map() } as any, read as any, { ports: null } as any)?.hint;
  };
  expect(hintFor('RUNNING')).toMatch(/: skep service update --update-order stop-first door$/);
  expect(hintFor('RUNNING', 'PENDING')).toMatch(/ --update-order stop-first --force door$/);
});

describe('services that cannot run, on SIMULATED engines', () => {
  let system: System;
  let perform: Perform;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 2 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
  });
  afterAll(() => system?.stop());

  const service = (name: string, more: object = {}) => ({
    cluster,
    name,
    image: 'bb:1',
    command: gracefulCommand,
    endpointMode: 'DNSRR',
    updateConfig: { monitorSeconds: 0.1 },
    waitSeconds: 60,
    ...more,
  });
  /** What its steps say while it is waited for; then it is cancelled. */
  const expectWaitReason = async (input: Record<string, unknown>, text: string): Promise<void> => {
    const { id } = await startOperation(system.graphql, 'createService', { ...input, waitSeconds: 0 });
    await until(async () => {
      const query = 'query($id: ID!) { operation(id: $id) { state steps { detail waitReason } } }';
      const { steps, state } = (await system.graphql(query, { id })).operation;
      expect(state).toBe('RUNNING');
      return steps.some(
        ({ detail, waitReason }: any) => detail?.includes(text) && detail.endsWith(`: ${waitReason}`),
      );
    }, `it says ${text}`);
    await perform('cancelOperation', { id });
  };

  it('an image that cannot be pulled is reported immediately, not at the deadline', async () => {
    const { id } = await startOperation(
      system.graphql,
      'createService',
      service('pulled', { image: 'nosuch:1', replicas: 2, waitSeconds: 0 }),
    );
    await until(async () => {
      const { steps } = await readOperation(system.graphql, id);
      return steps.some(({ detail }: any) => detail?.includes('No such image: nosuch:1 (2 tasks)'));
    }, 'it says so');
    const failed = await until(async () => {
      const operation = await readOperation(system.graphql, id);
      return operation.state === 'FAILED' ? operation : null;
    }, 'it is given up');
    expect(failed.failure).toMatchObject({
      code: 'NOT_CONVERGED',
      // The managers start them again and again, each time after a delay.
      message: expect.stringMatching(/its image could not be pulled.*No such image: nosuch:1 \(2 tasks\)/),
      hint: expect.stringContaining('skep service ps pulled'),
    });
  });

  it('counts what fails now, not what ended before the change', async () => {
    const input = { command: ['false'], replicas: 2, restartPolicy: { condition: 'NONE' } };
    const before = await perform('createService', service('grown', input));
    expect(before.failure.message).toContain('non-zero exit (1) (2 tasks)');
    const after = await perform('scaleService', {
      cluster,
      services: [{ service: 'grown', replicas: 3 }],
      waitSeconds: 60,
    });
    // One task is new; the two of before say nothing of this change.
    expect(after.failure.message).toMatch(/non-zero exit \(1\)$/);
  });

  it('a task that succeeds and is not restarted is done', async () => {
    const once = { command: ['true'], replicas: 2, restartPolicy: { condition: 'NONE' } };
    expect(await perform('createService', service('once', once))).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('tasks that are not started again are not waited for', async () => {
    const input = { command: ['false'], restartPolicy: { maxAttempts: 2, delaySeconds: 0.1 } };
    const failed = await perform('createService', service('given-up', input));
    expect(failed).toMatchObject({ state: 'FAILED', failure: { code: 'NOT_CONVERGED' } });
    expect(failed.failure.message).toContain('are not restarted: task: non-zero exit (1)');
  });

  it('a task that ran out of memory is reported with its limit', async () => {
    const killed = {
      command: ['tail', '/dev/zero'],
      restartPolicy: { condition: 'NONE' },
      resources: { memoryLimitBytes: 50_000_000 },
    };
    const { failure } = await perform('createService', service('killed', killed));
    expect(failure.message).toContain(
      'non-zero exit (137): killed for lack of memory: it exceeded its memory limit of 47.68 MiB',
    );
    const { services } = await system.graphql(
      'query($cluster: ID!) { services(cluster: $cluster) { edges { node { name tasks { error } } } } }',
      { cluster },
    );
    const { node } = services.edges.find((edge: any) => edge.node.name === 'killed');
    expect(node.tasks[0].error).toBe('task: non-zero exit (137): killed for lack of memory');
  });

  it('a network without free addresses is named as the reason', async () => {
    const subnets = [{ subnet: '10.77.0.0/30' }];
    expect(await perform('createNetwork', { cluster, name: 'tiny', subnets })).toMatchObject({
      state: 'SUCCEEDED',
    });
    await expectWaitReason(
      service('addressless', { networks: ['tiny'], replicas: 3 }),
      'waits for an IP address, but the network tiny has no free IP address',
    );
  });

  it('errors from before the change are not reported as its reason', async () => {
    const image = { cluster, service: 'given-up', command: gracefulCommand, waitSeconds: 60 };
    expect(await perform('updateService', image)).toMatchObject({ state: 'SUCCEEDED' });
    const nowhere = { ...image, constraints: ['node.labels.disk == none'], args: ['x'], deadlineSeconds: 1 };
    const { failure } = await runIntoDeadline(
      system,
      'updateService',
      { ...nowhere, resolveImage: false, waitSeconds: 0 },
      ({ detail }) => detail?.includes('no suitable node'),
    );
    expect(failure.message).toContain('no suitable node');
    expect(failure.message).not.toContain('non-zero exit');
  });

  it('an update that could never start a new task is refused, with a working alternative', async () => {
    const published = {
      mode: 'GLOBAL',
      ports: [{ target: 80, published: 8080, mode: 'HOST' }],
      updateConfig: { order: 'START_FIRST', monitorSeconds: 0.1 },
    };
    expect(await perform('createService', service('door', published))).toMatchObject({ state: 'SUCCEEDED' });
    const update = { cluster, service: 'door', forceUpdate: true, dryRun: true };
    expect(await perform('updateService', update)).toMatchObject({
      state: 'REFUSED',
      failure: {
        message: expect.stringContaining('door publishes 8080/tcp'),
        hint: expect.stringContaining('skep service update --update-order stop-first door'),
      },
    });
    const stopFirst = { ...update, updateConfig: { order: 'STOP_FIRST' } };
    expect(await perform('updateService', stopFirst)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('an update that replaces all tasks at once warns, with the command that changes it', async () => {
    const all = service('all-at-once', { updateConfig: { parallelism: 0, monitorSeconds: 0.1 } });
    expect(await perform('createService', all)).toMatchObject({ state: 'SUCCEEDED' });
    const update = { cluster, service: 'all-at-once', forceUpdate: true, dryRun: true };
    const { warnings } = await perform('updateService', update);
    expect(warnings).toMatchObject([
      {
        code: 'ALL_AT_ONCE',
        message: expect.stringContaining('skep service update --update-parallelism 1 all-at-once'),
      },
    ]);
    const oneByOne = { ...update, updateConfig: { parallelism: 1 } };
    expect(await perform('updateService', oneByOne)).toMatchObject({ warnings: [] });
  });

  it('constraints that no node meets are reported in advance and in the outcome', async () => {
    const nowhere = service('everywhere', { mode: 'GLOBAL', constraints: ['node.labels.disk == ssd'] });
    const warnings = [
      {
        code: 'NO_NODE_FITS',
        message: expect.stringContaining('0 of 2 nodes'),
      },
    ];
    expect(await perform('createService', { ...nowhere, dryRun: true })).toMatchObject({ warnings });
    expect(await perform('createService', nowhere)).toMatchObject({ state: 'SUCCEEDED', warnings });
    // A key that there is not matches nothing.
    const unknown = { cluster, service: 'everywhere', constraints: ['node.disk != ssd'], dryRun: true };
    expect(await perform('updateService', unknown)).toMatchObject({
      warnings: [{ code: 'REMOVES_FROM_LIST' }, ...warnings],
    });
    const fitting = { ...unknown, constraints: ['node.labels.disk != ssd', 'node.labels.disk == ssd'] };
    expect(await perform('updateService', fitting)).toMatchObject({ warnings });
  });
});
