// Webhooks for changes: they agree with the nodes' history, keep their order, and go only to those who ask.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker, changeNode } from '../../../support/docker.ts';
import { waitForAgents } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { readSnippets } from '../../../support/snippets.ts';
import { type System, startSystem } from '../../../support/system.ts';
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
    const example = readSnippets('docs/change-webhooks.md').find(({ language }) => language === 'json');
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
    await receiver.waitFor('node.left');
    await receiver.waitFor('node.removed');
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
});
