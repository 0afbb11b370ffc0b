// A proxy between an agent and its engine that runs a hook before a request, to simulate a concurrent change
// at that exact moment.
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LabHost } from '../../lab/host.ts';

export type EngineInterceptor = {
  /** The socket path for SKEP_AGENT_DOCKER_SOCKET. */
  path: string;
  /**
   * Runs `hook` before the next matching request is forwarded.
   * @param call matches method and path, such as `POST /v1.41/services/…`.
   */
  before(call: RegExp, hook: () => Promise<unknown>): void;
  close(): void;
};

export const startEngineInterceptor = async ({ socketPath }: LabHost): Promise<EngineInterceptor> => {
  const folder = mkdtempSync(join(tmpdir(), 'door-'));
  const path = join(folder, 'engine.sock');
  const hooks = new Map<RegExp, () => Promise<unknown>>();
  const server = createServer(async (incoming, response) => {
    const { method = 'GET', url = '/', headers } = incoming;
    const [call, hook] = [...hooks].find(([pattern]) => pattern.test(`${method} ${url}`)) ?? [];
    if (call) hooks.delete(call);
    await hook?.();
    const upstream = request({ socketPath, method, path: url, headers }, (upstreamResponse) => {
      response.writeHead(upstreamResponse.statusCode ?? 500, upstreamResponse.headers).flushHeaders();
      upstreamResponse.pipe(response);
    });
    upstream.on('error', () => response.destroy());
    response.on('close', () => upstream.destroy());
    incoming.pipe(upstream);
  });
  await new Promise<void>((resolve) => server.listen(path, resolve));
  return {
    path,
    before: (call, hook) => void hooks.set(call, hook),
    close: () => {
      server.closeAllConnections();
      server.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
};
