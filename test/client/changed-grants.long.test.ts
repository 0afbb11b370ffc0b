// The client of each release resumes its subscription after the grants of its key have changed.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { type ServerProcess, startServer } from '../../lab/processes.ts';
import { createPerform } from '../support/perform.ts';
import { extractReleaseProgram, getReleaseFile, releases } from '../support/releases.ts';
import { until } from '../support/until.ts';

let dir: string;
let server: ServerProcess;
beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
  server = await startServer({ dir });
});
afterAll(async () => {
  await server?.stop();
  rmSync(dir, { recursive: true, force: true });
});

const withClient = releases.filter((release) => existsSync(getReleaseFile(release, 'client.js.br')));
const query = `subscription($after: String) {
  auditRecorded(after: $after, filter: { action: "createEnrolment", phase: OUTCOME }) { cursor record { reason } }
}`;

it.each(['this version', ...withClient])('the client of %s misses nothing', async (release) => {
  const { createSkepClient } = releases.includes(release)
    ? await import(extractReleaseProgram(release, 'client.js', mkdtempSync(join(dir, 'client-'))))
    : await import('../../client/client.ts');
  const perform = createPerform(server.url, server.adminKey);
  const name = `reader-${withClient.indexOf(release) + 1}`;
  const { key, apiKey } = (await perform('createApiKey', { name, role: 'OPERATOR' })).payload;
  const client = createSkepClient({ url: server.url, key });
  onTestFinished(() => client.close());
  const states: boolean[] = [];
  const events = client.subscribe(query, {}, { onLine: (isUp: boolean) => states.push(isUp) });
  await until(() => states.includes(true), 'the client is connected');
  const expectNextEvent = async (reason: string): Promise<void> => {
    await perform('createEnrolment', { reason });
    expect((await events.next()).value.auditRecorded.record).toEqual({ reason });
  };

  await expectNextEvent('before');
  await perform('updateApiKey', { id: apiKey.id, grants: [{ role: 'VIEWER' }] });
  await expectNextEvent('meanwhile');
  await expectNextEvent('afterwards');
  expect(states).toEqual([true, false, true]);

  await perform('revokeApiKey', { id: apiKey.id });
  await expect(events.next()).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
});
