// Engine 20.10 says that it is in no swarm while it shuts down, but only on connections that were already open.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createListener, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createEngine } from '../../agent/engine/engine.ts';
import { inactiveInfo } from './fake-engine.ts';

it('tells an engine that shuts down from one that has left its swarm', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-'));
  const socketPath = join(folder, 'engine.sock');
  let state = 'active';
  const server = createServer((_, response) => {
    response.setHeader('Content-Type', 'application/json');
    response.end(
      JSON.stringify({ ...inactiveInfo, Swarm: { ...inactiveInfo.Swarm, LocalNodeState: state } }),
    );
  });
  const sockets: Socket[] = [];
  // Closing an HTTP server would also close its idle connections.
  const listener = createListener((socket) => {
    sockets.push(socket);
    server.emit('connection', socket);
  }).listen(socketPath);
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    listener.close();
    rmSync(folder, { recursive: true, force: true });
  });
  await once(listener, 'listening');
  const engine = createEngine({ socketPath });
  for (state of ['active', 'inactive', 'active'])
    expect((await engine.info()).Swarm.LocalNodeState).toBe(state);

  listener.close();
  state = 'inactive';
  await expect(engine.info()).rejects.toMatchObject({ code: 'ENGINE_UNREACHABLE' });
});
