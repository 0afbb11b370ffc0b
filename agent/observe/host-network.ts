// The host's own network, as probes use it. The kernel holds the data path port and never responds, so one
// agent sends datagrams and the other reads its host's UDP counters.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { PeerConnection } from '../../protocol/results/probes.ts';
import { sendProbes } from '../commands/probe-send.ts';
import { isGossipListening, sharesEngineNetwork } from './engine-network.ts';
import { findInterface, readMtu } from './interface-mtu.ts';
import { readInterfaces } from './interfaces.ts';
import {
  type ConnectionPorts,
  connectToPeer,
  listPeerAddresses,
  type SourceProbe,
} from './source-address.ts';

export type Burst = CommandBodyOf<'SendDatagrams'>;

/** An agent in a container with its own network does not have the host's address. */
export type HostNetwork = {
  /** Returns the MTU of the interface that has the address. */
  readMtu(address: string): number | undefined;
  /** Whether the host has the address, even without a link. Undefined if the agent cannot see the network of its engine. */
  hasAddress(address: string): boolean | undefined;
  isGossipListening(): boolean;
  /** Returns how many UDP datagrams have passed the firewall of the host that has the address. */
  countDatagrams(address: string): number | null;
  /** Rejects with the system's error. */
  sendBurst(burst: Burst): Promise<void>;
  sendProbes: typeof sendProbes;
  /** Returns null if the host lacks the source address or a route. */
  connectToPeer(request: SourceProbe): Promise<PeerConnection | null>;
  /** Lists the remote addresses of the TCP connections between two ports, on the host that has the address. */
  listPeerAddresses(address: string, ports: ConnectionPorts): Promise<string[]>;
};

/** Datagrams that are still on their way must arrive before the receiver reads its counters. */
const settleMs = 10;
/**
 * The first byte of a valid VXLAN header (RFC 7348), so that a filter treats the datagram like the traffic of tasks. The
 * receiver discards it, because Docker never uses the network identifier 0.
 */
const vxlanFlags = 0x08;

/** NoPorts counts the datagrams for a host whose kernel has no overlay network yet. */
function readUdpCounters(isV6: boolean): number[] {
  const names = ['InDatagrams', 'NoPorts'];
  if (isV6) {
    const text = readFileSync('/proc/net/snmp6', 'utf8');
    return names.map((name) => Number(new RegExp(`^Udp6${name}\\s+(\\d+)`, 'm').exec(text)?.[1]));
  }
  const [headings = [], values = []] = readFileSync('/proc/net/snmp', 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('Udp: '))
    .map((line) => line.split(' '));
  return names.map((name) => Number(values[headings.indexOf(name)]));
}

function countDatagrams(address: string): number | null {
  try {
    if (findInterface(address) === undefined) return null;
    const count = readUdpCounters(isIPv6(address)).reduce((sum, value) => sum + value);
    return Number.isFinite(count) ? count : null;
  } catch {
    return null;
  }
}

async function sendBurst({ address, port, count, bytes, durationMs }: Burst): Promise<void> {
  const socket = createSocket({ type: isIPv6(address) ? 'udp6' : 'udp4' });
  try {
    // The route chooses the source address, as it does for Docker's VXLAN.
    await once(socket.bind(0), 'listening');
    socket.on('error', () => undefined);
    const payload = Buffer.alloc(bytes);
    payload[0] = vxlanFlags;
    const send = (): Promise<void> =>
      new Promise((resolve, reject) =>
        socket.send(payload, port, address, (error) => (error ? reject(error) : resolve())),
      );
    // Small batches do not overflow the queues of switches.
    const batches = Math.max(1, Math.ceil(durationMs / 2));
    const startedMs = performance.now();
    for (let batch = 1, sent = 0; batch <= batches; batch++) {
      const due = Math.round((count * batch) / batches);
      await Promise.all(Array.from({ length: due - sent }, send));
      sent = due;
      const aheadMs = startedMs + (durationMs * batch) / batches - performance.now();
      if (aheadMs > 0) await delay(aheadMs);
    }
    await delay(settleMs);
  } finally {
    socket.close();
  }
}

export const systemNetwork: HostNetwork = {
  readMtu: (address) => {
    const name = findInterface(address);
    return name === undefined ? undefined : readMtu(name);
  },
  hasAddress: (address) =>
    sharesEngineNetwork()
      ? Object.values(readInterfaces()).some((entries) => entries?.some((entry) => entry.address === address))
      : undefined,
  isGossipListening,
  countDatagrams,
  sendProbes,
  connectToPeer: async (request) =>
    findInterface(request.source) === undefined ? null : await connectToPeer(request).catch(() => null),
  listPeerAddresses: async (address, ports) =>
    findInterface(address) === undefined ? [] : await listPeerAddresses(ports),
  sendBurst: (burst) =>
    // Datagrams from another network namespace would say nothing about the host.
    findInterface(burst.source) === undefined
      ? Promise.reject(Object.assign(new Error('no such address'), { code: 'EADDRNOTAVAIL' }))
      : sendBurst(burst),
};
