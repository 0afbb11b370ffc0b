// Simulated engines run no programs. This proxy adds one, `cat`, and forwards every other request to the engine.
import { rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { json } from 'node:stream/consumers';
import type { LabHost } from '../../../../lab/host.ts';

export type ExecProxy = { path: string; close(): void };

const toStdoutFrame = (bytes: Buffer): Buffer => {
  const header = Buffer.of(1, 0, 0, 0, 0, 0, 0, 0);
  header.writeUInt32BE(bytes.length, 4);
  return Buffer.concat([header, bytes]);
};

export const startExecProxy = ({ socketPath }: LabHost): ExecProxy => {
  const path = `${socketPath}.exec`;
  const server = createServer(async (incoming, response) => {
    const { method, url = '/', headers } = incoming;
    if (url.includes('/exec')) {
      const { Cmd } = (method === 'POST' ? await json(incoming) : {}) as { Cmd?: string[] };
      const status = Cmd === undefined ? 200 : Cmd[0] === 'cat' ? 201 : 501;
      response.writeHead(status, { 'content-type': 'application/json' });
      return void response.end(JSON.stringify({ Id: 'cat', Running: true }));
    }
    const upstream = request({ socketPath, method, path: url, headers }, (upstreamResponse) => {
      response.writeHead(upstreamResponse.statusCode ?? 500, upstreamResponse.headers).flushHeaders();
      upstreamResponse.pipe(response);
    });
    upstream.on('error', () => response.destroy());
    response.on('close', () => upstream.destroy());
    incoming.pipe(upstream);
  });
  server.on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n');
    socket.on('data', (bytes: Buffer) => socket.write(toStdoutFrame(bytes)));
    for (const event of ['end', 'error']) socket.on(event, () => socket.destroy());
  });
  server.keepAliveTimeout = 0;
  server.listen(path);
  return {
    path,
    close: () => {
      server.closeAllConnections();
      server.close();
      rmSync(path, { force: true });
    },
  };
};
