// Webhooks for changes: they agree with the nodes' history, keep their order, and go only to those who ask.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker, changeNode, readNode } from '../../../../support/docker.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { readSnippets } from '../../../../support/snippets.ts';
import { type Member, type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { type ReceivedWebhook, type Receiver, startReceiver, verifyWebhook } from './receiver.ts';

const changes = ['JOINED', 'LEFT', 'REMOVED', 'ROLE', 'AVAILABILITY', 'LABEL', 'TOKEN_ROTATED'];
const entryFields =
  'id kind at nodeId hostId machineName labelKey old new actor { kind id: actorId name } reason action operationId summary';

describe('webhooks for changes, on simulated engines', () => {
  let system: System;
  let perform: Perform;
  let receiver: Receiver;
  let cluster: string;
  let nodeId: string;
  let created: Record<string, any>;

  const succeed = async (mutation: string, input: Record<string, unknown>) => {
    const result = await perform(mutation, input);
    expect(result).toMatchObject({ state: 'SUCCEEDED' });
    return result;
  };
  const setLabel = (value: string) =>
    succeed('updateNodeLabels', { cluster, nodes: [nodeId], set: [{ key: 'step', value }] });
  const waitForLabel = (value: string): Promise<ReceivedWebhook> =>
    receiver.waitFor('node.label_changed', ({ change }) => change.new === value);
  const listDeliveryTypes = async (id: string): Promise<string[]> => {
    const { webhook } = await system.graphql(
      'query($id: ID!) { webhook(id: $id) { deliveries { edges { node { type } } } } }',
      { id },
    );
    return webhook.deliveries.edges.map(({ node }: any) => node.type);
  };

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 2 });
    cluster = await system.formSwarm();
    perform = createPerform(system.server.url, system.server.adminKey);
    receiver = await startReceiver();
    const query = 'query($ref: NodeRef!) { node(ref: $ref) { id } }';
    nodeId = (await system.graphql(query, { ref: at(system.members, 1).host.hostname })).node.id;
    created = (await succeed('createWebhook', { name: 'log', url: receiver.url, changes })).payload;
  });
  afterAll(async () => {
    await receiver?.close();
    await system?.stop();
  });

  it('reports a change with its actor, reason and sentence, in the form that the manual shows', async () => {
    const input = { cluster, nodes: [nodeId], availability: 'PAUSE', reason: 'new disk' };
    const operation = await succeed('setNodeAvailability', input);
    const message = await receiver.waitFor('node.availability_changed');
    expect(receiver.received).toEqual([message]);
    const { data } = verifyWebhook(created.secret, message);
    expect(data.cluster).toEqual({ id: cluster, name: 'test' });
    expect(data.change).toMatchObject({
      nodeId,
      old: 'ACTIVE',
      new: 'PAUSE',
      actor: { kind: 'API_KEY' },
      reason: 'new disk',
      operationId: operation.id,
      summary: expect.stringMatching(/^paused /),
    });
    expect(data.text).toBe(`${data.change.actor.name} ${data.change.summary}`);
    const example = readSnippets('docs/api/webhooks.md').findLast(({ language }) => language === 'json');
    const shown = JSON.parse(example?.text ?? '').data;
    expect([shown, shown.change].map(Object.keys)).toEqual([data, data.change].map(Object.keys));
  });

  it('reports rotations by Skep and by docker, without a token', async () => {
    await succeed('rotateJoinToken', { cluster, role: 'MANAGER', reason: 'it leaked' });
    const ours = await receiver.waitFor('join_token.rotated');
    expect(ours.body.data.change).toMatchObject({
      tokenRole: 'MANAGER',
      actor: { kind: 'API_KEY' },
      reason: 'it leaked',
      summary: 'rotated the manager join token of test',
    });
    const { host } = at(system.members, 0);
    const { Version, Spec } = await callDocker<Record<string, any>>(host, 'GET', '/swarm');
    await callDocker(host, 'POST', `/swarm/update?version=${Version.Index}&rotateWorkerToken=true`, Spec);
    const external = await receiver.waitFor(
      'join_token.rotated',
      ({ change }) => change.tokenRole === 'WORKER',
    );
    expect(external.body.data.change).toMatchObject({ actor: { kind: 'EXTERNAL' }, operationId: null });
    expect(ours.text + external.text).not.toMatch(/SWMTKN|[\da-f]{64}/);
  });

  it('sends nothing to a webhook that names only alarms or other changes, and keeps a key to its clusters', async () => {
    const { id: pager } = (
      await succeed('createWebhook', { name: 'pager', url: receiver.url, alarms: ['CLUSTER_SPLIT'] })
    ).payload.webhook;
    const { id: roles } = (
      await succeed('createWebhook', { name: 'roles', url: receiver.url, changes: ['ROLE'] })
    ).payload.webhook;
    const { key } = (await succeed('createApiKey', { name: 'team', role: 'ADMIN', clusters: [cluster] }))
      .payload;
    const input = { name: 'all', url: 'https://127.0.0.1:9/', changes };
    expect(await createPerform(system.server.url, key)('createWebhook', input)).toMatchObject({
      failure: { code: 'FORBIDDEN' },
    });
    await setLabel('unasked');
    await waitForLabel('unasked');
    expect([await listDeliveryTypes(pager), await listDeliveryTypes(roles)]).toEqual([[], []]);
    expect(await perform('updateWebhook', { id: roles, changes: [] })).toMatchObject({
      failure: { code: 'BAD_USER_INPUT' },
    });
    await succeed('deleteWebhook', { id: roles });
  });

  it('holds later changes back while the receiver fails, and keeps their ids across a restart', async () => {
    const start = receiver.received.length;
    receiver.respondWith(500);
    await setLabel('first');
    const refused = await waitForLabel('first');
    await succeed('rotateJoinToken', { cluster, role: 'WORKER' });
    await setLabel('second');
    await system.server.stop();
    expect(receiver.received.slice(start).filter(({ id }) => id !== refused.id)).toEqual([]);
    receiver.respondWith(204);
    await system.server.start();
    await waitForAgents(system.graphql);
    await succeed('redeliver', { delivery: refused.id });
    await waitForLabel('second');
    const messages = new Map(receiver.received.slice(start).map(({ id, body }) => [id, body.data.change]));
    expect([...messages.values()].map((change) => change.tokenRole ?? change.new)).toEqual([
      'first',
      'WORKER',
      'second',
    ]);
  });

  it('skips the changes of the time in which it was disabled', async () => {
    await succeed('updateWebhook', { id: created.webhook.id, enabled: false });
    await setLabel('skipped');
    await succeed('updateWebhook', { id: created.webhook.id, enabled: true });
    await setLabel('enabled');
    await waitForLabel('enabled');
    expect(receiver.received.filter(({ body }) => body.data.change.new === 'skipped')).toEqual([]);
  });

  it('agrees with nodeHistory in every kind of change', async () => {
    const [manager, worker] = [at(system.members, 0), at(system.members, 1)];
    const known = new Set(receiver.received.map(({ id }) => id));
    await changeNode(manager.host, nodeId, () => ({ Availability: 'active' }));
    await receiver.waitFor('node.availability_changed', ({ change }) => change.actor.kind === 'EXTERNAL');
    await succeed('decommissionNodes', { cluster, nodes: [nodeId], reason: 'old', waitSeconds: 120 });
    for (const type of ['node.left', 'node.removed'])
      expect((await receiver.waitFor(type)).body.data.node).toEqual({
        role: 'WORKER',
        labels: { step: 'enabled' },
        isSuperseded: false,
      });
    await succeed('joinHosts', { cluster, hosts: [{ host: worker.hostId }], waitSeconds: 120 });
    const { change } = (await receiver.waitFor('node.joined')).body.data;
    await changeNode(manager.host, change.nodeId, () => ({ Role: 'manager' }));
    await receiver.waitFor('node.role_changed');
    const messages = new Map(receiver.received.map(({ id, body }) => [id, body.data.change]));
    const sent = [...messages].flatMap(([id, { tokenRole: _, ...entry }]) => (known.has(id) ? [] : [entry]));
    const { nodeHistory } = await system.graphql(
      `{ nodeHistory(first: ${sent.length}) { edges { node { ${entryFields} } } } }`,
    );
    const entries = nodeHistory.edges.map(({ node }: any) => node);
    expect(sent).toEqual(entries.toSorted((a: any, b: any) => a.id - b.id));
  });

  describe('after a rejoin while the server is down', () => {
    const oldNodeIds: string[] = [];
    const readHistory = async (): Promise<Record<string, any>[]> =>
      (
        await system.graphql(
          `{ nodeHistory(first: 2, filter: { kinds: [JOINED, LEFT] }) { edges { node { ${entryFields} } } } }`,
        )
      ).nodeHistory.edges.map(({ node }: any) => node);
    const readNodeId = async ({ host }: Member): Promise<string> =>
      (await callDocker<Record<string, any>>(host, 'GET', '/info')).Swarm.NodeID;

    beforeAll(async () => {
      const id = await readNodeId(at(system.members, 1));
      await until(async () => {
        const { node } = await system.graphql(
          'query($ref: NodeRef!) { node(ref: $ref) { managerStatus { reachability } } }',
          { ref: id },
        );
        return node.managerStatus?.reachability === 'REACHABLE';
      }, 'the promotion is complete');
      await succeed('demoteNodes', { cluster, nodes: [id], waitSeconds: 120 });
    });

    it.each([
      ['the agent', 1],
      ['the manager', 0],
    ])('reports the leave before the join if %s is late', async (_, lateIndex) => {
      const [manager, worker] = [at(system.members, 0), at(system.members, 1)];
      const { agent } = at(system.members, lateIndex);
      const oldId = await readNodeId(worker);
      oldNodeIds.push(oldId);
      await until(async () => {
        const query = 'query($id: ID!) { host(id: $id) { memberships { nodeId } } }';
        return (await system.graphql(query, { id: worker.hostId })).host.memberships[0].nodeId === oldId;
      }, 'the membership is stored');
      await agent.stop();
      await system.server.stop();
      await callDocker(worker.host, 'POST', '/swarm/leave?force=1');
      const { JoinTokens } = await callDocker<Record<string, any>>(manager.host, 'GET', '/swarm');
      await callDocker(worker.host, 'POST', '/swarm/join', {
        ListenAddr: '0.0.0.0:2377',
        RemoteAddrs: [`${manager.host.address}:2377`],
        JoinToken: JoinTokens.Worker,
      });
      const newId = await readNodeId(worker);
      await until(
        async () => (await readNode(manager.host, newId)).Description?.Hostname,
        'the node has its hostname',
      );
      await system.server.start();
      const first = lateIndex === 1 ? `JOINED ${newId}` : `LEFT ${oldId}`;
      await until(
        async () => (await readHistory()).some(({ kind, nodeId: id }) => `${kind} ${id}` === first),
        'the first report is recorded',
      );
      await agent.start();
      const left = await receiver.waitFor('node.left', ({ change }) => change.nodeId === oldId);
      const joined = await receiver.waitFor('node.joined', ({ change }) => change.nodeId === newId);
      expect(receiver.received.indexOf(left)).toBeLessThan(receiver.received.indexOf(joined));
      expect(joined.body.data).toMatchObject({
        change: { hostId: worker.hostId },
        text: `Someone outside Skep joined ${worker.host.hostname} to the swarm as a worker`,
      });
      expect([joined, left].map(({ body }) => body.data.change)).toMatchObject(await readHistory());
    });

    it('tells the removal of an old node from that of its machine, and has sent each leave once', async () => {
      const [first, second] = [at(oldNodeIds, 0), at(oldNodeIds, 1)];
      const name = `an old node of ${at(system.members, 1).host.hostname}`;
      await waitForAgents(system.graphql);
      await succeed('decommissionNodes', { cluster, nodes: [first], waitSeconds: 120 });
      await callDocker(at(system.members, 0).host, 'DELETE', `/nodes/${second}?force=1`);
      for (const id of oldNodeIds) {
        const { body } = await receiver.waitFor('node.removed', ({ change }) => change.nodeId === id);
        expect(body.data.node.isSuperseded).toBe(true);
        expect(body.data.change.summary).toContain(`removed ${name} from the node list`);
        const leaves = receiver.received.filter(
          (message) => message.body.type === 'node.left' && message.body.data.change.nodeId === id,
        );
        expect(new Set(leaves.map((message) => message.id)).size).toBe(1);
      }
      const { auditLog, nodeHistory } = await system.graphql(`{
        auditLog(first: 2, filter: { actions: [decommissionNodes, nodeRemoved], phase: [OUTCOME, OBSERVED] }) {
          edges { node { summaryParts { text } } }
        }
        nodeHistory(filter: { kinds: [REMOVED] }) { edges { node { isSuperseded } } }
      }`);
      expect(auditLog.edges.map(({ node }: any) => node.summaryParts.text)).toEqual([
        `removed ${name} from the swarm`,
        `decommissioned ${name}`,
      ]);
      expect(nodeHistory.edges.map(({ node }: any) => node.isSuperseded)).toEqual([true, true, false]);
    });
  });
});
