// Serves the API of an engine in the virtual machine at a Unix socket, for an agent that runs outside of it.
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, request, type Server } from 'node:http';
import { pipeline } from 'node:stream';

/** Agents read /info every second. Each read starts several programs, which would saturate the emulated CPU. */
const infoCacheMs = 60_000;

type CachedInfo = { headers: IncomingHttpHeaders; body: Buffer; expiresAtMs: number };

/** A broken connection clears the cache, so an agent notices at once that its engine has stopped. */
export async function startEngineProxy(socketPath: string, enginePort: number): Promise<Server> {
  let info: CachedInfo | null = null;
  const server = createServer({ keepAliveTimeout: 0 }, (incoming, outgoing) => {
    const { method, url: path, headers } = incoming;
    const isInfo = path?.endsWith('/info');
    if (isInfo && info && info.expiresAtMs > performance.now())
      return void outgoing.writeHead(200, info.headers).end(info.body);
    const abort = (): void => {
      info = null;
      outgoing.destroy();
    };
    const upstream = request({ host: '127.0.0.1', port: enginePort, method, path, headers }, (response) => {
      // `pipeline` throws if its destination is closed.
      if (outgoing.destroyed) return void response.destroy();
      if (isInfo && response.statusCode === 200) {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () => {
          const body = Buffer.concat(chunks);
          // The state of an engine that is still joining its swarm is about to change.
          if (JSON.parse(body.toString()).Swarm.Cluster?.ID)
            info = { headers: response.headers, body, expiresAtMs: performance.now() + infoCacheMs };
        });
      }
      outgoing.writeHead(response.statusCode ?? 502, response.headers).flushHeaders();
      pipeline(response, outgoing, (error) => error && abort());
    });
    incoming.pipe(upstream.on('error', abort));
  });
  await once(server.listen(socketPath), 'listening');
  return server;
}
