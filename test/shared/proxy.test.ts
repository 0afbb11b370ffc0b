// Which requests go through a proxy, and the server's outgoing requests through one.
import type { LookupAddress } from 'node:dns';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer, get } from 'node:https';
import { type AddressInfo, createServer as createTcpServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { reservePort } from '../../lab/processes.ts';
import { openCertificate } from '../../server/api/certificate.ts';
import { createMaintenanceHooks } from '../../server/features/machines/maintenance/hooks.ts';
import { createPost } from '../../server/features/monitoring/webhooks/post.ts';
import { findProxy } from '../../shared/proxy.ts';
import { createTunnelAgent } from '../../shared/proxy-tunnel.ts';
import { type ConnectProxy, startConnectProxy } from '../support/connect-proxy.ts';

describe('the choice of a proxy', () => {
  const proxies = { HTTPS_PROXY: 'secure.example:3128', HTTP_PROXY: 'https://plain.example' };
  const [secure, plain] = ['http://secure.example:3128/', 'https://plain.example/'];

  it.each([
    ['https://skep.example.org', '', secure],
    ['wss://skep.example.org/agent', '', secure],
    ['http://skep.example.org', '', plain],
    ['ws://skep.example.org', '', plain],
    ['ws+unix:/run/skep.sock:/agent', '', null],
    ['https://localhost', '', null],
    ['https://app.localhost.', '', null],
    ['https://127.8.0.1', '', null],
    ['https://[::1]', '', null],
    ['https://[::ffff:127.0.0.1]', '', null],
    ['https://127.0.0.1', '<-loopback>', secure],
    ['https://127.example.org', '', secure],
    ['https://skep.example.org', '*', null],
    ['https://skep.example.org', 'a.example, EXAMPLE.org', null],
    ['https://skep.example.org', '.example.org', null],
    ['https://skep.example.org', '*.example.org', null],
    ['https://notexample.org', 'example.org', secure],
    ['https://skep.example.org', 'example.org:443', null],
    ['https://skep.example.org:4000', 'example.org:443', secure],
    ['https://10.1.2.3:4000', '10.0.0.0/8', null],
    ['https://10.1.2.3:4000', '10.1.2.3:4000', null],
    ['https://10.1.2.3', '10.2.0.0/16 2.3 10.0.0.0/99 10.0.0.0/', secure],
    ['https://[fd00::1]', 'fd00::/8', null],
    ['https://[fd00::1]', '[fd00::1]:443', null],
  ])('%s with NO_PROXY=%s is %s', (url, NO_PROXY, expected) => {
    const env = { ...proxies, NO_PROXY };
    const lowerCase = Object.fromEntries(
      Object.entries(env).map(([name, value]) => [name.toLowerCase(), value]),
    );
    for (const each of [env, lowerCase]) expect(findProxy(new URL(url), each)?.href ?? null).toBe(expected);
  });

  it('refuses a SOCKS proxy without repeating its password', () => {
    const find = () =>
      findProxy(new URL('https://example.org'), { HTTPS_PROXY: 'socks5://a:secret@proxy.example' });
    expect(find).toThrow(/^HTTPS_PROXY is not an HTTP or HTTPS proxy(?!.*secret)/);
  });
});

describe('requests of the server', () => {
  let proxy: ConnectProxy;
  /** Nothing listens on it: only the proxy leads to the receiver. */
  let port: number;
  const bodies: string[] = [];
  const receiver = createServer(async (request, response) => {
    bodies.push(await text(request));
    response.writeHead(204).end();
  });
  const { signal } = new AbortController();
  const post = createPost({ timeoutMs: 20_000, linkLocalAllowed: false });

  beforeAll(async () => {
    [proxy, port] = [await startConnectProxy(), await reservePort()];
    await once(receiver.listen(0, '127.0.0.1'), 'listening');
    proxy.route(port, (receiver.address() as AddressInfo).port);
  });
  beforeEach(() => {
    for (const [name, value] of Object.entries(proxy.env)) vi.stubEnv(name.toLowerCase(), value);
    bodies.length = 0;
    proxy.requests.length = 0;
  });
  afterEach(() => vi.unstubAllEnvs());
  afterAll(async () => {
    receiver.close();
    await proxy.close();
  });

  it('deliver a webhook, and do not mistake the proxy’s refusal for the receiver’s response', async () => {
    expect(await post(`http://localhost:${port}/`, {}, 'alarm', signal)).toMatchObject({ status: 204 });
    expect(bodies).toEqual(['alarm']);
    const refused = await post(`http://localhost:${await reservePort()}/`, {}, 'alarm', signal);
    expect(refused).toMatchObject({ status: null, error: 'PROXY_FAILED' });
  });

  it('keep the address guard of webhooks, and leave unknown names to the proxy', async () => {
    // Only the guard sees these answers; the name itself leads to loopback.
    const postResolving = (resolveName: () => Promise<LookupAddress[]>) =>
      createPost({ timeoutMs: 20_000, linkLocalAllowed: false, resolveName })(
        `http://localhost:${port}/`,
        {},
        '',
        signal,
      );
    expect(await postResolving(async () => [{ address: 'fe80::1', family: 6 }])).toMatchObject({
      error: 'BLOCKED_ADDRESS',
    });
    expect(proxy.requests).toEqual([]);
    expect(await postResolving(() => Promise.reject(new Error('unknown name')))).toMatchObject({
      status: 204,
    });
  });

  it('call a maintenance hook, and name the proxy when it refuses', async () => {
    const addresses = new Map([
      ['reboot', `http://127.0.0.1:${port}/`],
      ['refused', `http://127.0.0.1:${await reservePort()}/`],
    ]);
    const hooks = createMaintenanceHooks({ addresses, timeoutSeconds: 20 });
    const call = {
      event: 'DRAINED' as const,
      operation: 'o',
      cluster: 'c',
      node: { id: 'n', hostname: 'web-1', role: 'WORKER' },
      host: null,
    };
    expect(await hooks.call('reboot', 'key', call, signal)).toBe(204);
    expect(bodies).toEqual([JSON.stringify(call)]);
    await expect(hooks.call('refused', 'key', call, signal)).rejects.toThrow(
      'refused the tunnel with HTTP status 403',
    );
  });

  it('compare the certificate with the target’s IP address, not with the name of the proxy', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'skep-'));
    const certificate = await openCertificate({ kind: 'self-signed' }, folder, ['localhost', '127.0.0.2']);
    rmSync(folder, { recursive: true });
    const server = createTlsServer({ ...certificate }, (_, response) => response.end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const { port: tlsPort } = server.address() as AddressInfo;
    proxy.route(tlsPort);
    const request = (host: string) => {
      const url = new URL(`https://${host}:${tlsPort}`);
      const agent = createTunnelAgent(url, new URL(proxy.env.HTTPS_PROXY));
      return once(get(url, { agent, ca: certificate?.cert }), 'response');
    };
    expect(await request('127.0.0.2')).toMatchObject([{ statusCode: 200 }]);
    await expect(request('127.0.0.3')).rejects.toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' });

    // Node 24 fails a request if it gets its socket in the middle of the handshake.
    const url = new URL(`https://127.0.0.2:${tlsPort}`);
    const agent = createTunnelAgent(url, new URL(proxy.env.HTTPS_PROXY));
    const outgoing = get(url, { agent, ca: certificate?.cert });
    const [socket] = await once(outgoing, 'socket');
    expect(socket.authorized).toBe(true);
    await once(outgoing, 'response');
  });

  it('end a stalled TLS handshake when they are aborted', async () => {
    const abort = new AbortController();
    const server = createTcpServer((socket) => socket.once('data', () => abort.abort()));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const url = new URL(`https://127.0.0.1:${(server.address() as AddressInfo).port}`);
    proxy.route(Number(url.port));
    const agent = createTunnelAgent(url, new URL(proxy.env.HTTPS_PROXY), abort.signal);
    await expect(once(get(url, { agent }), 'response')).rejects.toMatchObject({ name: 'AbortError' });
  });
});
