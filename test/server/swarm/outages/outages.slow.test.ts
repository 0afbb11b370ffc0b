// Tests outages as periods: those of managers, their end, and who finds them by which name.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { engines } from '../../../support/engines.ts';
import { startOperation, waitForOperation } from '../../../support/operations.ts';
import { until } from '../../../support/until.ts';
import {
  checkLeaderOutage,
  checkQuorumLoss,
  gapsQuery,
  type OutageLab,
  outagesQuery,
  startOutageLab,
  toMs,
} from './outage-lab.ts';

const unknownId = 'nosuchnosuchnosuchnosuch0';

describe('outages', () => {
  let lab: OutageLab;
  let removedNodeId: string;

  beforeAll(async () => {
    lab = await startOutageLab({ engines, hosts: 5, managers: 3 });
  });
  afterAll(() => lab?.system.stop());

  it('a stopped leader has one, and its election causes no other', () => checkLeaderOutage(lab));

  it('two stopped managers have theirs before the quorum is back', () => checkQuorumLoss(lab));

  it('a leave is none, and the removal of a dead node ends its outage', async () => {
    const [leaving, dying] = [lab.member(3), lab.member(4)];
    removedNodeId = await lab.getNodeId(dying);
    const beforeMs = lab.nowMs();
    // A simulated engine leaves only after the managers have missed it.
    const leavingNodeId = await lab.getNodeId(leaving);
    const engine = lab.system.machines.world?.engines().find((other) => other === leaving.host);
    engine?.fault({ match: 'POST /swarm/leave', times: 1, kind: 'hold', when: 'before' });
    const leave = await startOperation(lab.system.graphql, 'leaveSwarm', { hosts: [leaving.hostId] });
    await until(() => !engine?.faultsLeft(), 'the engine has the request');
    await engine?.cut();
    await lab.waitForState(leavingNodeId, 'DOWN');
    engine?.clearFaults();
    expect(await waitForOperation(lab.system.graphql, leave.id)).toMatchObject({ state: 'SUCCEEDED' });
    await engine?.heal();
    await dying.agent.end();
    await dying.host.powerOff();
    const { id, summary } = await lab.waitForOutage(dying, true, beforeMs);
    expect(summary).toContain(`${dying.host.hostname} has been down for `);
    await lab.succeed('decommissionNodes', { nodes: [removedNodeId], forget: true });
    expect(await lab.waitForOutage(dying, false, beforeMs)).toMatchObject({
      id,
      clusterId: lab.cluster,
      nodeId: removedNodeId,
      hostId: dying.hostId,
      cause: 'HOST_UNREACHABLE',
      endReason: 'REMOVED',
      summary: expect.stringContaining(', until it was removed: neither its agent nor its engine responded.'),
    });
    expect(await lab.listOutages({ machines: [leaving.host.hostname] })).toEqual([]);
  });

  it('are filtered by time, and paged in both directions', async () => {
    const all = await lab.listOutages();
    expect(all).toHaveLength(4);
    const newest = at(all, 0);
    expect(await lab.listOutages({ until: newest.startedAt })).toEqual(all.slice(1));
    expect(await lab.listOutages({ since: newest.endedAt })).toEqual([newest]);
    expect(await lab.listOutages({ since: new Date(toMs(newest.endedAt) + 1).toISOString() })).toEqual([]);
    const readPage = async (args: string): Promise<{ cursor: string; node: { id: string } }[]> =>
      (await lab.system.graphql(`{ outages(${args}) { edges { cursor node { id } } } }`)).outages.edges;
    const first = await readPage('first: 2');
    const second = await readPage(`first: 2, after: "${at(first, 1).cursor}"`);
    expect([...first, ...second].map(({ node }) => node.id)).toEqual(all.map(({ id }) => id));
    expect(await readPage(`last: 1, before: "${at(second, 0).cursor}"`)).toEqual([first[1]]);
    await expect(readPage('after: "MQ"')).rejects.toThrow('this cursor does not belong to this list');
  });

  it('are hidden from a key for another cluster, like the machines and the gaps', async () => {
    const { hostId, host } = lab.member(3);
    await lab.succeed('initCluster', { host: hostId, name: 'other', advertiseAddr: host.address });
    const { payload } = await lab.succeed('createApiKey', {
      name: 'other',
      role: 'VIEWER',
      clusters: ['other'],
    });
    const request = lab.system.as(payload.key);
    for (const filter of [{}, { cluster: lab.cluster }]) {
      expect(await request(outagesQuery, { filter })).toEqual({ outages: { edges: [] } });
      expect(await request(gapsQuery, { filter })).toEqual({ observationGaps: { edges: [] } });
    }
    for (const machine of [removedNodeId, lab.member(0).hostId, lab.member(4).host.hostname])
      await expect(request(outagesQuery, { filter: { machines: [machine] } })).rejects.toThrow(
        'no host or node',
      );
  });

  it('are found after a dissolve, by the name and the ids of a machine that is gone', async () => {
    const before = await lab.listOutages();
    await lab.succeed('dissolveCluster', { cluster: lab.cluster, confirm: 'test' });
    const { hostId, host } = lab.member(4);
    for (const machine of [host.hostname, hostId, removedNodeId])
      expect(await lab.listOutages({ cluster: 'test', machines: [machine] })).toEqual(before.slice(0, 1));
    for (const machine of ['nosuch', unknownId])
      await expect(lab.listOutages({ machines: [machine] })).rejects.toThrow(`no host or node ${machine}`);
    expect(await lab.listOutages()).toEqual(before);
    const { outageEvents } = await lab.system.graphql(
      `{ outageEvents(cluster: "${lab.cluster}") { edges { node { hostname isDown } } } }`,
    );
    expect(outageEvents.edges).toContainEqual({
      node: { hostname: lab.member(3).host.hostname, isDown: true },
    });
  });
});
