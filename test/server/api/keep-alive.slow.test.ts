// An idle connection stays open for a client that is slow to send its next request.
import { mkdtempSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ServerProcess } from '../../../lab/processes.ts';
import { startInProcessServer } from '../../support/in-process.ts';
import { sendBytes } from './raw.ts';

const dir = mkdtempSync(join(tmpdir(), 'skep-'));
/** Without a timeout, this agent never closes an idle connection, like a client that gets no CPU. */
const agent = new Agent({ keepAlive: true });
let server: ServerProcess;
beforeAll(async () => {
  server = await startInProcessServer({ dir });
});
afterAll(async () => {
  agent.destroy();
  await server?.stop();
  rmSync(dir, { recursive: true, force: true });
});

const sendQuery = (): Promise<{ status: number | undefined; isReused: boolean }> =>
  new Promise((resolve, reject) => {
    const headers = { authorization: `Bearer ${server.adminKey}`, 'content-type': 'application/json' };
    const outgoing = request(server.url, { method: 'POST', headers, agent }, (response) => {
      const result = { status: response.statusCode, isReused: outgoing.reusedSocket };
      response.resume().once('end', () => resolve(result));
    });
    outgoing.once('error', reject).end(JSON.stringify({ query: '{ __typename }' }));
  });

it('keeps an idle connection open for longer than one with incomplete headers', async () => {
  expect(await sendQuery()).toEqual({ status: 200, isReused: false });
  // The server ends this one after 10 seconds, which is twice as long as a client keeps an idle connection.
  expect(await sendBytes(server, 'POST /graphql HTTP/1.1\r\n')).toMatch(/^HTTP\/1\.1 408 /);
  expect(await sendQuery()).toEqual({ status: 200, isReused: true });
});
