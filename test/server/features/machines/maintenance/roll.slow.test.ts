// Tests rollMaintenance on simulated engines that do not fail: refusal, release, pause, cancellation, a stop
// on failure, and resumption after a server kill.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { at } from '../../../../support/at.ts';
import { findAuditFaults, readAudit, readExternalChanges } from '../../../../support/audit-log.ts';
import { listNodes } from '../../../../support/docker.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import {
  readOperation,
  startOperation,
  waitForAgents,
  waitForOperation,
} from '../../../../support/operations.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import {
  createService,
  ignoreSigtermCommand,
  listRunningTasks,
  removeServices,
} from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { type HookServer, startHookServer } from './hook-server.ts';

const meant = { reason: 'kernel update', override: ['NO_FAULT_TOLERANCE'] };

describe('rollMaintenance, on SIMULATED engines', () => {
  let system: System;
  let hook: HookServer;
  /** Read at each start of the server. */
  const env: Record<string, string> = {};
  let perform: Perform;
  let cluster: string;
  let manager: LabHost;
  /** Node ids: three managers, two workers. */
  let ids: string[];

  const availabilities = async (): Promise<string[]> => {
    const nodes = await listNodes(manager);
    return ids.map((id) => nodes.find(({ ID }) => ID === id)?.Spec.Availability ?? 'gone');
  };
  const allActive = ['active', 'active', 'active', 'active', 'active'];
  const roll = (input: Record<string, unknown>) =>
    startOperation(system.graphql, 'rollMaintenance', { cluster, ...input });
  const stateOf = (operation: Record<string, any>, id: string): string =>
    operation.targets.find((target: any) => target.id === id).state;
  /** Ids of the nodes that wait for a go-ahead. */
  const waiting = async (id: string): Promise<string[]> => {
    const { operation } = await system.graphql(
      'query($id: ID!) { operation(id: $id) { maintenance { nodes { id phase wentOn } } } }',
      { id },
    );
    return operation.maintenance.nodes.flatMap((node: any) =>
      node.phase === 'GO_AHEAD' && node.wentOn === null ? [node.id] : [],
    );
  };
  const waits = (id: string, nodes: readonly string[]) =>
    until(
      async () => JSON.stringify((await waiting(id)).sort()) === JSON.stringify([...nodes].sort()),
      `${nodes.length} nodes wait for a go-ahead`,
    );
  const waitForStepDetail = (id: string, what: RegExp) =>
    until(
      async () =>
        (await readOperation(system.graphql, id)).steps.some(
          ({ detail, endedAt }: any) => endedAt === null && what.test(detail ?? ''),
        ),
      `a step says ${what}`,
      60_000,
    );
  /** Does not wait for locks; answered when it has ended. */
  const impatient = async (mutation: string, input: Record<string, unknown>) => {
    const { id } = await startOperation(system.graphql, mutation, { ...input, waitSeconds: 0.2 });
    return waitForOperation(system.graphql, id);
  };
  const steer = (mutation: string, operation: string, more: Record<string, unknown> = {}) =>
    startOperation(system.graphql, mutation, { operation, waitSeconds: 30, ...more });

  beforeAll(async () => {
    hook = await startHookServer();
    env.SKEP_MAINTENANCE_HOOKS = `reboot=${hook.url}?token=not-for-records`;
    system = await startSystem({
      processes: 'server',
      canFreezeClock: true,
      engines: { kind: 'simulated', version: '28.5', speed: 4 },
      hosts: 5,
      env,
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm({ managers: 3 });
    manager = at(system.members, 0).host;
    const nodes = await createEngineApi(manager).nodes();
    ids = system.members.map(({ host }) => nodes[host.hostname].ID);
  });
  afterAll(async () => {
    await system?.stop();
    await hook?.stop();
  });
  afterEach(async () => {
    // What a failed test left open would stand in the way of the next.
    const open = await system.graphql(
      '{ operations(filter: { open: true, action: "rollMaintenance" }) { edges { node { id } } } }',
    );
    for (const { node } of open.operations.edges) {
      await startOperation(system.graphql, 'cancelOperation', { id: node.id });
      await waitForOperation(system.graphql, node.id);
    }
    await removeServices(manager);
    await perform('setNodeAvailability', { cluster, nodes: ids, availability: 'ACTIVE' });
  });

  it('refuses input that contradicts itself', async () => {
    const worker = [at(ids, 3)];
    for (const input of [
      { cluster },
      { cluster, nodes: worker, selector: { all: true } },
      { cluster, selector: {} },
      { cluster, selector: { all: true, role: 'WORKER' } },
      { cluster, nodes: worker, maxUnavailable: 0 },
      { cluster, nodes: worker, maxUnavailable: 101 },
      { cluster, nodes: worker, proceed: 'HOOK' },
      { cluster, nodes: worker, hook: 'reboot' },
      { cluster, nodes: worker, backDeadlineSeconds: 86_401 },
    ])
      expect(await perform.error('rollMaintenance', input)).toMatchObject({ code: 'BAD_USER_INPUT' });
  });

  it('refuses, with what is wrong and what to do', async () => {
    const all = { cluster, selector: { all: true } };
    expect(await perform('rollMaintenance', { ...all, dryRun: true })).toMatchObject({
      state: 'SUCCEEDED',
      guards: [],
      warnings: [{ code: 'NO_FAULT_TOLERANCE' }],
      impact: { toleratesBefore: 1, toleratesAfter: 0 },
    });
    for (const address of ['patch', hook.url])
      expect(
        await perform('rollMaintenance', { ...all, ...meant, proceed: 'HOOK', hook: address.slice(0, 50) }),
      ).toMatchObject({ state: 'REFUSED', failure: { code: 'NOT_FOUND', hint: 'it has reboot' } });
    expect(
      await perform('rollMaintenance', { cluster, selector: { labels: [{ key: 'no', value: 'such' }] } }),
    ).toMatchObject({ state: 'REFUSED', failure: { code: 'NOT_FOUND' } });
    expect(await perform('rollMaintenance', { ...all, ...meant, dryRun: true })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect(await availabilities()).toEqual(allActive);
    expect((await system.graphql('{ maintenanceHooks }')).maintenanceHooks).toEqual(['reboot']);
  });

  it('is guarded for the last active node, and during another drain', async () => {
    await perform('setNodeAvailability', { cluster, nodes: ids.slice(0, 4), availability: 'DRAIN' });
    expect(await perform('rollMaintenance', { cluster, nodes: [at(ids, 4)] })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'LAST_ACTIVE_NODE' },
    });
    await perform('setNodeAvailability', { cluster, nodes: ids, availability: 'ACTIVE' });
    const only = { Placement: { Constraints: [`node.id == ${at(ids, 3)}`] } };
    await createService(manager, { name: 'web', command: ignoreSigtermCommand, template: only });
    await until(async () => (await listRunningTasks(manager, at(ids, 3))).length === 1, 'it runs there');
    const drain = await system.whileHolding('taskShutdown', async () => {
      const drain = await startOperation(system.graphql, 'drainNodes', { cluster, nodes: [at(ids, 3)] });
      await until(async () => (await availabilities())[3] === 'drain', 'it is being drained');
      expect(await perform('rollMaintenance', { cluster, nodes: [at(ids, 4)] })).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'CONCURRENT_DRAIN' },
      });
      return drain;
    });
    await waitForOperation(system.graphql, drain.id);
  });

  it('is guarded on the host of the server itself', async () => {
    env.SKEP_OWN_HOST = at(system.members, 3).hostId;
    await system.server.stop();
    await system.server.start();
    await waitForAgents(system.graphql);
    perform = createPerform(system.server.url, system.server.adminKey);
    expect(await perform('rollMaintenance', { cluster, selector: { role: 'WORKER' } })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'HOSTS_SKEP' },
    });
    env.SKEP_OWN_HOST = 'none';
    await system.server.stop();
    await system.server.start();
    await waitForAgents(system.graphql);
    perform = createPerform(system.server.url, system.server.adminKey);
  });

  it('processes workers first and the leader last, one at a time, each when it is released', async () => {
    const { id } = await roll({ selector: { all: true }, ...meant });
    const order: string[] = [];
    for (let turn = 0; turn < 5; turn += 1) {
      const next = at(
        await until(async () => {
          const now = await waiting(id);
          return now.length > 0 ? now : null;
        }, 'one waits'),
        0,
      );
      order.push(next);
      const now = await availabilities();
      expect(now.filter((availability) => availability === 'drain')).toHaveLength(1);
      expect(now[ids.indexOf(next)]).toBe('drain');
      if (turn < 4) await waitForStepDetail(id, /in maintenance/);
      expect(await steer('proceedMaintenance', id, { nodes: [next] })).toMatchObject({ state: 'SUCCEEDED' });
    }
    expect(order.slice(0, 2).sort()).toEqual([at(ids, 3), at(ids, 4)].sort());
    expect(order.at(-1)).toBe(at(ids, 0));
    const done = await waitForOperation(system.graphql, id);
    expect(done).toMatchObject({ state: 'SUCCEEDED', progress: { done: 5, total: 5, unit: 'nodes' } });
    expect(await availabilities()).toEqual(allActive);
    expect(done.steps.find(({ name }: any) => name === 'go-ahead').detail).toBe(
      'first admin gave the go-ahead',
    );
    // The service was made and removed by this test, without Skep.
    const external = await readExternalChanges(system.graphql);
    expect(external.filter(({ targets }) => targets[0]?.kind !== 'SERVICE')).toEqual([]);
    expect((await readAudit(system.graphql, { operation: id })).map(({ phase }: any) => phase)).toEqual([
      'INTENT',
      'OUTCOME',
    ]);
  });

  it('refuses an unexpected go-ahead, and commands for a finished maintenance', async () => {
    const { id } = await roll({ nodes: [at(ids, 3), at(ids, 4)] });
    await until(async () => (await waiting(id)).length === 1, 'one waits');
    const [one] = await waiting(id);
    const other = ids.slice(3).find((each) => each !== one);
    expect(await steer('proceedMaintenance', id, { nodes: [other] })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NOT_WAITING' },
    });
    expect(await steer('proceedMaintenance', id, { nodes: [at(ids, 1)] })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NOT_FOUND' },
    });
    await steer('cancelOperation', id, { operation: undefined, id });
    await waitForOperation(system.graphql, id);
    for (const mutation of ['proceedMaintenance', 'pauseMaintenance', 'resumeMaintenance'])
      expect(await steer(mutation, id)).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'NOT_CANCELLABLE' },
      });
  });

  it('affects other operations: its node is busy, a parallel drain is guarded, and the managers cannot change', async () => {
    const { id } = await roll({ nodes: [at(ids, 1)], ...meant });
    await waits(id, [at(ids, 1)]);
    const node = { cluster, nodes: [at(ids, 1)], availability: 'ACTIVE' };
    const refused = await impatient('setNodeAvailability', node);
    expect(refused).toMatchObject({ failure: { code: 'BUSY' } });
    const { operation } = await system.graphql(
      `{ operation(id: "${refused.id}") { failure { nextSteps { command } } } }`,
    );
    expect(operation.failure.nextSteps[0].command).toBe('skep maintenance show');
    expect(await perform('drainNodes', { cluster, nodes: [at(ids, 3)] })).toMatchObject({
      failure: { code: 'CONCURRENT_DRAIN' },
    });
    expect(await impatient('demoteNodes', { cluster, nodes: [at(ids, 2)], ...meant })).toMatchObject({
      failure: { code: 'BUSY' },
    });
    await steer('proceedMaintenance', id);
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await perform('setNodeAvailability', node)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('when paused, finishes the nodes in progress and starts no other; when resumed, continues', async () => {
    const { id } = await roll({ nodes: [at(ids, 3), at(ids, 4)] });
    await until(async () => (await waiting(id)).length === 1, 'one waits');
    const [first] = await waiting(id);
    expect(await steer('pauseMaintenance', id)).toMatchObject({ state: 'SUCCEEDED' });
    await steer('proceedMaintenance', id);
    await waitForStepDetail(id, /^paused by first admin/);
    await until(
      async () => stateOf(await readOperation(system.graphql, id), String(first)) === 'SUCCEEDED',
      'done',
    );
    expect(await availabilities()).toEqual(allActive);
    await steer('resumeMaintenance', id);
    await until(async () => (await waiting(id)).length === 1, 'the other waits');
    await steer('proceedMaintenance', id);
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('when cancelled, restores the availability of nodes in progress and skips the others', async () => {
    await perform('setNodeAvailability', { cluster, nodes: [at(ids, 3)], availability: 'PAUSE' });
    const { id } = await roll({ nodes: ids.slice(2), maxUnavailable: 2, ...meant });
    await waits(id, ids.slice(3));
    await steer('cancelOperation', id, { operation: undefined, id });
    const end = await waitForOperation(system.graphql, id);
    expect(end.state).toBe('CANCELLED');
    expect(end.targets.map(({ state }: any) => state)).toEqual(['SKIPPED', 'SKIPPED', 'SKIPPED']);
    expect(await availabilities()).toEqual(['active', 'active', 'active', 'pause', 'active']);
  });

  it('starts another node once the previous one is observed in drain, and holds the drain lock until then', async () => {
    const { id } = await roll({ nodes: ids.slice(3), maxUnavailable: 2, ...meant });
    // Two active managers are left for the tasks; LAST_ACTIVE_NODE is below.
    await waits(id, ids.slice(3));
    const { operation } = await system.graphql(
      'query($id: ID!) { operation(id: $id) { steps { name target startedAt endedAt } } }',
      { id },
    );
    const drains = operation.steps.filter(({ name }: any) => name === 'drain');
    expect(drains).toHaveLength(2);
    const observeStep = operation.steps.find(
      ({ name, target }: any) => name === 'observe' && target === drains[0].target,
    );
    expect(Date.parse(drains[1].startedAt)).toBeGreaterThanOrEqual(Date.parse(observeStep.endedAt));
    await perform('cancelOperation', { id });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'CANCELLED' });
  });

  it('counts a node that another user drained, and waits for it', async () => {
    await perform('setNodeAvailability', { cluster, nodes: [at(ids, 4)], availability: 'DRAIN' });
    const { id } = await roll({ nodes: ids.slice(3) });
    await waits(id, [at(ids, 4)]);
    await steer('proceedMaintenance', id);
    await waitForStepDetail(id, /of the selection is in maintenance, drained or not Ready; at most 1 may be/);
    await perform('setNodeAvailability', { cluster, nodes: [at(ids, 4)], availability: 'ACTIVE' });
    await waits(id, [at(ids, 3)]);
    await steer('proceedMaintenance', id);
    const end = await waitForOperation(system.graphql, id);
    expect(end).toMatchObject({
      state: 'SUCCEEDED',
      warnings: expect.arrayContaining([expect.objectContaining({ code: 'ALREADY_UNAVAILABLE' })]),
    });
  });

  it('never drains the last active node, even if two may be unavailable at once', async () => {
    await perform('setNodeAvailability', { cluster, nodes: ids.slice(0, 3), availability: 'DRAIN' });
    const { id } = await roll({ nodes: ids.slice(3), maxUnavailable: 2 });
    await until(async () => (await waiting(id)).length === 1, 'one waits');
    await waitForStepDetail(id, /no Ready node would be ACTIVE/);
    await perform('setNodeAvailability', { cluster, nodes: [at(ids, 0)], availability: 'ACTIVE' });
    await waits(id, ids.slice(3));
    await steer('proceedMaintenance', id);
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('stops at the first failure: the node stays in drain, those in progress finish, and no other starts', async () => {
    const only = { Placement: { Constraints: [`node.id == ${at(ids, 3)}`] } };
    await createService(manager, { name: 'web', command: ignoreSigtermCommand, template: only });
    await until(async () => (await listRunningTasks(manager, at(ids, 3))).length === 1, 'it runs there');
    const id = await system.whileHolding('taskShutdown', async () => {
      // The deadline must not pass before the empty node is drained.
      const { id } = await system.withFrozenClock(async () => {
        const open = await roll({
          nodes: ids.slice(2),
          maxUnavailable: 2,
          drainDeadlineSeconds: 1,
          ...meant,
        });
        await waits(open.id, [at(ids, 4)]);
        return open;
      });
      await until(
        async () => stateOf(await readOperation(system.graphql, id), at(ids, 3)) === 'FAILED',
        'it failed',
      );
      return id;
    });
    await steer('proceedMaintenance', id);
    const end = await waitForOperation(system.graphql, id);
    expect(end).toMatchObject({ state: 'FAILED', failure: { code: 'PARTIAL' } });
    expect(
      Object.fromEntries(end.targets.map((one: any) => [one.id, `${one.state} ${one.failure?.code ?? ''}`])),
    ).toEqual({
      [at(ids, 2)]: 'SKIPPED NOT_BEGUN',
      [at(ids, 3)]: 'FAILED DRAIN_DEADLINE',
      [at(ids, 4)]: 'SUCCEEDED ',
    });
    expect(await availabilities()).toEqual(['active', 'active', 'active', 'drain', 'active']);
    const { operation } = await system.graphql(
      'query($id: ID!) { operation(id: $id) { targets { id name failure { hint retryable } } } }',
      { id },
    );
    const failed = operation.targets.find((target: any) => target.id === at(ids, 3));
    expect(failed.failure).toMatchObject({
      retryable: false,
      hint: expect.stringContaining(`--availability active ${failed.name}. Start the maintenance again`),
    });
  });

  it('HOOK: is called once per node and continues on 2xx; any other status or a timeout stops it', async () => {
    hook.respondWith(204);
    const done = await perform('rollMaintenance', {
      cluster,
      nodes: ids.slice(3),
      proceed: 'HOOK',
      hook: 'reboot',
    });
    expect(done).toMatchObject({ state: 'SUCCEEDED' });
    expect(hook.calls.map(({ body }) => body.node.id).sort()).toEqual(ids.slice(3).sort());
    expect(hook.calls[0]).toMatchObject({
      key: `${done.id}:${hook.calls[0]?.body.node.id}`,
      body: { operation: done.id, cluster, node: { role: 'WORKER' }, host: { name: expect.any(String) } },
    });
    for (const [response, why] of [
      [500, 'hook reboot answered 500'],
      [302, 'hook reboot answered 302'],
      ['hang up', 'hook reboot could not be reached'],
      ['never', 'hook reboot did not answer within 2 seconds'],
    ] as const) {
      // Only this case gets a short timeout: on a busy machine the others could run into it.
      if (response === 'never') {
        env.SKEP_MAINTENANCE_HOOK_SECONDS = '2';
        await system.server.stop();
        await system.server.start();
        await waitForAgents(system.graphql);
      }
      hook.respondWith(response);
      const failed = await perform('rollMaintenance', {
        cluster,
        nodes: [at(ids, 3)],
        proceed: 'HOOK',
        hook: 'reboot',
      });
      expect(failed).toMatchObject({ state: 'FAILED', failure: { code: 'HOOK_FAILED' } });
      expect(failed.failure.message).toContain(why);
      expect((await availabilities())[3]).toBe('drain');
      await perform('setNodeAvailability', { cluster, nodes: [at(ids, 3)], availability: 'ACTIVE' });
      const serialized = JSON.stringify([failed, await readAudit(system.graphql, { operation: failed.id })]);
      expect(serialized).not.toContain('not-for-records');
      expect(serialized).not.toContain('127.0.0.1');
    }
  });

  it.each([
    ['ACTIVE', 'active'],
    ['PAUSE', 'pause'],
    ['DRAIN', null],
  ])('advises restoring the earlier availability %s after a failure', async (availability, flagValue) => {
    const nodes = [at(ids, 3)];
    const { hostname } = at(system.members, 3).host;
    await perform('setNodeAvailability', { cluster, nodes, availability });
    hook.respondWith(500);
    const { id } = await perform('rollMaintenance', { cluster, nodes, proceed: 'HOOK', hook: 'reboot' });
    const { operation } = await system.graphql(
      'query($id: ID!) { operation(id: $id) { targets { failure { code hint } } } }',
      { id },
    );
    const restore = flagValue ? `, then run: skep node update --availability ${flagValue} ${hostname}` : '';
    const hint = `check the hook${restore}. Start the maintenance again for the remaining nodes`;
    expect(operation.targets).toEqual([{ failure: { code: 'HOOK_FAILED', hint } }]);
  });

  it('RESTART: continues only after the engine was observed going offline and returning', async () => {
    const { id } = await roll({ nodes: [at(ids, 3)], proceed: 'RESTART' });
    await waits(id, [at(ids, 3)]);
    const { host, hostId } = at(system.members, 3);
    // One that answers late was not restarted.
    const engine = at(system.machines.world?.engines() ?? [], 3);
    engine.fault({ match: 'GET /info', kind: 'delay', delayMs: 7_000 });
    engine.fault({ match: 'GET /_ping', kind: 'delay', delayMs: 7_000 });
    const failure = async () => {
      const query = 'query($id: ID!) { host(id: $id) { engineFailure } }';
      return (await system.graphql(query, { id: hostId })).host.engineFailure;
    };
    await until(
      async () => (await failure()) !== null,
      'its agent says that the engine does not answer',
      60_000,
    );
    engine.clearFaults();
    await until(async () => (await failure()) === null, 'the engine answers again', 60_000);
    const stoppedMs = Date.now();
    await host.stop();
    await waitForStepDetail(id, /does not answer/);
    expect((await availabilities())[3]).toBe('drain');
    await host.start();
    const end = await waitForOperation(system.graphql, id);
    expect(end).toMatchObject({ state: 'SUCCEEDED' });
    const { endedAt } = end.steps.find((step: any) => step.name === 'go-ahead');
    expect(Date.parse(endedAt)).toBeGreaterThanOrEqual(stoppedMs);
    expect((await availabilities())[3]).toBe('active');
  });

  it('NOT_BACK at the deadline, with the reason', async () => {
    const { id } = await roll({ nodes: [at(ids, 3)], backDeadlineSeconds: 2 });
    await waits(id, [at(ids, 3)]);
    const { host } = at(system.members, 3);
    await host.stop();
    await steer('proceedMaintenance', id);
    const end = await waitForOperation(system.graphql, id);
    expect(end).toMatchObject({ state: 'FAILED', failure: { code: 'NOT_BACK' } });
    expect(end.failure.message).toMatch(/does not answer/);
    await host.start();
    await until(
      async () => (await listNodes(manager)).every(({ Status }) => Status.State === 'ready'),
      'it is Ready again',
    );
  });

  it('NONE: drains and activates one after the other', async () => {
    const done = await perform('rollMaintenance', { cluster, selector: { role: 'WORKER' }, proceed: 'NONE' });
    expect(done).toMatchObject({ state: 'SUCCEEDED', targets: [{}, {}] });
    expect(await availabilities()).toEqual(allActive);
  });

  it('resumes after server kills, remembering the pause, released nodes and previous availabilities', async () => {
    await perform('setNodeAvailability', { cluster, nodes: [at(ids, 3)], availability: 'PAUSE' });
    const { id } = await roll({ nodes: ids.slice(1), maxUnavailable: 2, ...meant });
    const again = async (way: 'kill9' | 'stop' = 'kill9') => {
      await system.server[way]();
      await system.server.start();
      await waitForAgents(system.graphql);
    };
    await waits(id, ids.slice(3));
    await again();
    await waits(id, ids.slice(3));
    // It has its locks again before anybody else may have them.
    const other = { cluster, nodes: [at(ids, 3)], availability: 'ACTIVE' };
    expect(await impatient('setNodeAvailability', other)).toMatchObject({ failure: { code: 'BUSY' } });
    await steer('pauseMaintenance', id);
    await steer('proceedMaintenance', id, { nodes: [at(ids, 3)] });
    await again('stop');
    await until(
      async () => stateOf(await readOperation(system.graphql, id), at(ids, 3)) === 'SUCCEEDED',
      'the first is done',
    );
    await waitForStepDetail(id, /^paused by/);
    expect(await availabilities()).toEqual(['active', 'active', 'active', 'pause', 'drain']);
    await steer('proceedMaintenance', id);
    await steer('resumeMaintenance', id);
    for (const next of [1, 2]) {
      await until(async () => (await waiting(id)).length === 1, `manager ${next} waits`);
      await again();
      await until(async () => (await waiting(id)).length === 1, `manager ${next} waits still`);
      const released = at(await waiting(id), 0);
      await steer('proceedMaintenance', id);
      // The next manager may already wait by the first poll.
      await until(async () => !(await waiting(id)).includes(released), 'it goes on');
    }
    const end = await waitForOperation(system.graphql, id);
    expect(end).toMatchObject({ state: 'SUCCEEDED', progress: { done: 4, total: 4 } });
    expect(await availabilities()).toEqual(['active', 'active', 'active', 'pause', 'active']);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});
