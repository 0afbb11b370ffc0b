// Executes the commands that test the data path port of a running swarm. The kernel holds that port and never
// responds, so one agent sends datagrams and the other reads its host's UDP counters. VXLAN discards a payload
// of zeros, because it has no valid header.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { isIP, isIPv6 } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { type CommandBodyOf, maxBurst } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';
import { findInterface } from '../observe/interface-mtu.ts';
import { findIngressId } from '../observe/overlay.ts';
import { getErrorCode, getUdpType } from './probe-wire.ts';

/** A check sends many bursts, which share one read of the members. */
const membersTtlMs = 5_000;
/** Datagrams that are still on their way must arrive before the receiver reads its counters. */
const settleMs = 10;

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

export function countDatagrams({ address }: CommandBodyOf<'CountDatagrams'>): ResultOf<'CountDatagrams'> {
  try {
    // An agent in a container with its own network would read the counters of that container.
    if (findInterface(address) === undefined) return { count: null, atMs: 0 };
    const count = readUdpCounters(isIPv6(address)).reduce((sum, value) => sum + value);
    return { count: Number.isFinite(count) ? count : null, atMs: performance.now() };
  } catch {
    return { count: null, atMs: 0 };
  }
}

async function readIngressAddresses(engine: Engine): Promise<{ gossip: string[]; dataPath: string[] }> {
  const ingressId = await findIngressId(engine);
  if (ingressId === undefined) return { gossip: [], dataPath: [] };
  const { Peers, Services } = await engine.overlayPeers(ingressId, true);
  const endpoints = Object.values(Services ?? {}).flatMap(({ Tasks }) => Tasks ?? []);
  return {
    gossip: Peers?.flatMap(({ IP }) => IP || []) ?? [],
    dataPath: [...new Set(endpoints.flatMap(({ Info }) => Info?.['Host IP'] || []))],
  };
}

/** The engine reveals a node's `--data-path-addr` only as the host of its endpoints. */
export async function readDataPathAddresses(engine: Engine): Promise<ResultOf<'ReadDataPathAddresses'>> {
  return { addresses: (await readIngressAddresses(engine)).dataPath };
}

/** Lists the addresses of the swarm's members from this host's own engine, so that the server cannot choose others. */
async function readMemberAddresses(engine: Engine): Promise<ReadonlySet<string>> {
  const { Swarm: swarm } = await engine.info();
  if (swarm.LocalNodeState !== 'active') return new Set();
  const { gossip, dataPath } = await readIngressAddresses(engine);
  const managers = (swarm.RemoteManagers ?? []).map(({ Addr }) => Addr.replace(/^\[?(.*?)\]?:\d+$/, '$1'));
  return new Set([...gossip, ...dataPath, ...managers]);
}

const isBetween = (value: number, min: number, max: number): boolean => value >= min && value <= max;

/** Docker accepts only these ports for the data path. */
function isInRange({ port, count, bytes, durationMs }: CommandBodyOf<'SendDatagrams'>): boolean {
  return (
    isBetween(port, 1_024, 49_151) &&
    isBetween(count, 0, maxBurst.count) &&
    isBetween(bytes, 1, maxBurst.bytes) &&
    isBetween(durationMs, 0, maxBurst.durationMs)
  );
}

async function sendBurst(body: CommandBodyOf<'SendDatagrams'>): Promise<void> {
  const { source, address, port, count, bytes, durationMs } = body;
  const socket = createSocket({ type: getUdpType(address) });
  try {
    await once(socket.bind({ address: source, port: 0 }), 'listening');
    socket.on('error', () => undefined);
    const payload = Buffer.alloc(bytes);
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

export function createDatagramSender(
  engine: Engine,
): (body: CommandBodyOf<'SendDatagrams'>) => Promise<ResultOf<'SendDatagrams'>> {
  let members: { addresses: Promise<ReadonlySet<string>>; expiresAtMs: number } | undefined;
  return async (body) => {
    if (!isInRange(body)) return { error: 'OUT_OF_RANGE' };
    if (members === undefined || performance.now() > members.expiresAtMs)
      members = { addresses: readMemberAddresses(engine), expiresAtMs: performance.now() + membersTtlMs };
    if (!(await members.addresses).has(body.address) || isIP(body.address) === 0)
      return { error: 'NOT_A_MEMBER' };
    if (findInterface(body.source) === undefined) return { error: 'EADDRNOTAVAIL' };
    return await sendBurst(body).then(
      () => ({ error: null }),
      (error: unknown) => ({ error: getErrorCode(error) }),
    );
  };
}
