// Dissolving a cluster needs confirmation, resumes after the server is killed, and reports what is left
// behind.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findCommandsStartedTwice, listJournaledCommands } from '../../../support/agent-journal.ts';
import { at } from '../../../support/at.ts';
import { findAuditFaults, readExternalChanges } from '../../../support/audit-log.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { readOperation, startOperation, waitForOperation } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { expectRefusal } from '../../refusals/expect-refusal.ts';
import { readCluster, waitForClusterState } from './recovery-steps.ts';

describe(`dissolveCluster (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;

  const host = (member: number): string => at(system.members, member).hostId;
  const name = (member: number): string => at(system.members, member).host.hostname;
  const api = (member: number) => createEngineApi(at(system.members, member).host);
  const localState = async (member: number) => (await api(member).get('/info')).Swarm.LocalNodeState;
  const input = { confirm: 'test', override: ['MEMBERS_LEFT_BEHIND'], reason: 'it is no longer needed' };
  const refused = (code: string, over: Record<string, unknown> = {}) =>
    expectRefusal(system, perform, [api(0)], {
      mutation: 'dissolveCluster',
      code,
      input: { cluster, confirm: 'test', ...over },
    });

  beforeAll(async () => {
    system = await startSystem({ processes: 'server', engines, hosts: 5 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm({ managers: 3 });
    await waitForClusterState(system.graphql, cluster, 'HEALTHY');
  });
  afterAll(() => system?.stop());

  it('is refused without its name and without cluster:force', async () => {
    await refused('NOT_CONFIRMED', { confirm: '' });
    const { payload } = await perform('createApiKey', { name: 'admin', role: 'ADMIN' });
    const admin = createPerform(system.server.url, payload.key);
    expect(await admin.error('dissolveCluster', { cluster, confirm: 'test' })).toMatchObject({
      code: 'FORBIDDEN',
    });
  });

  it('is refused while a member could not be notified, and names it', async () => {
    await at(system.members, 4).agent.stop();
    await until(async () => {
      const { host: observedHost } = await system.graphql('query($id: ID!) { host(id: $id) { status } }', {
        id: host(4),
      });
      return observedHost.status === 'DISCONNECTED';
    }, 'the agent is gone');
    const guarded = await refused('MEMBERS_LEFT_BEHIND');
    expect(guarded.guards[0].message).toContain(name(4));
    expect(guarded.warnings).toMatchObject([{ code: 'LEFT_BEHIND' }]);
    expect(guarded.targets.map((target: any) => target.name)).not.toContain(name(4));
  });

  it('lets the workers leave first and the managers by force, also when the server is killed meanwhile', async () => {
    const { id } = await startOperation(system.graphql, 'dissolveCluster', { cluster, ...input });
    await until(
      async () =>
        (await readOperation(system.graphql, id)).targets.some(({ state }: any) => state === 'SUCCEEDED'),
      'the first host has left',
    );
    await system.server.kill9();
    await system.server.start();
    const done = await waitForOperation(system.graphql, id);
    expect(done).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(done.observedAt).not.toBeNull();
    expect(done.targets.map((target: any) => target.name)[0]).toBe(name(3));
    for (const member of [0, 1, 2, 3]) expect(await localState(member)).toBe('inactive');
    expect(await localState(4)).toBe('active');
    const leaves = listJournaledCommands(system.members).filter(({ kind }) => kind === 'LeaveSwarm');
    expect(leaves.map(({ args }) => args.force).sort()).toEqual([false, true, true, true]);
    expect(findCommandsStartedTwice(system.members)).toEqual([]);

    const observed = await readCluster(system.graphql, cluster);
    expect(observed).toMatchObject({ state: 'DISSOLVED', nodes: { edges: [] } });
    expect(await perform('dissolveCluster', { cluster, ...input })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NOT_FOUND' },
    });
    expect(await readExternalChanges(system.graphql)).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });

  it('marks nodes without an agent as ORPHANED, so that they can leave by force', async () => {
    await at(system.members, 4).agent.start();
    await until(async () => {
      const { host: observedHost } = await system.graphql(
        'query($id: ID!) { host(id: $id) { status swarm { membership } } }',
        { id: host(4) },
      );
      return observedHost.status === 'CONNECTED' && observedHost.swarm.membership === 'ORPHANED';
    }, 'the host that was left behind is ORPHANED');
    expect(await perform('leaveSwarm', { hosts: [host(4)], force: true })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect(await localState(4)).toBe('inactive');
  });
});
