// The PostgreSQL machine stops responding without resetting connections. The server reports this, exits, and
// continues once it is back.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createRequester, postGraphQL } from '../../../lab/client.ts';
import { startPostgres } from '../../../lab/postgres.ts';
import { reservePort, startServer } from '../../../lab/processes.ts';
import { startRelay } from '../../support/relay.ts';
import { until } from '../../support/until.ts';

it('a server whose PostgreSQL is unresponsive refuses changes, exits, and continues later', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const postgres = await startPostgres();
  const database = await postgres.createDatabase('skep');
  const relay = await startRelay(postgres.port);
  const env = { SKEP_DATABASE: database.replace(`:${postgres.port}`, `:${relay.port}`) };
  const port = await reservePort();
  const server = await startServer({ dir, port, env });
  onTestFinished(async () => {
    await server.kill9().catch(() => undefined);
    await relay.close();
    await postgres.stop();
    rmSync(dir, { recursive: true, force: true });
  });
  const readyz = async (): Promise<string> =>
    fetch(`http://127.0.0.1:${port}/readyz`).then(
      async (response) => `${response.status} ${await response.text()}`,
      () => 'refused',
    );
  const addKey = async (name: string) => {
    const input = { name, role: 'VIEWER', idempotencyKey: name };
    const text =
      'mutation($input: CreateApiKeyInput!) { createApiKey(input: $input) { operation { state } } }';
    const { body } = await postGraphQL(server.url, server.adminKey, text, { input }, 30_000);
    return body.errors?.[0]?.extensions?.code ?? 'done';
  };
  expect(await readyz()).toBe('200 ready\n');

  relay.silence();
  const early = addKey('early');
  await until(async () => (await readyz()).startsWith('503'), 'the server says that it is not ready', 30_000);
  expect(await readyz()).toBe('503 not ready: PostgreSQL does not answer\n');
  expect(await addKey('late')).toBe('DATABASE_UNAVAILABLE');
  expect(await early).toBe('DATABASE_UNAVAILABLE');
  expect(await server.whenEnded()).toEqual({ code: 1, signal: null });
  expect(readFileSync(server.logPath, 'utf8')).toContain('PostgreSQL has not answered for 10 seconds');

  const again = server.start();
  again.catch(() => undefined);
  await until(async () => (await readyz()).startsWith('503 standby: no PostgreSQL'), 'it waits', 60_000);
  relay.thaw();
  await again;
  expect(await addKey('early')).toBe('done');
  const { apiKeys } = await createRequester(() => server.url, server.adminKey)('{ apiKeys { name } }');
  expect(apiKeys.map(({ name }: { name: string }) => name).sort()).toEqual(['early', 'first admin']);
});
