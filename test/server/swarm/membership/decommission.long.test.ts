// Tests that decommissionNodes picks the right steps for workers and managers, Ready or Down, with or without
// an agent. It uses simulated engines.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../lab/host.ts';
import { findCommandsStartedTwice } from '../../../support/agent-journal.ts';
import { at } from '../../../support/at.ts';
import { findAuditFaults, readExternalChanges } from '../../../support/audit-log.ts';
import { changeNode, listNodes } from '../../../support/docker.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import {
  readOperation,
  runIntoDeadline,
  startOperation,
  waitForAgents,
  waitForOperation,
} from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import {
  createService,
  ignoreSigtermCommand,
  listRunningTasks,
  removeServices,
} from '../../../support/services.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe('decommissionNodes, on SIMULATED engines', () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let manager: LabHost;
  const member = (index: number): Member => at(system.members, index);
  /** By hostname; of several the one that is not Down. */
  const idOf = async ({ host }: Member): Promise<string> => {
    const found = (await listNodes(manager)).filter(
      ({ Description }) => Description.Hostname === host.hostname,
    );
    return (found.find(({ Status }) => Status.State === 'ready') ?? at(found, 0)).ID;
  };
  const localState = async ({ host }: Member): Promise<string> =>
    (await createEngineApi(host).get('/info')).Swarm.LocalNodeState;
  const listed = async (id: string): Promise<boolean> =>
    (await listNodes(manager)).some(({ ID }) => ID === id);
  const nodeState = (id: string, state: string) =>
    until(
      async () => (await listNodes(manager)).find(({ ID }) => ID === id)?.Status.State === state,
      `${id} is ${state}`,
      60_000,
    );
  const join = async (joining: Member, role = 'WORKER') => {
    const done = await perform('joinHosts', { cluster, hosts: [{ host: joining.hostId }], role });
    expect(done).toMatchObject({ state: 'SUCCEEDED' });
    return idOf(joining);
  };
  /** Outer steps alone. */
  const outer = ({ steps }: Record<string, any>, of: readonly string[]): string[] =>
    steps
      .filter(
        ({ name, target }: any) =>
          ['drain', 'demote', 'leave', 'await down', 'remove'].includes(name) && of.includes(target),
      )
      .map(({ name, state }: any) => `${name}: ${state}`);

  beforeAll(async () => {
    system = await startSystem({
      processes: 'server',
      canFreezeClock: true,
      engines: { kind: 'simulated', version: '28.5', speed: 6 },
      hosts: 5,
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm({ managers: 3 });
    manager = member(0).host;
  });
  afterAll(() => system?.stop());

  it('refuses a loss of quorum, of fault tolerance or of the last manager, an id prefix, and a key that lacks a permission', async () => {
    const managers = await Promise.all([0, 1, 2].map((index) => idOf(member(index))));
    expect(await perform('decommissionNodes', { cluster, nodes: managers })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'LAST_MANAGER' },
    });
    for (const dryRun of [true, false])
      expect(await perform('decommissionNodes', { cluster, nodes: [at(managers, 1)], dryRun })).toMatchObject(
        {
          state: 'REFUSED',
          failure: { code: 'NO_FAULT_TOLERANCE' },
          impact: { managersBefore: 3, managersAfter: 2, toleratesAfter: 0, tasksMoving: 0 },
        },
      );
    const worker = await idOf(member(4));
    expect(await perform('decommissionNodes', { cluster, nodes: [worker.slice(0, 20)] })).toMatchObject({
      failure: { code: 'NOT_FOUND' },
    });
    const { payload } = await perform('createApiKey', {
      name: 'remover',
      role: 'VIEWER',
      permissions: ['node:remove', 'node:availability', 'host:leave'],
    });
    const remover = createPerform(system.server.url, payload.key);
    const preview = await remover('decommissionNodes', { cluster, nodes: [worker], dryRun: true });
    expect(preview).toMatchObject({ state: 'SUCCEEDED' });
    const refused = await remover('decommissionNodes', { cluster, nodes: [worker, await idOf(member(0))] });
    expect(refused).toMatchObject({ state: 'REFUSED', failure: { code: 'FORBIDDEN' } });
    expect(refused.failure.message).toContain('node:demote');
    expect(await listed(worker)).toBe(true);
  });

  it('a worker with an agent is drained, leaves, is Down and is removed; its tasks were moved first', async () => {
    const id = await idOf(member(4));
    await createService(manager, {
      name: 'web',
      command: ignoreSigtermCommand,
      template: { Placement: { Constraints: ['node.role == worker'] } },
      replicas: 2,
    });
    await until(async () => (await listRunningTasks(manager, id)).length === 1, 'a task runs there');
    const done = await perform('decommissionNodes', { cluster, nodes: [id], waitSeconds: 60 });
    expect(done).toMatchObject({
      state: 'SUCCEEDED',
      impact: { tasksMoving: 1, managersBefore: 3, managersAfter: 3 },
      progress: { done: 1, total: 1, unit: 'tasks' },
    });
    expect(outer(done, [id, member(4).hostId])).toEqual([
      'drain: SUCCEEDED',
      'demote: SKIPPED',
      'leave: SUCCEEDED',
      'await down: SUCCEEDED',
      'remove: SUCCEEDED',
    ]);
    expect(done.observedAt).not.toBeNull();
    expect(await localState(member(4))).toBe('inactive');
    expect(await listed(id)).toBe(false);
    expect(await listRunningTasks(manager, await idOf(member(3)))).toHaveLength(2);
    await removeServices(manager);
  });

  it('a manager is demoted before it leaves', async () => {
    await join(member(4), 'MANAGER');
    const id = await idOf(member(4));
    const done = await perform('decommissionNodes', {
      cluster,
      nodes: [member(4).host.hostname],
      waitSeconds: 90,
    });
    expect(done).toMatchObject({ state: 'SUCCEEDED', impact: { managersBefore: 4, managersAfter: 3 } });
    expect(outer(done, [id, member(4).hostId])).toEqual([
      'drain: SUCCEEDED',
      'demote: SUCCEEDED',
      'leave: SUCCEEDED',
      'await down: SUCCEEDED',
      'remove: SUCCEEDED',
    ]);
    expect(await localState(member(4))).toBe('inactive');
    expect(await listed(id)).toBe(false);
  });

  it('a Down manager is demoted and removed; drain and leave are skipped, with the reason', async () => {
    const id = await join(member(4), 'MANAGER');
    await member(4).host.powerOff();
    await nodeState(id, 'down');
    const done = await perform('decommissionNodes', { cluster, nodes: [id], waitSeconds: 90 });
    expect(done).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'ENGINE_NOT_TOLD', target: id }],
    });
    expect(done.warnings[0].message).toContain('its containers may still run');
    expect(done.warnings[0].message).toContain('run on it: docker swarm leave --force');
    expect(outer(done, [id, member(4).hostId])).toEqual([
      'drain: SKIPPED',
      'demote: SUCCEEDED',
      'leave: SKIPPED',
      'remove: SUCCEEDED',
    ]);
    for (const { name, state, detail } of done.steps)
      if (state === 'SKIPPED') expect(`${name}: ${detail}`).toContain(`${member(4).host.hostname} is Down`);
    expect(await listed(id)).toBe(false);
    // It comes back with a membership that nobody lists.
    await member(4).host.start();
    await until(async () => {
      const { host } = await system.graphql('query($id: ID!) { host(id: $id) { swarm { membership } } }', {
        id: member(4).hostId,
      });
      return host.swarm?.membership === 'ORPHANED';
    }, 'its host is orphaned');
    await createEngineApi(member(4).host).post('/swarm/leave?force=1');
    await until(async () => {
      const { host } = await system.graphql('query($id: ID!) { host(id: $id) { swarm { membership } } }', {
        id: member(4).hostId,
      });
      return host.swarm?.membership !== 'ORPHANED';
    }, 'Skep knows that it has left');
  });

  it.each(['WORKER', 'MANAGER'])(
    'a %s that the managers cannot reach, but its agent can: its host leaves, so that its containers end',
    async (role) => {
      const id = await join(member(4), role);
      await member(4).host.cut();
      await nodeState(id, 'down');
      const done = await perform('decommissionNodes', { cluster, nodes: [id], waitSeconds: 90 });
      expect(done).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
      expect(outer(done, [id, member(4).hostId])).toEqual([
        'drain: SKIPPED',
        role === 'MANAGER' ? 'demote: SUCCEEDED' : 'demote: SKIPPED',
        'leave: SUCCEEDED',
        'remove: SUCCEEDED',
      ]);
      expect(await localState(member(4))).toBe('inactive');
      expect(await listed(id)).toBe(false);
      await member(4).host.heal();
    },
  );

  it('removeNodes lets such a host leave too', async () => {
    const id = await join(member(4));
    await member(4).host.cut();
    await nodeState(id, 'down');
    expect(await perform('removeNodes', { cluster, nodes: [id] })).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [],
    });
    expect(await localState(member(4))).toBe('inactive');
    expect(await listed(id)).toBe(false);
    await member(4).host.heal();
  });

  it('a Ready node without an agent needs force, and its engine is not notified', async () => {
    const id = await idOf(member(3));
    await member(3).agent.stop();
    const refused = await until(async () => {
      const operation = await perform('decommissionNodes', { cluster, nodes: [id], dryRun: true });
      return operation.state === 'REFUSED' ? operation : null;
    }, 'the agent is gone');
    expect(refused).toMatchObject({ failure: { code: 'NODE_NOT_DOWN' } });
    const done = await perform('decommissionNodes', { cluster, nodes: [id], force: true });
    expect(done).toMatchObject({ state: 'SUCCEEDED' });
    expect(done.warnings.map(({ code }: any) => code)).toEqual(['ENGINE_NOT_TOLD', 'CONTAINERS_UNKNOWN']);
    expect(outer(done, [id, member(3).hostId])).toEqual([
      'drain: SUCCEEDED',
      'demote: SKIPPED',
      'leave: SKIPPED',
      'remove: SUCCEEDED',
    ]);
    expect(await listed(id)).toBe(false);
    await member(3).agent.start();
    await createEngineApi(member(3).host).post('/swarm/leave?force=1');
    await until(async () => (await localState(member(3))) === 'inactive', 'it has left');
    await waitForAgents(system.graphql);
  });

  it('resumes after the server was killed in any of its steps', async () => {
    for (const step of ['drain', 'demote', 'leave', 'await down', 'remove']) {
      await until(
        async () => {
          const { host } = await system.graphql(
            'query($id: ID!) { host(id: $id) { swarm { localState } } }',
            {
              id: member(4).hostId,
            },
          );
          return host.swarm?.localState === 'INACTIVE';
        },
        'the host is free',
        30_000,
      );
      const id = await join(member(4), 'MANAGER');
      const { id: operation } = await startOperation(system.graphql, 'decommissionNodes', {
        cluster,
        nodes: [id],
      });
      await until(
        async () =>
          (await readOperation(system.graphql, operation)).steps.some(({ name }: any) => name === step),
        `${step} is begun`,
        60_000,
      );
      await system.server.kill9();
      await system.server.start();
      const done = await waitForOperation(system.graphql, operation);
      expect({ step, state: done.state, failure: done.failure }).toEqual({
        step,
        state: 'SUCCEEDED',
        failure: null,
      });
      expect(await listed(id)).toBe(false);
      await waitForAgents(system.graphql);
    }
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
  });

  it('when cancelled during the drain, restores the availability and stops', async () => {
    const id = await join(member(4));
    await createService(manager, {
      name: 'web',
      command: ignoreSigtermCommand,
      template: { Placement: { Constraints: [`node.id == ${id}`] } },
    });
    await until(async () => (await listRunningTasks(manager, id)).length === 1, 'a task runs there');
    const done = await system.whileHolding('taskShutdown', async () => {
      const { id: operation } = await startOperation(system.graphql, 'decommissionNodes', {
        cluster,
        nodes: [id],
      });
      await until(
        async () =>
          (await readOperation(system.graphql, operation)).steps.some(
            ({ name }: any) => name === 'await empty',
          ),
        'it waits for its tasks',
      );
      await perform('cancelOperation', { id: operation });
      return waitForOperation(system.graphql, operation);
    });
    expect(done).toMatchObject({
      state: 'CANCELLED',
      targets: [{ state: 'SKIPPED', failure: { code: 'CANCELLED' } }],
    });
    const node = (await listNodes(manager)).find(({ ID }) => ID === id);
    expect(node).toMatchObject({ Spec: { Availability: 'active' }, Status: { State: 'ready' } });
    expect(await localState(member(4))).toBe('active');
    await removeServices(manager);
  });

  it('stops at the drain’s deadline, and the node stays a drained member', async () => {
    const id = await idOf(member(4));
    await createService(manager, {
      name: 'never',
      command: ignoreSigtermCommand,
      container: { StopGracePeriod: 3_600e9 },
      template: { Placement: { Constraints: [`node.id == ${id}`] } },
    });
    await until(async () => (await listRunningTasks(manager, id)).length === 1, 'a task runs there');
    const done = await runIntoDeadline(
      system,
      'decommissionNodes',
      { cluster, nodes: [id], deadlineSeconds: 1 },
      ({ name }) => name === 'await empty',
    );
    expect(done).toMatchObject({ state: 'FAILED', failure: { code: 'DRAIN_DEADLINE' } });
    expect(done.failure.message).toContain('never.1');
    expect(outer(done, [id, member(4).hostId])).toEqual(['drain: FAILED']);
    const node = (await listNodes(manager)).find(({ ID }) => ID === id);
    expect(node).toMatchObject({ Spec: { Availability: 'drain' }, Status: { State: 'ready' } });
    await removeServices(manager);
    // The engine lets its task go when it is started anew.
    await member(4).host.kill9();
    await member(4).host.start();
    await nodeState(id, 'ready');
  });

  it('refuses a manager whose removal would lose the quorum, even with force', async () => {
    const lost = await idOf(member(2));
    await member(2).host.powerOff();
    await nodeState(lost, 'down');
    for (const force of [true, false])
      expect(
        await perform('decommissionNodes', { cluster, nodes: [await idOf(member(1))], force, dryRun: true }),
      ).toMatchObject({ state: 'REFUSED', failure: { code: 'WOULD_LOSE_QUORUM' } });
    await member(2).host.start();
    await nodeState(lost, 'ready');
    await until(
      async () =>
        (await listNodes(manager)).every(
          ({ ManagerStatus }) => !ManagerStatus || ManagerStatus.Reachability === 'reachable',
        ),
      'it is reachable',
      60_000,
    );
  });

  it('when cancelled later, stops before its next step and reports the node’s state', async () => {
    const id = await idOf(member(4));
    const operation = await system.whileHolding('nodeDown', async () => {
      const { id: operation } = await startOperation(system.graphql, 'decommissionNodes', {
        cluster,
        nodes: [id],
      });
      await until(
        async () =>
          (await readOperation(system.graphql, operation)).steps.some(
            ({ name }: any) => name === 'await down',
          ),
        'it has left',
      );
      await perform('cancelOperation', { id: operation });
      return operation;
    });
    const done = await waitForOperation(system.graphql, operation);
    expect(done).toMatchObject({ state: 'CANCELLED' });
    expect(done.targets[0].failure.message).toContain('still listed');
    expect((await listNodes(manager)).find(({ ID }) => ID === id)?.Status.State).toBe('down');
    expect(await perform('decommissionNodes', { cluster, nodes: [id] })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect(await listed(id)).toBe(false);
  });

  it('leaves a consistent audit log', async () => {
    // The service was made and removed by this test, without Skep.
    const external = await readExternalChanges(system.graphql);
    expect(external.filter(({ targets }) => targets[0]?.kind !== 'SERVICE')).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });

  it('does not demote a node that docker promotes meanwhile, if the caller may not', async () => {
    const id = await join(member(4));
    const permissions = ['node:remove', 'node:availability', 'host:leave'];
    const { key } = (await perform('createApiKey', { name: 'scaler', role: 'VIEWER', permissions })).payload;
    const template = { Placement: { Constraints: [`node.id == ${id}`] } };
    await createService(manager, { name: 'slow', command: ignoreSigtermCommand, template });
    await until(async () => (await listRunningTasks(manager, id)).length === 1, 'a task runs there');
    const operation = await system.whileHolding('taskShutdown', async () => {
      const started = await startOperation(system.as(key), 'decommissionNodes', { cluster, nodes: [id] });
      await until(
        async () =>
          (await readOperation(system.graphql, started.id)).steps.some(
            ({ name }: any) => name === 'await empty',
          ),
        'it waits for its tasks',
      );
      await changeNode(manager, id, () => ({ Role: 'manager' }));
      await removeServices(manager);
      return started.id;
    });
    expect((await waitForOperation(system.graphql, operation)).failure).toMatchObject({
      code: 'FORBIDDEN',
      message: expect.stringContaining('is a manager now'),
    });
    expect((await listNodes(manager)).find(({ ID }) => ID === id)?.Spec.Role).toBe('manager');
  });
});
