// The client of each release, which its skep also contains, reconnects after the limit on wrong keys closed its socket.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createRequester } from '../../lab/client.ts';
import { type ServerProcess, startServer } from '../../lab/processes.ts';
import { send } from '../server/api/raw.ts';
import { extractReleaseProgram, getReleaseFile, releases } from '../support/releases.ts';

let dir: string;
let server: ServerProcess;
beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
  server = await startServer({ dir, env: { SKEP_WRONG_KEYS_PER_MINUTE: '1' } });
});
afterAll(async () => {
  await server?.stop();
  rmSync(dir, { recursive: true, force: true });
});

const withClient = releases.filter((release) => existsSync(getReleaseFile(release, 'client.js.br')));

it.each(['this version', ...withClient])('the client of %s subscribes with its next key', async (release) => {
  const { createSkepClient } = releases.includes(release)
    ? await import(extractReleaseProgram(release, 'client.js', mkdtempSync(join(dir, 'client-'))))
    : await import('../../client/client.ts');
  const graphql = createRequester(() => server.url, server.adminKey);
  const { eventCursor: after } = await graphql('{ eventCursor }');
  await graphql('mutation { createEnrolment(input: {}) { operation { state } } }');
  await send(server, { body: JSON.stringify({ query: '{ __typename }' }), key: 'skep_key_wrong' });

  const wrongKeys = ['skep_key_wrong', 'skep_key_wrong'];
  const client = createSkepClient({ url: server.url, key: () => wrongKeys.pop() ?? server.adminKey });
  onTestFinished(() => client.close());
  const query = 'subscription($after: String) { auditRecorded(after: $after) { cursor } }';
  const { value } = await client.subscribe(query, {}, { after }).next();
  expect(value).toEqual({ auditRecorded: { cursor: expect.any(String) } });
  expect(wrongKeys).toEqual([]);
});
