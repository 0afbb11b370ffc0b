// Finds the source address of this host's overlay traffic. The kernel holds the data path port and reveals no sender, so
// one agent connects to the gossip port from the same address, and the other finds that connection in its host's table.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { connect, SocketAddress } from 'node:net';
import { endianness } from 'node:os';
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { PeerConnection } from '../../protocol/results/probes.ts';
import { findEndpointProblem, getUdpType } from '../commands/probe-wire.ts';

export type SourceProbe = NonNullable<CommandBodyOf<'SendProbes'>['sourceProbe']>;
export type ConnectionPorts = NonNullable<CommandBodyOf<'CountDatagrams'>['connection']>;

/** This allows for one lost packet. */
const connectTimeoutMs = 1_500;
/** Docker logs a connection that stays silent for ten seconds. */
const holdMs = 5_000;
const establishedState = '01';

/** Docker gives its VXLAN devices no local address, so the route chooses one. Connecting a UDP socket sends nothing. */
async function findRouteSource(address: string, port: number): Promise<string> {
  const socket = createSocket({ type: getUdpType(address) });
  try {
    socket.connect(port, address);
    await once(socket, 'connect');
    return socket.address().address;
  } finally {
    socket.close();
  }
}

/** Rejects if the endpoint is invalid, or if there is no route. */
export async function connectToPeer({ address, port, dataPathPort }: SourceProbe): Promise<PeerConnection> {
  const problem = findEndpointProblem({ address, port });
  if (problem !== null) throw new Error(problem);
  const routeSource = await findRouteSource(address, dataPathPort);
  const socket = connect({ host: address, port, localAddress: routeSource }).unref();
  socket.on('error', () => socket.destroy());
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(connectTimeoutMs) });
  } catch {
    socket.destroy();
    return { routeSource, localPort: null };
  }
  setTimeout(() => socket.destroy(), holdMs).unref();
  return { routeSource, localPort: socket.localPort ?? null };
}

/** The kernel prints an address as 32-bit words in the machine's byte order. */
function parseAddress(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  if (bytes.length === 4) return bytes.join('.');
  const address = bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:');
  return new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=\d+\.)/, '');
}

const toPortSuffix = (port: number): string => `:${port.toString(16).toUpperCase().padStart(4, '0')}`;

/** Lists the remote addresses of this host's TCP connections between two ports. */
export async function listPeerAddresses({ port, peerPort }: ConnectionPorts): Promise<string[]> {
  const [localSuffix, remoteSuffix] = [toPortSuffix(port), toPortSuffix(peerPort)];
  // Docker usually listens on an IPv6 socket, which also accepts IPv4. That table is absent if IPv6 is disabled.
  for (const path of ['/proc/net/tcp6', '/proc/net/tcp']) {
    const file = await open(path).catch(() => null);
    const addresses: string[] = [];
    for await (const line of file?.readLines() ?? []) {
      if (!line.includes(remoteSuffix)) continue;
      const [, local = '', remote = '', state] = line.trim().split(/\s+/);
      if (state === establishedState && local.endsWith(localSuffix) && remote.endsWith(remoteSuffix))
        addresses.push(parseAddress(remote.slice(0, -remoteSuffix.length)));
    }
    if (addresses.length > 0) return addresses;
  }
  return [];
}
