// A proxy that rewords every sentence of the server, to show that a client does not depend on their wording.
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { WebSocket, WebSocketServer } from 'ws';

/** The fields whose values are written for people. */
const proseKeys: ReadonlySet<string> = new Set([
  'message',
  'hint',
  'title',
  'detail',
  'text',
  'summary',
  'waitReason',
  'advice',
  'adviceCause',
]);

/** No pattern of several words matches the result, and a test can still tell which sentence it was. */
export const reword = (sentence: string): string => sentence.replaceAll(' ', '␣');

export const undoRewording = (output: string): string => output.replaceAll('␣', ' ');

const rewordJson = (json: string): string =>
  JSON.stringify(JSON.parse(json), (key, value: unknown) =>
    typeof value === 'string' && proseKeys.has(key) ? reword(value) : value,
  );

export type RewordingProxy = { url: string; close(): Promise<void> };

/**
 * Rewords GraphQL responses over HTTP and WebSocket, and forwards everything else, such as the console's files.
 * @param serverUrl an `http:` URL. The proxy's URL has the same path.
 */
export const startRewordingProxy = async (serverUrl: string): Promise<RewordingProxy> => {
  const server = createServer((incoming, outgoing) => {
    const headers = { ...incoming.headers, 'accept-encoding': 'identity' };
    const upstream = request(new URL(incoming.url ?? '/', serverUrl), { method: incoming.method, headers });
    upstream.on('error', () => outgoing.destroy());
    upstream.on('response', (response) => {
      const { statusCode = 502, headers: responseHeaders } = response;
      if (incoming.method !== 'POST' || !responseHeaders['content-type']?.includes('json')) {
        response.pipe(outgoing.writeHead(statusCode, responseHeaders));
        return;
      }
      const { 'content-length': _length, ...otherHeaders } = responseHeaders;
      text(response).then(
        (body) => outgoing.writeHead(statusCode, otherHeaders).end(rewordJson(body)),
        () => outgoing.destroy(),
      );
    });
    incoming.pipe(upstream);
  });

  const sockets = new WebSocketServer({ noServer: true });
  server.on('upgrade', (incoming, socket, head) => {
    const headers = Object.fromEntries(
      ['host', 'origin', 'cookie', 'authorization'].flatMap((name) => {
        const value = incoming.headers[name];
        return typeof value === 'string' ? [[name, value]] : [];
      }),
    );
    const url = new URL(incoming.url ?? '/', serverUrl.replace(/^http/, 'ws'));
    const upstream = new WebSocket(url, incoming.headers['sec-websocket-protocol'], { headers });
    socket.on('error', () => upstream.terminate());
    upstream.on('error', () => socket.destroy());
    upstream.once('open', () =>
      sockets.handleUpgrade(incoming, socket, head, (client) => {
        client.on('message', (data) => upstream.send(String(data)));
        upstream.on('message', (data) => client.send(rewordJson(String(data))));
        client.on('error', () => upstream.terminate()).on('close', () => upstream.terminate());
        upstream.on('close', () => client.terminate());
      }),
    );
  });

  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = new URL(serverUrl);
  url.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url: url.href,
    close: () =>
      new Promise((resolve) => {
        for (const client of sockets.clients) client.terminate();
        server.close(() => resolve()).closeAllConnections();
      }),
  };
};
