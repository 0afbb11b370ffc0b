import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startEngineProxy } from '../../lab/mesh/engine-proxy.ts';

it('closes the response of the engine if the client has left before it begins', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-proxy-'));
  const socketPath = join(dir, 'docker.sock');
  const engine = createServer();
  await once(engine.listen(0, '127.0.0.1'), 'listening');
  const proxy = await startEngineProxy(socketPath, (engine.address() as AddressInfo).port);
  onTestFinished(() => {
    for (const server of [proxy, engine]) server.close().closeAllConnections();
    rmSync(dir, { recursive: true, force: true });
  });

  const client = get({ socketPath, path: '/events' }).on('error', () => undefined);
  const [[, toClient], [, toProxy]] = await Promise.all([once(proxy, 'request'), once(engine, 'request')]);
  client.destroy();
  await once(toClient, 'close');

  toProxy.writeHead(200).flushHeaders();
  await expect.poll(() => toProxy.destroyed, { timeout: 10_000 }).toBe(true);
});
