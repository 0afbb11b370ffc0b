// The main job on real engines, from init to leave, with a drain, a killed server and a killed agent on the way.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../lab/host.ts';
import { at } from '../support/at.ts';
import { findAuditFaults, readExternalChanges } from '../support/audit-log.ts';
import { listNodes } from '../support/docker.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { engines, enginesLabel } from '../support/engines.ts';
import { startOperation, waitForAgents, waitForOperation } from '../support/operations.ts';
import { createPerform, type Perform } from '../support/perform.ts';
import { createService, listRunningTasks, listTasks } from '../support/services.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe(`the main job on ${enginesLabel}`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let manager: LabHost;
  /** Node ids in the order of the hosts. */
  let ids: string[];

  const labelsOf = async (id: string): Promise<Record<string, string> | null | undefined> =>
    (await listNodes(manager)).find(({ ID }) => ID === id)?.Spec.Labels;

  beforeAll(async () => {
    system = await startSystem({ processes: 'all', engines, hosts: 3 });
    perform = createPerform(system.server.url, system.server.adminKey);
    manager = at(system.members, 0).host;
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
  }, 240_000);
  afterAll(() => system?.stop());

  it('forms a swarm, and the engines agree', async () => {
    cluster = await system.formSwarm();
    const nodes = await createEngineApi(manager).nodes();
    expect(Object.values(nodes).map(({ Spec, Status }: any) => [Spec.Role, Status.State])).toEqual(
      expect.arrayContaining([
        ['manager', 'ready'],
        ['worker', 'ready'],
        ['worker', 'ready'],
      ]),
    );
    ids = system.members.map(({ host }) => nodes[host.hostname].ID);
  });

  it('drains a node: it ends when the tasks run elsewhere', async () => {
    await createService(manager, { name: 'web', replicas: 3 });
    const drained = at(ids, 1);
    await until(
      async () => (await listRunningTasks(manager, drained)).length > 0,
      'a task runs on the node',
      60_000,
    );
    const operation = await perform('drainNodes', { cluster, nodes: [drained], waitSeconds: 60 });
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(await listRunningTasks(manager, drained)).toEqual([]);
    await until(
      async () => (await listTasks(manager)).filter(({ Status }) => Status.State === 'running').length === 3,
      'all three run again',
      60_000,
    );
    await perform('setNodeAvailability', { cluster, nodes: [drained], availability: 'ACTIVE' });
  });

  it('finishes a change when the server is killed', async () => {
    const { id } = await startOperation(system.graphql, 'updateNodeLabels', {
      cluster,
      nodes: ids,
      set: [{ key: 'server', value: 'killed' }],
    });
    await system.server.kill9();
    await system.server.start();
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    for (const node of ids) expect(await labelsOf(node)).toMatchObject({ server: 'killed' });
    await waitForAgents(system.graphql);
  });

  it('reports the true state when the manager’s agent is killed', async () => {
    const { agent } = at(system.members, 0);
    const { id } = await startOperation(system.graphql, 'updateNodeLabels', {
      cluster,
      nodes: ids,
      set: [{ key: 'agent', value: 'killed' }],
    });
    await agent.kill9();
    await agent.start();
    const { targets } = await waitForOperation(system.graphql, id);
    for (const { id: node, state } of targets)
      if (state === 'SUCCEEDED') expect(await labelsOf(node)).toMatchObject({ agent: 'killed' });
      else if (state === 'FAILED') expect(await labelsOf(node)).not.toHaveProperty('agent');
    await waitForAgents(system.graphql);
  });

  it('lets the hosts leave, and the audit log has each change once', async () => {
    const hosts = system.members.slice(1).map(({ hostId }) => hostId);
    const left = await perform('leaveSwarm', { hosts, waitSeconds: 120 });
    expect(left).toMatchObject({ state: 'SUCCEEDED', failure: null });
    for (const { host } of system.members.slice(1))
      expect((await createEngineApi(host).get('/info')).Swarm.LocalNodeState).toBe('inactive');
    expect(await findAuditFaults(system.graphql)).toEqual([]);
    const external = await readExternalChanges(system.graphql);
    expect(external.filter(({ targets }) => targets[0]?.kind !== 'SERVICE')).toEqual([]);
  });
});
