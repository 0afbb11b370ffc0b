// A filtered subscription of the client resumes although its first cursor has expired in the meantime.
import { expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { createSkepClient } from '../../client/client.ts';
import { at } from '../support/at.ts';
import { startRelay } from '../support/relay.ts';
import { startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

const query =
  'subscription ($after: String) { nodeChanged(after: $after, fields: LABELS) { cursor changes { new } } }';

it('needs no renewal', async () => {
  const system = await startSystem({
    engines: { kind: 'simulated', version: '20.10', speed: 10 },
    hosts: 1,
    env: { SKEP_EVENTS_KEPT: '1000' },
  });
  onTestFinished(() => system.stop());
  await system.formSwarm();
  const relay = await startRelay(Number(new URL(system.server.url).port));
  onTestFinished(() => relay.close());
  const url = `http://127.0.0.1:${relay.port}`;
  const client = createSkepClient({ url, key: system.server.adminKey, webSocket: WebSocket });
  onTestFinished(() => client.close());
  const label = (node: string) =>
    system.graphql(
      'mutation($node: NodeRef!) { updateNodeLabels(input: { nodes: [$node], set: [{ key: "a", value: "b" }] }) { id } }',
      { node },
    );

  const { eventCursor: after } = await system.graphql('{ eventCursor }');
  let isConnected = false;
  const onLine = (up: boolean): void => {
    isConnected = up;
  };
  const events = client.subscribe(query, {}, { after, onLine });
  await until(() => isConnected, 'the client is connected');
  // Each refusal causes three events, and the server prunes after every thousand.
  for (let round = 0; round < 70; round += 1)
    await Promise.all(Array.from({ length: 10 }, () => label('nosuch')));
  await expect(client.subscribe(query, {}, { after }).next()).rejects.toMatchObject({
    code: 'CURSOR_TOO_OLD',
  });

  relay.cut();
  await until(() => !isConnected, 'the client is disconnected');
  await label(at(system.members, 0).host.hostname);
  relay.heal();
  expect((await events.next()).value).toMatchObject({ nodeChanged: { changes: [{ new: 'b' }] } });
});
