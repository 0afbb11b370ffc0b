// A replacement must not take a former copy, or a namesake outside the cluster, for the machine that is gone.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { readHistoryLines } from '../../../../support/node-history.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { type ReplacementFixture, startReplacementFixture } from './fixture.ts';

describe('replaceHost among copies and namesakes, on simulated engines', () => {
  let fixture: ReplacementFixture;

  const succeed = async (mutation: string, input: Record<string, unknown>) => {
    const operation = await fixture.perform(mutation, input);
    expect(operation.state, JSON.stringify(operation.failure)).toBe('SUCCEEDED');
    return operation;
  };
  /** Copies a machine, takes the copy out, and joins it as a node of its own. */
  const addFormerCopy = async (hostname: string): Promise<Member> => {
    const { system, cluster, findMember } = fixture;
    const copy = await system.enrol(await system.machines.addHost());
    const countMemberships = async (): Promise<number> =>
      (await system.graphql(`{ host(id: "${copy.hostId}") { memberships { nodeId } } }`)).host.memberships
        .length;
    await copy.host.cloneFrom(findMember(hostname).host);
    await until(async () => (await countMemberships()) === 1, 'the copy reports the node');
    await succeed('leaveSwarm', { hosts: [copy.hostId] });
    await succeed('joinHosts', { cluster, hosts: [{ host: copy.hostId }] });
    return copy;
  };

  beforeAll(async () => {
    fixture = await startReplacementFixture(1, { hosts: 3 });
  });
  afterAll(() => fixture?.system.stop());

  it('replaces a former copy, and leaves the node of its original alone', async () => {
    const { listNodes, swapMachine } = fixture;
    const nodeId = at(await listNodes('m2'), 0).ID;
    const copy = await addFormerCopy('m2');
    await succeed('replaceHost', (await swapMachine(copy.host.hostname)).input);
    expect(await listNodes('m2')).toMatchObject([{ ID: nodeId, Status: { State: 'ready' } }]);
  });

  it('does not attribute the data of a replaced machine to its former copy', async () => {
    const { system, cluster, createDatabase, swapMachine } = fixture;
    await createDatabase('ledger', 'm3', 'node.hostname==m3');
    await addFormerCopy('m3');
    await succeed('replaceHost', (await swapMachine('m3')).input);
    // The inventory has followed the hosts again once it knows a later service.
    await createDatabase('later', 'm2', 'node.hostname==m2');
    const query = `{ service(cluster: "${cluster}", id: "ledger") { data { hostname } } }`;
    expect((await system.graphql(query)).service.data).toEqual([{ hostname: 'm3' }]);
    await succeed('acceptDataMove', { cluster, service: 'ledger' });
  });

  it('continues the history of a replaced machine with its replacement', async () => {
    const { system, cluster, swapMachine } = fixture;
    const { hostId, host } = await system.enrol(await system.machines.addHost());
    const name = host.hostname;
    await succeed('joinHosts', { cluster, hosts: [{ host: hostId }] });
    await succeed('updateNodeLabels', { cluster, nodes: [name], set: [{ key: 'disk', value: 'ssd' }] });
    const { input } = await swapMachine(name);
    await succeed('replaceHost', { ...input, reason: 'new board' });
    for (const machine of [name, input.hostId, input.replacementId])
      expect(await readHistoryLines(system.graphql, { machines: [machine] })).toEqual([
        `first admin joined ${name} to the swarm as a worker`,
        `first admin added the label disk=ssd to ${name}`,
        `first admin removed ${name} from the node list during a replacement: new board`,
        `first admin joined ${name}-2 to the swarm as a drained worker with the label disk=ssd during a replacement: new board`,
        `first admin added the label disk=ssd to ${name}-2 during a replacement: new board`,
        `first admin activated ${name}-2 during a replacement: new board`,
      ]);
  });

  it('does not warn a join about a namesake that was never in the cluster', async () => {
    const { system, cluster, createDatabase, problems } = fixture;
    await createDatabase('collector', 'm2', 'node.role==worker', { Global: {} });
    const spare = await system.enrol(await system.machines.addHost());
    const { hostId } = await system.enrol(await system.replaceMachine(spare));
    await until(() => problems.find('HOST_REPLACED', spare.host.hostname), 'they seem to be a pair');
    const { warnings } = await succeed('joinHosts', { cluster, hosts: [{ host: hostId }], dryRun: true });
    expect(warnings.map(({ code }: { code: string }) => code)).not.toContain('LOCAL_DATA');
  });

  it('refuses a replacement whose own node is Down', async () => {
    const { system, cluster, perform, swapMachine, waitUntilDown, listHostNames } = fixture;
    const { fresh, input } = await swapMachine('m2');
    await succeed('joinHosts', { cluster, hosts: [{ host: fresh.hostId }], availability: 'DRAIN' });
    const { node } = (await system.graphql(`{ host(id: "${fresh.hostId}") { node { id } } }`)).host;
    await fresh.host.cut();
    await waitUntilDown(node.id);
    expect(await perform('replaceHost', input)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NODE_NOT_READY' },
    });
    expect(await listHostNames()).toEqual(expect.arrayContaining(['m2', 'm2-2']));
  });
});

describe('the successors of copies and namesakes, on simulated engines', () => {
  let fixture: ReplacementFixture;

  const succeed = async (mutation: string, input: Record<string, unknown>) => {
    const operation = await fixture.perform(mutation, { waitSeconds: 120, ...input });
    expect(operation.state, JSON.stringify(operation.failure)).toBe('SUCCEEDED');
    return operation;
  };
  const addCopy = async (hostname: string): Promise<Member> => {
    const { system, findMember } = fixture;
    await succeed('updateNodeLabels', { nodes: [hostname], set: [{ key: 'tier', value: 'db' }] });
    const copy = await system.enrol(await system.machines.addHost());
    await copy.host.cloneFrom(findMember(hostname).host);
    await until(async () => (await readHost(copy)).memberships.length === 1, 'the copy reports the node');
    return copy;
  };
  const readHost = async ({ hostId }: Member) =>
    (await fixture.system.graphql(`{ host(id: "${hostId}") { status memberships { nodeId } } }`)).host;
  const readLabels = async ({ host }: Member) => {
    const { NodeID } = (await createEngineApi(host).get('/info')).Swarm;
    return (await fixture.engine.get(`/nodes/${NodeID}`)).Spec.Labels;
  };

  beforeAll(async () => {
    fixture = await startReplacementFixture(1, {
      hosts: 3,
      engines: { kind: 'simulated', version: '28.5', speed: 3 },
    });
  });
  afterAll(() => fixture?.system.stop());

  it('replaces a copy that died, without the node or the labels of its original', async () => {
    const { system, findMember, engine } = fixture;
    const nodeId = at(await fixture.listNodes('m2'), 0).ID;
    const copy = await addCopy('m2');
    const fresh = await system.enrol(await system.replaceMachine(copy));
    await until(async () => (await readHost(copy)).status === 'DISCONNECTED', 'the copy is gone');
    await succeed('replaceHost', { hostId: copy.hostId, replacementId: fresh.hostId });
    expect(await readLabels(fresh)).toEqual({});
    expect(await readLabels(findMember('m2'))).toEqual({ tier: 'db' });
    expect((await engine.get(`/nodes/${nodeId}`)).Status.State).toBe('ready');
  });

  it('restores nothing to a former copy after the node of its original was removed', async () => {
    const { cluster, findMember } = fixture;
    const nodeId = at(await fixture.listNodes('m3'), 0).ID;
    const copy = await addCopy('m3');
    await succeed('leaveSwarm', { hosts: [copy.hostId] });
    await succeed('decommissionNodes', { nodes: [nodeId] });
    for (const { hostId } of [copy, findMember('m3')])
      await succeed('joinHosts', { cluster, hosts: [{ host: hostId }], restore: true });
    expect([await readLabels(copy), await readLabels(findMember('m3'))]).toEqual([{}, { tier: 'db' }]);
  });

  it('removes no live machine by the hostname of one that was removed', async () => {
    const { cluster, skep, perform, swapMachine, listNodes } = fixture;
    const { old, oldNodeId, fresh } = await swapMachine('m2');
    await succeed('joinHosts', { cluster, hosts: [{ host: fresh.hostId }] });
    await succeed('decommissionNodes', { nodes: [oldNodeId] });
    const refusal = { state: 'REFUSED', failure: { code: 'AMBIGUOUS_REFERENCE' } };
    expect((await skep('decommission m2 --yes')).err).toContain('the earlier m2 is already removed');
    await succeed('forgetHost', { id: old.hostId });
    expect(await perform('decommissionNodes', { nodes: ['m2'] })).toMatchObject(refusal);
    expect(await perform('removeNodes', { nodes: ['m2'], force: true })).toMatchObject(refusal);
    const { ID, Spec } = at(await listNodes('m2'), 0);
    expect(Spec.Availability).toBe('active');
    for (const name of ['m2-2', ID]) await succeed('decommissionNodes', { nodes: [name], dryRun: true });
  });

  it('names a host by its id in a hint if its name fits another host too', async () => {
    const { system, skep, perform, findMember } = fixture;
    const member = findMember('m1');
    const namesake = await system.machines.addHost();
    await namesake.rename('m1');
    await system.enrol(namesake);
    const { failure } = await perform('leaveSwarm', { hosts: [member.hostId], force: true });
    expect(failure.code).toBe('FORCE_NEEDLESS');
    const { err } = await skep(`swarm leave --force --host ${member.hostId} --yes`);
    expect(err).toContain(`skep swarm leave --host ${member.hostId}`);
  });
});
