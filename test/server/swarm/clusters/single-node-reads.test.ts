// An agent's read of a single node is published immediately and never overwrites newer data. The engine and
// its agent are fakes, so that reads can arrive in any order.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { lockSqlite, postgresLacks, queryDatabase } from '../../../support/database.ts';
import {
  attachManager,
  clusterId,
  completeCommand,
  createClusterReadReader,
  createFakeSwarm,
  managerId,
  nodeIds,
  sendNotice,
} from '../../../support/fake-swarm.ts';
import { createRandom } from '../../../support/random.ts';
import { type SecureApp, startSecureApp } from '../../../support/secure-app.ts';
import { until } from '../../../support/until.ts';

let folder: string;
let server: SecureApp;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-alone-'));
  server = await startSecureApp(folder, { SKEP_TLS: 'self-signed', SKEP_WATCH_INTERVAL_MS: '60000' });
});
afterEach(async () => {
  await server.app.close();
  rmSync(folder, { recursive: true });
});

const valuesShown = async (): Promise<Record<string, number>> => {
  const { nodes } = await server.graphql('{ nodes { edges { node { id labels { key value } } } } }');
  return Object.fromEntries(
    nodes.edges.map(({ node }: { node: { id: string; labels: { value: string }[] } }) => [
      node.id,
      Number(node.labels[0]?.value),
    ]),
  );
};

/** Lists the reported values of each node, in the order of the events. */
const readPublishedValues = async (): Promise<Map<string, number[]>> => {
  const rows = await queryDatabase(
    folder,
    `SELECT "subjectId", "afterJson" FROM "Event" WHERE "topic" = 'NODE' ORDER BY "seq"`,
  );
  const valuesByNode = new Map<string, number[]>();
  for (const { subjectId, afterJson } of rows)
    valuesByNode.set(subjectId, [
      ...(valuesByNode.get(subjectId) ?? []),
      Number(JSON.parse(afterJson).labels.value),
    ]);
  return valuesByNode;
};

test('in any order of single-node and full reads, no node regresses and the newest version wins', async () => {
  const { seed, below: upTo } = createRandom();
  const swarm = createFakeSwarm();
  const agent = await attachManager(server, managerId, 'engine-1');
  const reads = createClusterReadReader(agent);
  const newest: Record<string, number> = Object.fromEntries(nodeIds.map((id) => [id, 0]));
  const onTheWay: (() => Promise<unknown>)[] = [];
  const take = (): void => {
    for (const id of reads()) {
      const list = swarm.list();
      onTheWay.push(() => completeCommand(agent, id, list));
    }
  };
  const deliver = async (): Promise<void> => {
    const [one] = onTheWay.splice(upTo(onTheWay.length), 1);
    await one?.();
  };
  await until(async () => {
    take();
    await deliver();
    return Object.keys(await valuesShown()).length === nodeIds.length;
  }, 'the first list');

  for (let step = 0; step < 300; step += 1) {
    const id = nodeIds[upTo(nodeIds.length)] ?? managerId;
    const what = upTo(4);
    if (what === 0) newest[id] = swarm.write(id);
    else if (what === 1) {
      const observed = [swarm.node(id)];
      onTheWay.push(() => sendNotice(agent, { nodes: [id], seen: observed }));
    } else if (what === 2) onTheWay.push(() => sendNotice(agent, { nodes: [id] }));
    else await deliver();
    take();
  }
  await until(async () => {
    take();
    await deliver();
    if (onTheWay.length === 0) await sendNotice(agent, { nodes: [] });
    return expect.objectContaining(newest).asymmetricMatch(await valuesShown());
  }, `the newest of each node is shown (seed ${seed})`);
  for (const [id, values] of await readPublishedValues())
    expect(values, `${id} (seed ${seed})`).toEqual([...new Set(values)].sort((a, b) => a - b));
  agent.socket.terminate();
});

test('a node that its agent has read is shown before any list is requested', async () => {
  const swarm = createFakeSwarm();
  const agent = await attachManager(server, managerId, 'engine-1');
  const reads = createClusterReadReader(agent);
  await until(async () => {
    for (const id of reads()) await completeCommand(agent, id, swarm.list());
    return Object.keys(await valuesShown()).length === nodeIds.length;
  }, 'the first list');
  const value = swarm.write('node1');
  await sendNotice(agent, { nodes: ['node1'], seen: [swarm.node('node1')] });
  expect(await valuesShown()).toMatchObject({ node1: value });
  expect(await until(() => reads().length > 0, 'a list is asked for afterwards')).toBe(true);
  agent.socket.terminate();
});

test.skipIf(postgresLacks('a lock on the database file'))(
  'falls back to a full read when a node that the agent reported cannot be saved',
  async () => {
    const swarm = createFakeSwarm();
    const agent = await attachManager(server, managerId, 'engine-1');
    const reads = createClusterReadReader(agent);
    const answerReads = async (): Promise<Record<string, number>> => {
      for (const id of reads()) await completeCommand(agent, id, swarm.list());
      return valuesShown();
    };
    await until(async () => Object.keys(await answerReads()).length === nodeIds.length, 'the first list');
    const value = swarm.write('node1');
    const otherProgram = await lockSqlite(folder);
    try {
      // The server responds only after its write has failed, so the lock is held for exactly long enough.
      await expect(sendNotice(agent, { nodes: ['node1'], seen: [swarm.node('node1')] })).resolves.toEqual({});
      expect((await valuesShown()).node1).not.toBe(value);
    } finally {
      otherProgram.close();
    }
    await until(async () => (await answerReads()).node1 === value, 'a full read shows the change');
    agent.socket.terminate();
  },
);

test('ignores reports from a host that is not a listed manager of the cluster', async () => {
  const swarm = createFakeSwarm();
  const agent = await attachManager(server, managerId, 'engine-1');
  const reads = createClusterReadReader(agent);
  const answering = setInterval(() => {
    for (const id of reads()) completeCommand(agent, id, swarm.list()).catch(() => undefined);
  }, 5);
  try {
    await until(async () => Object.keys(await valuesShown()).length === nodeIds.length, 'the first list');
    const { adoptCluster } = await server.graphql(
      `mutation { adoptCluster(input: { cluster: "${clusterId}" }) { state failure { message } } }`,
    );
    expect(adoptCluster).toMatchObject({ state: 'SUCCEEDED' });
    const liar = await attachManager(server, 'stranger', 'engine-2');
    const observed = { ...swarm.node('node1'), Version: { Index: 1_000_000 } };
    observed.Spec = { ...observed.Spec, Labels: { value: '1000000' } };
    await sendNotice(liar, { nodes: ['node1'], seen: [observed] });
    // Another agent's word that is true comes after it, and is not overtaken by the lie's version.
    const value = swarm.write('node1');
    await sendNotice(agent, { nodes: ['node1'], seen: [swarm.node('node1')] });
    expect(await valuesShown()).toMatchObject({ node1: value });
    liar.socket.terminate();
  } finally {
    clearInterval(answering);
    agent.socket.terminate();
  }
});
