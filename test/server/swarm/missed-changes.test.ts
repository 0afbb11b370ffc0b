// What happens while the server is down is recovered from the events that a manager's engine still has.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/host.ts';
import { formatTime } from '../../../shared/format-time.ts';
import { at } from '../../support/at.ts';
import { readAuditHead, readExternalChanges } from '../../support/audit-log.ts';
import { callDocker, changeNode, listNodes, readNode } from '../../support/docker.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { startOperation, waitForAgents, waitForOperation } from '../../support/operations.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

type Entry = {
  id: string;
  at: string;
  kind: string;
  nodeId: string;
  new: string | null;
  actor: { kind: string };
};

describe(`changes while the server is down, on ${enginesLabel}`, () => {
  let system: System;
  let manager: LabHost;
  let nodeId: string;

  const findNodeId = async ({ hostname }: LabHost): Promise<string> =>
    (
      await until(
        async () => (await listNodes(manager)).find(({ Description }) => Description?.Hostname === hostname),
        'the node is listed',
      )
    ).ID;
  const setAvailability = (Availability: 'active' | 'pause' | 'drain', id = nodeId) =>
    changeNode(manager, id, () => ({ Availability }));
  const waitForState = (state: string): Promise<boolean> =>
    until(
      async () => (await readNode(manager, nodeId)).Status.State === state,
      `the node is ${state}`,
      60_000,
    );
  /** Returns the entries in the order in which they were recorded. */
  const readEntries = async (): Promise<Entry[]> => {
    const { nodeHistory } = await system.graphql(
      '{ nodeHistory(filter: { kinds: [JOINED, REMOVED, ROLE, AVAILABILITY, LABEL] }, first: 100) { edges { node { id at kind nodeId new actor { kind } } } } }',
    );
    return nodeHistory.edges
      .map(({ node }: any) => node)
      .sort((a: Entry, b: Entry) => Number(a.id) - Number(b.id));
  };
  const readLastGap = async (): Promise<{ isRecovered: boolean }> =>
    (await system.graphql('{ observationGaps(first: 1) { edges { node { isRecovered } } } }')).observationGaps
      .edges[0].node;

  /** Returns the entries that the gap and the first read after it add. */
  const whileServerDown = async (
    change: () => Promise<unknown>,
    afterStart = async (): Promise<void> => {},
  ): Promise<Entry[]> => {
    const { length } = await readEntries();
    await system.server.stop();
    await change();
    await system.server.start();
    await afterStart();
    await waitForAgents(system.graphql);
    await until(
      async () => !(await system.graphql('{ clusters { watcher { stale } } }')).clusters[0].watcher.stale,
      'the cluster is read',
    );
    return (await readEntries()).slice(length);
  };
  const getEngine = () => {
    const engine = system.machines.world?.engines().find(({ hostname }) => hostname === manager.hostname);
    if (!engine) throw new Error('the manager is not simulated');
    return engine;
  };
  const toLines = (entries: readonly Entry[]): string[] =>
    entries.map((entry) => `${entry.actor.kind} ${entry.kind} ${entry.new}`);

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    await system.formSwarm();
    manager = at(system.members, 0).host;
    nodeId = await findNodeId(at(system.members, 1).host);
  });
  afterAll(() => system?.stop());

  it('records a drain that was undone, with its time, but not the changes before the gap', async () => {
    for (const availability of ['PAUSE', 'ACTIVE'])
      await startOperation(system.graphql, 'setNodeAvailability', {
        nodes: [nodeId],
        availability,
        waitSeconds: 60,
      });
    await until(async () => (await readEntries()).at(-1)?.new === 'ACTIVE', 'both changes are recorded');
    const head = await readAuditHead(system.graphql);
    const times: number[] = [];
    const entries = await whileServerDown(async () => {
      for (const availability of ['drain', 'active'] as const) {
        await setAvailability(availability);
        times.push(
          Date.parse((await callDocker<{ UpdatedAt: string }>(manager, 'GET', `/nodes/${nodeId}`)).UpdatedAt),
        );
      }
    });
    expect(toLines(entries)).toEqual(['EXTERNAL AVAILABILITY DRAIN', 'EXTERNAL AVAILABILITY ACTIVE']);
    expect(entries.map((entry) => Date.parse(entry.at))).toEqual(times);
    const records = await readExternalChanges(system.graphql, head);
    expect(records.map(({ changes }) => changes[0]?.new)).toEqual(['DRAIN', 'ACTIVE']);
    const { auditLog } = await system.graphql(
      '{ auditLog(filter: { action: "nodeChanged" }, first: 1) { edges { node { summary } } } }',
    );
    expect(auditLog.edges[0].node.summary).toContain(
      `happened at ${formatTime(at(times, 1))}, during a gap)`,
    );
    const { node } = await system.graphql(
      'query($ref: NodeRef!) { node(ref: $ref) { events { actor { kind } node { availability } changes { path old new } } } }',
      { ref: nodeId },
    );
    const externalEvents = node.events.filter(
      ({ actor, changes }: any) => actor?.kind === 'EXTERNAL' && changes.length > 0,
    );
    expect(externalEvents.toReversed()).toMatchObject([
      { node: { availability: 'DRAIN' }, changes: [{ path: 'availability', old: 'ACTIVE', new: 'DRAIN' }] },
      { node: { availability: 'ACTIVE' }, changes: [{ path: 'availability', old: 'DRAIN', new: 'ACTIVE' }] },
    ]);
    await until(async () => (await readLastGap()).isRecovered, 'the gap counts as recovered');
  });

  it('records each step once, also of a node that joined and is gone again', async () => {
    const { host } = at(system.members, 2);
    const entries = await whileServerDown(async () => {
      await setAvailability('drain');
      await changeNode(manager, nodeId, () => ({ Availability: 'pause', Labels: { night: 'yes' } }));
      const oldId = await findNodeId(host);
      await callDocker(host, 'POST', '/swarm/leave');
      await callDocker(manager, 'DELETE', `/nodes/${oldId}?force=1`);
      const { JoinTokens } = await callDocker<{ JoinTokens: { Worker: string } }>(manager, 'GET', '/swarm');
      await callDocker(host, 'POST', '/swarm/join', {
        ListenAddr: '0.0.0.0:2377',
        AdvertiseAddr: host.address,
        RemoteAddrs: [`${manager.address}:2377`],
        JoinToken: JoinTokens.Worker,
      });
      const newId = await findNodeId(host);
      await setAvailability('drain', newId);
      await callDocker(host, 'POST', '/swarm/leave');
      await callDocker(manager, 'DELETE', `/nodes/${newId}?force=1`);
    });
    expect(toLines(entries)).toEqual([
      'EXTERNAL AVAILABILITY DRAIN',
      'EXTERNAL AVAILABILITY PAUSE',
      'EXTERNAL REMOVED null',
      'EXTERNAL JOINED null',
      'EXTERNAL AVAILABILITY DRAIN',
      'EXTERNAL REMOVED null',
      'EXTERNAL LABEL yes',
    ]);
  });

  it('records an outage that began and ended in the gap', async () => {
    const { host } = at(system.members, 1);
    const entries = await whileServerDown(async () => {
      await host.stop();
      await waitForState('down');
      await host.start();
      await waitForState('ready');
    });
    expect(entries).toEqual([]);
    const query = `{ outages(filter: { machines: ["${nodeId}"] }) { edges { node { cause endedAt isStartExact } } } }`;
    const { edges } = await until(async () => {
      const { outages } = await system.graphql(query);
      return outages.edges.length > 0 && outages;
    }, 'the outage is recorded');
    expect(edges).toEqual([{ node: { cause: 'UNKNOWN', endedAt: expect.any(String), isStartExact: false } }]);
  });

  it.skipIf(engines.kind === 'real')(
    'falls back to the comparison if the buffer has overflowed',
    async () => {
      const engine = getEngine();
      const entries = await whileServerDown(async () => {
        await setAvailability('drain');
        engine.emitEventStorm(300);
        await setAvailability('active');
      });
      expect(toLines(entries)).toEqual(['EXTERNAL AVAILABILITY ACTIVE']);
      expect(await readLastGap()).toEqual({ isRecovered: false });
    },
  );

  it.skipIf(engines.kind === 'real')('credits a change to the operation that was under way', async () => {
    const engine = getEngine();
    engine.fault({ match: 'POST /nodes/*/update', times: 1, kind: 'hold', when: 'before' });
    const { id } = await startOperation(system.graphql, 'setNodeAvailability', {
      nodes: [nodeId],
      availability: 'PAUSE',
    });
    await until(() => engine.faultsLeft() === 0, 'the engine has the request');
    const entries = await whileServerDown(async () => {
      engine.clearFaults();
      await until(
        async () => (await readNode(manager, nodeId)).Spec.Availability === 'pause',
        'the node is paused',
      );
    });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(toLines(entries)).toEqual(['API_KEY AVAILABILITY PAUSE']);
  });

  it.skipIf(engines.kind === 'real')(
    'records the changes although the first read is slow, and the node changes again during it',
    async () => {
      const engine = getEngine();
      const entries = await whileServerDown(
        async () => {
          for (const availability of ['drain', 'pause'] as const) await setAvailability(availability);
          engine.fault({ match: 'GET /events', times: 1, kind: 'delay', delayMs: 1_100 });
        },
        async () => {
          await until(() => engine.faultsLeft() === 0, 'the agent has read the nodes');
          await setAvailability('active');
        },
      );
      expect(toLines(entries).slice(0, 2)).toEqual([
        'EXTERNAL AVAILABILITY DRAIN',
        'EXTERNAL AVAILABILITY PAUSE',
      ]);
      await until(async () => (await readEntries()).at(-1)?.new === 'ACTIVE', 'the later change is recorded');
    },
  );
});
