// Executes the commands that test the data path port of a running swarm.
import { isIP } from 'node:net';
import { type CommandBodyOf, maxBurst } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';
import type { Burst, HostNetwork } from '../observe/host-network.ts';
import { findIngressId, readGossipPeers } from '../observe/overlay.ts';
import { getErrorCode } from './probe-wire.ts';

/** A check sends many bursts, which share one read of the members. */
const membersTtlMs = 5_000;
const maxKnownAddresses = 10_000;
const maxInspectedNetworks = 100;

export async function countDatagrams(
  network: HostNetwork,
  { address, connection }: CommandBodyOf<'CountDatagrams'>,
): Promise<ResultOf<'CountDatagrams'>> {
  const reading = { count: network.countDatagrams(address), atMs: performance.now() };
  if (!connection) return reading;
  return { ...reading, peerAddresses: await network.listPeerAddresses(address, connection) };
}

async function readEndpointHosts(engine: Engine, networkId: string): Promise<string[]> {
  const { Services } = await engine.overlayPeers(networkId, true);
  const endpoints = Object.values(Services ?? {}).flatMap(({ Tasks }) => Tasks ?? []);
  return endpoints.flatMap(({ Info }) => Info?.['Host IP'] || []);
}

/**
 * The engine reveals a node's `--data-path-addr` only as the host of its endpoints. Each inspect adds errors to Docker's
 * log, so this starts with the ingress network, and stops when it has found the address that it looks for.
 */
export async function readDataPathAddresses(
  engine: Engine,
  isWanted: (address: string) => boolean,
): Promise<ResultOf<'ReadDataPathAddresses'>> {
  const networks = (await engine.swarmNetworks())
    .filter(({ Driver }) => Driver === 'overlay')
    .sort((a, b) => Number(b.Ingress === true) - Number(a.Ingress === true));
  const addresses = new Set<string>();
  for (const { Id } of networks.slice(0, maxInspectedNetworks)) {
    // A network may be removed meanwhile.
    const found = await readEndpointHosts(engine, Id).catch((): string[] => []);
    for (const address of found) addresses.add(address);
    if (found.some(isWanted)) break;
  }
  return { addresses: [...addresses] };
}

const cacheBriefly = (read: () => Promise<void>): (() => Promise<void>) => {
  let last: { result: Promise<void>; expiresAtMs: number } | undefined;
  return () => {
    if (last === undefined || performance.now() > last.expiresAtMs)
      last = { result: read(), expiresAtMs: performance.now() + membersTtlMs };
    return last.result;
  };
};

/**
 * Takes the addresses of the swarm's members from this host's own engine, so that the server cannot choose others. They
 * are remembered while the host is the same node, because the engine forgets a member whose gossip is blocked.
 */
function createMemberCheck(engine: Engine): (burst: Burst) => Promise<boolean> {
  let nodeId: string | undefined;
  const known = new Set<string>();
  const remember = (addresses: readonly string[]): void => {
    if (known.size > maxKnownAddresses) known.clear();
    for (const address of addresses) known.add(address);
  };
  const readManagers = cacheBriefly(async () => {
    const { Swarm: swarm } = await engine.info();
    const currentId = (swarm.LocalNodeState === 'active' && swarm.NodeID) || undefined;
    if (currentId !== nodeId) known.clear();
    nodeId = currentId;
    remember((swarm.RemoteManagers ?? []).map(({ Addr }) => Addr.replace(/^\[?(.*?)\]?:\d+$/, '$1')));
  });
  const readPeers = cacheBriefly(async () => {
    const ingressId = await findIngressId(engine);
    if (ingressId !== undefined) remember(await readGossipPeers(engine, ingressId));
  });
  const readEndpoints = cacheBriefly(async () => {
    const ingressId = await findIngressId(engine);
    if (ingressId !== undefined) remember(await readEndpointHosts(engine, ingressId));
  });

  return async ({ address, isRoutine }) => {
    await readManagers();
    if (nodeId === undefined || isIP(address) === 0) return false;
    if (!known.has(address)) await readPeers();
    if (!known.has(address) && !isRoutine) await readEndpoints();
    return known.has(address);
  };
}

const isBetween = (value: number, min: number, max: number): boolean => value >= min && value <= max;

/** Docker accepts only these ports for the data path. */
function isInRange({ port, count, bytes, durationMs }: Burst): boolean {
  return (
    isBetween(port, 1_024, 49_151) &&
    isBetween(count, 0, maxBurst.count) &&
    isBetween(bytes, 1, maxBurst.bytes) &&
    isBetween(durationMs, 0, maxBurst.durationMs)
  );
}

export function createDatagramSender(
  engine: Engine,
  network: HostNetwork,
): (burst: Burst) => Promise<ResultOf<'SendDatagrams'>> {
  const isForMember = createMemberCheck(engine);
  return async (burst) => {
    if (!isInRange(burst)) return { error: 'OUT_OF_RANGE' };
    if (!(await isForMember(burst))) return { error: 'NOT_A_MEMBER' };
    return await network.sendBurst(burst).then(
      () => ({ error: null }),
      (error: unknown) => ({ error: getErrorCode(error) }),
    );
  };
}
