// When the grants of a key or an account are reduced, its subscriptions, logs and shells end within a second.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { startIdleStopwatch } from '../../../support/idle-time.ts';
import type { System } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { createClient, createPrincipal } from './clients.ts';
import { createStackObjects, type StackObjects, startClusters, succeed } from './clusters.ts';
import { createGrant, type Grant } from './model.ts';
import { openShell } from './shell.ts';

let system: System;
let clusterIds: string[];
let shop: StackObjects;
let after: string;
let principalCount = 0;

beforeAll(async () => {
  ({ system, clusterIds } = await startClusters());
  ({ eventCursor: after } = await system.graphql('{ eventCursor }'));
  const place = { cluster: at(clusterIds, 0), stack: 'shop', tag: '-shop' };
  shop = await createStackObjects(system, at(system.members, 0), place);
});
afterAll(() => system?.stop());

const operator = createGrant('OPERATOR', { stacks: ['shop', 'zebra'], permissions: ['task:exec'] });
const reductions: Record<string, () => Grant> = {
  stack: () => ({ ...operator, stacks: ['zebra'] }),
  cluster: () => ({ ...operator, clusters: [at(clusterIds, 1)] }),
  role: () => ({ ...operator, role: 'VIEWER', permissions: [] }),
};

it.each(
  (['key', 'account'] as const).flatMap((kind) =>
    Object.entries(reductions).map(([lost, reduce]) => ({ kind, lost, reduce })),
  ),
)('the connections of the $kind end when it loses the $lost', async ({ kind, reduce }) => {
  principalCount += 1;
  const { id, credentials } = await createPrincipal(system.server, kind, `team${principalCount}`, [operator]);
  const client = await createClient(system.server, credentials);
  onTestFinished(client.close);
  const { cluster, service } = shop;
  const logs = `(cluster: "${cluster}", service: "${service}"`;
  const streams = [
    `subscription { operationChanged(after: "${after}") { cursor } }`,
    `subscription { logLines${logs}, follow: true, tail: 10) { lines { text } } }`,
  ].flatMap((query) => [client.open('WebSocket', { query }), client.open('SSE', { query })]);
  await until(() => streams.every(({ results }) => results.length > 0), 'every stream has a result');
  expect(streams.flatMap(({ results }) => results.flatMap(({ errors = [] }) => errors))).toEqual([]);
  const shell = openShell(system.server, credentials, { cluster, task: `${service}.1` });
  expect(await shell.refusal).toBeNull();
  const open = new Set([...streams.map(({ ended }) => ended), shell.closed]);
  for (const ended of open) void ended.then(() => open.delete(ended));
  await client.send('POST', { query: '{ viewer { id } }' });
  expect(open.size).toBe(5);

  const readIdleMs = startIdleStopwatch();
  const grants = [reduce()];
  await (kind === 'key'
    ? succeed(system, 'updateApiKey', { id, grants })
    : succeed(system, 'updateAccount', { account: id, grants }));
  await until(() => open.size === 0, 'all connections have ended');
  expect(readIdleMs()).toBeLessThan(1_000);
  expect(await shell.closed).toBe(4403);

  const { data, errors } = await client.send('POST', { query: `{ logs${logs}) { lines { text } } }` });
  expect(data?.logs ?? null).toBeNull();
  // An account must sign in again, whereas a key stays valid.
  expect(errors?.[0]?.extensions?.code === 'UNAUTHENTICATED').toBe(kind === 'account');
});
