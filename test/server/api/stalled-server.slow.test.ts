// The time in which a server gets no CPU does not count against a client that uploads a request.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type ServerProcess, startServer } from '../../../lab/processes.ts';
import { startInProcessServer } from '../../support/in-process.ts';
import { formatPostRequest, send, sendBytes } from './raw.ts';

const body = JSON.stringify({ query: '{ __typename }' });
const dir = mkdtempSync(join(tmpdir(), 'skep-'));
let server: ServerProcess;
/** This one keeps running, and shows when an upload times out. */
let reference: ServerProcess;
beforeAll(async () => {
  server = await startServer({ dir: mkdtempSync(join(dir, 'stalled-')) });
  reference = await startInProcessServer({ dir: mkdtempSync(join(dir, 'reference-')) });
});
afterAll(async () => {
  await Promise.all([server?.stop(), reference?.stop()]);
  rmSync(dir, { recursive: true, force: true });
});

it('accepts a body that arrived while it was stalled for longer than the upload timeout', async () => {
  const headers = {
    authorization: `Bearer ${server.adminKey}`,
    'content-type': 'application/json',
    expect: '100-continue',
  };
  const upload = request(server.url, { method: 'POST', headers }).on('error', () => undefined);
  await once(upload, 'continue');
  // After another response, the server has certainly started the timeout of the upload.
  await send(server, { body });

  const responded = once(upload, 'response');
  process.kill(server.pid(), 'SIGSTOP');
  try {
    const incomplete = formatPostRequest(reference.adminKey, body).slice(0, -1);
    expect(await sendBytes(reference, incomplete)).toMatch(/^HTTP\/1\.1 408 /);
    await new Promise<void>((resolve) => upload.end(body, resolve));
  } finally {
    process.kill(server.pid(), 'SIGCONT');
  }
  const [response] = await responded;
  expect(response.resume().statusCode).toBe(200);
});
