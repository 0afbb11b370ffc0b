// A replacement must not take a former copy, or a namesake outside the cluster, for the machine that is gone.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import type { Member } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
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
