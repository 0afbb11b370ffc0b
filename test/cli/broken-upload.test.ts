// Which large mutations without an idempotency key, such as dry runs, skep resends when their connection breaks.
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { createTransport } from '../../cli/transport.ts';
import { createSkepClient } from '../../client/client.ts';

const mutation = 'mutation($input: DeployStackInput!) { deployStack(input: $input) { id } }';
/** This is more than the kernel buffers, so the upload cannot end unless the server reads it. */
const variables = {
  input: { dryRun: true, files: [{ name: 'stack.yml', content: 'xé'.repeat(7_000_000) }] },
};
const bodyBytes = Buffer.byteLength(JSON.stringify({ query: mutation, variables }));

/** Starts a stand-in for the server, and connects to it as skep does. */
const connect = async (onRequest: (request: IncomingMessage) => void = () => undefined) => {
  /** The size of each request that arrived completely. */
  const receivedBytes: number[] = [];
  const server = createServer((request, response) => {
    let bytes = 0;
    onRequest(request);
    request
      .on('data', (chunk: Buffer) => {
        bytes += chunk.length;
      })
      .once('end', () => {
        receivedBytes.push(bytes);
        response.end('{"data":{}}');
      });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/graphql`;
  const { fetch } = createTransport({ url, pins: [] }, () => undefined);
  return { server, receivedBytes, client: createSkepClient({ url, key: 'key', fetch }) };
};

it('resends one that was written to a connection that the server had just closed', async () => {
  const { server, receivedBytes, client } = await connect();
  await client.request('{ eventCursor }');
  // The event loop does not run before the next write, so the client cannot notice this.
  server.closeAllConnections();
  expect(await client.request(mutation, variables)).toEqual({});
  expect(receivedBytes.slice(1)).toEqual([bodyBytes]);
});

it('resends one that is cut off during the upload, but only twice', async () => {
  let requestCount = 0;
  const { receivedBytes, client } = await connect((request) => {
    requestCount += 1;
    request.socket.destroy();
  });
  await expect(client.request(mutation, variables)).rejects.toMatchObject({ name: 'SkepUnreachable' });
  expect({ requestCount, receivedBytes }).toEqual({ requestCount: 3, receivedBytes: [] });
});

it('does not resend one that the server has received completely', async () => {
  const { receivedBytes, client } = await connect((request) =>
    request.once('end', () => request.socket.resetAndDestroy()),
  );
  await expect(client.request(mutation, variables)).rejects.toMatchObject({ name: 'SkepUnreachable' });
  expect(receivedBytes).toEqual([bodyBytes]);
});
