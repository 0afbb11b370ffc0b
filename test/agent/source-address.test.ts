// One agent connects to a port, and another finds the source address of that connection. Both are on loopback here.
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { systemNetwork } from '../../agent/observe/host-network.ts';

const address = '127.0.0.1';
const request = { source: address, address, dataPathPort: 4_789 };

const listen = async (host: string) => {
  const server = createServer().listen(0, host);
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return { server, port: (server.address() as AddressInfo).port };
};

it.skipIf(process.platform !== 'linux')('the receiver finds the connection by its port', async () => {
  const { server, port } = await listen(address);
  const accepted = once(server, 'connection');
  const connection = await systemNetwork.connectToPeer({ ...request, port });
  const [socket] = await accepted;
  onTestFinished(() => socket.destroy());
  const peerPort = socket.remotePort;
  expect(connection).toEqual({ routeSource: address, localPort: peerPort });
  expect(await systemNetwork.listPeerAddresses(address, { port, peerPort })).toEqual([address]);
  expect(await systemNetwork.listPeerAddresses(address, { port, peerPort: 1 })).toEqual([]);
  expect(await systemNetwork.listPeerAddresses('192.0.2.77', { port, peerPort })).toEqual([]);
});

it('a closed port still reveals the source of the route, but only on the host that has the address', async () => {
  const { server, port } = await listen(address);
  await once(server.close(), 'close');
  expect(await systemNetwork.connectToPeer({ ...request, port })).toEqual({
    routeSource: address,
    localPort: null,
  });
  expect(await systemNetwork.connectToPeer({ ...request, port, source: '192.0.2.77' })).toBeNull();
});
