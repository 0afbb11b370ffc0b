// Runs docs/api/basics.md against a self-signed server, with the key that the page creates.
import { readFileSync } from 'node:fs';
import { type Client, createClient } from 'graphql-ws';
import { expect, it, onTestFinished } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { createResponseChecker } from '../../support/graphql-examples.ts';
import { prepare } from '../../support/manual-shell.ts';
import { startSecureManual } from '../../support/secure-manual.ts';
import { snippet } from '../../support/snippets.ts';
import { subscribe } from '../../support/ws-subscriber.ts';

it('docs/api/basics.md', async () => {
  const { system, shell, localize, webSocketImpl } = await startSecureManual(2);
  onTestFinished(() => system.stop());
  await prepare(shell, 'skep swarm init --host web-1 --name production\nskep swarm join --host web-2');
  await checkConsoleExamples('docs/api/basics.md', shell, { varying: [/(?<=^Key \S+ \()\w{8}/] });
  const key = (await prepare(shell, 'cat my-app.key')).trim();
  const graphql = system.as(key);
  const { eventCursor } = await graphql('{ eventCursor }');
  await createResponseChecker('docs/api/basics.md').run(graphql, snippet('docs/api/basics.md', 'Label'));

  const program = readFileSync(new URL('../../../docs/examples/socket.mjs', import.meta.url), 'utf8');
  const body = program.replaceAll(/^import .*/gm, '').replace('export const socket =', 'return');
  const socket: Client = new Function('createClient', 'WebSocket', 'process', body)(
    createClient,
    webSocketImpl,
    {
      env: { SKEP_URL: localize('https://skep.example.org:4000/graphql'), SKEP_KEY: key },
    },
  );
  onTestFinished(async () => void (await socket.dispose()));
  const events = subscribe(
    socket,
    'subscription($after: String) { nodeChanged(after: $after, fields: [LABELS]) { changes { path new } } }',
    { after: eventCursor },
  );
  expect(await events.next(() => true, 'the label')).toEqual({
    changes: [{ path: 'labels.disk', new: 'ssd' }],
  });
});
