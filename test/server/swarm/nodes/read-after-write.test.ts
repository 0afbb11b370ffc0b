// The agent reads a node after writing it. Only that read, and nothing else that the agent reports, proves
// success.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { FakeAgent } from '../../../support/fake-agent.ts';
import {
  adoptFakeSwarm,
  attachManager,
  clusterId,
  completeCommand,
  createCommandReader,
  createFakeSwarm,
  managerId,
} from '../../../support/fake-swarm.ts';
import { type SecureApp, startSecureApp } from '../../../support/secure-app.ts';
import { until } from '../../../support/until.ts';

let folder: string;
let server: SecureApp;
let agent: FakeAgent;
let swarm: ReturnType<typeof createFakeSwarm>;
let commands: ReturnType<typeof createCommandReader>;

/** Answers reads until a command of another kind comes. @returns its id. */
const nextEffect = (): Promise<string> =>
  until(async () => {
    for (const { id, kind } of commands()) {
      if (kind !== 'ReadCluster') return id;
      await completeCommand(agent, id, swarm.list());
    }
    return null;
  }, 'an effect is sent');

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-written-'));
  server = await startSecureApp(folder, { SKEP_TLS: 'self-signed', SKEP_WATCH_INTERVAL_MS: '60000' });
  swarm = createFakeSwarm();
  agent = await attachManager(server, managerId, 'engine-1');
  commands = createCommandReader(agent);
  await adoptFakeSwarm(server, async () => {
    for (const { id } of commands()) await completeCommand(agent, id, swarm.list());
  });
});
afterEach(async () => {
  agent.socket.terminate();
  await server.app.close();
  rmSync(folder, { recursive: true });
});

const fields = 'id state observedAt steps { name state }';
/** The label that each write of the hand-made swarm counts up. */
const setValue = (value: number) =>
  server.graphql(
    `mutation { updateNodeLabels(input: { cluster: "${clusterId}", nodes: ["node1"], set: [{ key: "value", value: "${value}" }] }) { ${fields} } }`,
  );
const written = { changed: true, version: 10, attempts: 1 };

test('the read proves success without another read, and the node is shown as it was read', async () => {
  const pending = setValue(1);
  const id = await nextEffect();
  swarm.write('node1');
  await completeCommand(agent, id, written, swarm.node('node1'));
  const { updateNodeLabels: operation } = await pending;
  expect(operation).toMatchObject({ state: 'SUCCEEDED', observedAt: expect.any(String) });
  expect(commands()).toEqual([]);
  const { nodes } = await server.graphql('{ nodes { edges { node { id labels { value } } } } }');
  expect(nodes.edges).toContainEqual({ node: { id: 'node1', labels: [{ value: '1' }] } });
  const { auditLog } = await server.graphql(
    '{ auditLog(first: 2) { edges { node { phase outcome changes { path old new } actor { kind } } } } }',
  );
  // The change is recorded as that of Skep, with its outcome, and not as an external one.
  expect(auditLog.edges.map(({ node }: { node: unknown }) => node)).toEqual([
    {
      phase: 'OUTCOME',
      outcome: 'SUCCEEDED',
      changes: [{ path: 'node1.labels.value', old: '0', new: '1' }],
      actor: { kind: 'API_KEY' },
    },
    expect.objectContaining({ phase: 'INTENT' }),
  ]);
});

test.each([
  { what: 'does not show it', seen: () => swarm.node('node1') },
  { what: 'is of another node', seen: () => ({ ...swarm.node('node2'), ...shown() }) },
  { what: 'is not what the Docker API promises', seen: () => ({ ID: 'node1', ...shown() }) },
  { what: 'was not made, as by an agent of before', seen: () => null },
])('a read that $what is not proof, so the cluster is polled until it shows the change', async ({ seen }) => {
  const pending = setValue(1);
  const id = await nextEffect();
  await completeCommand(agent, id, written, seen());
  const read = await until(
    () => commands().find(({ kind }) => kind === 'ReadCluster'),
    'a read is asked for',
  );
  await completeCommand(agent, read.id, swarm.list());
  const again = await until(() => commands().find(({ kind }) => kind === 'ReadCluster'), 'and another');
  const { operations } = await server.graphql('{ operations(first: 1) { edges { node { state } } } }');
  expect(operations.edges[0].node.state).toBe('RUNNING');
  swarm.write('node1');
  await completeCommand(agent, again.id, swarm.list());
  await expect(pending).resolves.toMatchObject({ updateNodeLabels: { state: 'SUCCEEDED' } });
});

const shown = () => ({ Spec: { Labels: { value: '1' }, Role: 'worker', Availability: 'active' } });
