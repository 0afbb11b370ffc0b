// The past events of a node include status changes, which have no audit record.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform } from '../../../support/perform.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe(`past events of a node (${enginesLabel})`, () => {
  let system: System;
  let cluster: string;
  let worker: string;

  const events = async (first = 20) =>
    (
      await system.graphql(
        'query($ref: NodeRef!, $first: Int) { node(ref: $ref) { events(first: $first) { cursor at kind changes { path old new } operation { action } node { id status { state } } } } }',
        { ref: worker, first },
      )
    ).node.events;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 2 });
    cluster = await system.formSwarm();
    const { nodes } = await system.graphql('{ nodes(filter: { role: WORKER }) { edges { node { id } } } }');
    worker = nodes.edges[0].node.id;
  });
  afterAll(() => system?.stop());

  it('are requested in pages of 0 to 100', async () => {
    for (const first of [-1, 101]) await expect(events(first)).rejects.toThrow('BAD_USER_INPUT');
    expect(await events(0)).toEqual([]);
  });

  it('list what was done and what happened, newest first', async () => {
    const perform = createPerform(system.server.url, system.server.adminKey);
    await perform('updateNodeLabels', { cluster, nodes: [worker], set: [{ key: 'zone', value: 'a' }] });
    await at(system.members, 1).host.kill9();
    const all = await until(
      async () => {
        const receivedEvents = await events();
        // The node's health follows its status.
        const isDown = ({ path, new: value }: any): boolean => path === 'health.state' && value === 'DOWN';
        return receivedEvents[0]?.changes.some(isDown) ? receivedEvents : null;
      },
      'the node was seen down',
      60_000,
    );
    expect(all[1].changes).toContainEqual({ path: 'status.state', old: 'READY', new: 'DOWN' });
    expect([all[0].operation, all[1].operation]).toEqual([null, null]);
    const labelled = all.find(({ changes }: any) => changes.some(({ path }: any) => path === 'labels.zone'));
    expect(labelled).toMatchObject({ operation: { action: 'updateNodeLabels' }, node: { id: worker } });
    expect(all.at(-1).kind).toBe('ADDED');
    const times = all.map((event: any) => Date.parse(event.at));
    expect(times).toEqual([...times].sort((a, b) => b - a));
    expect((await events(1)).map(({ cursor }: any) => cursor)).toEqual([all[0].cursor]);
  });
});
