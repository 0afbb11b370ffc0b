// The network between simulated hosts, as far as probes and gossip show it. A test switches it on for its world, and
// passes `getHostNetwork` to the agents.
import type { HostNetwork } from '../../agent/observe/host-network.ts';
import type { JsonObject } from './json-fields.ts';
import {
  canReach,
  type Engine,
  findNodeEngine,
  type Overlay,
  type SwarmNetwork,
  type World,
} from './model.ts';

const gossipPort = 7_946;
const headerBytes = 28;
const firstLocalPort = 32_768;

const createOverlay = (): Overlay => ({
  rules: new Set(),
  emptyTables: new Set(),
  withoutGossip: new Set(),
  withoutListener: new Set(),
  withoutCounters: new Set(),
  mtus: new Map(),
  routes: new Set(),
  connections: new Map(),
  received: new Map(),
  verboseInspectCount: 0,
});

const isDropped = ({ rules }: Overlay, from: string, to: string, port: number, bytes: number): boolean =>
  [...rules].some(
    (rule) =>
      (rule.from ?? from) === from &&
      (rule.to ?? to) === to &&
      (rule.port ?? port) === port &&
      bytes > (rule.aboveBytes ?? 0),
  );

const getHostNetwork = (world: World, overlay: Overlay, ownAddress: string): HostNetwork => {
  const isPlugged = (address: string): boolean =>
    [...world.engines].some((engine) => engine.address === address && engine.cable === 'in');
  const reachesGossipPort = (address: string): boolean =>
    isPlugged(ownAddress) && isPlugged(address) && !isDropped(overlay, ownAddress, address, gossipPort, 1);
  return {
    connectToPeer: async ({ source, address }) => {
      if (source !== ownAddress) return null;
      const route = [...overlay.routes].find(
        ({ from, to = address }) => from === ownAddress && to === address,
      );
      const routeSource = route?.source ?? ownAddress;
      if (!reachesGossipPort(address)) return { routeSource, localPort: null };
      const localPort =
        firstLocalPort + [...world.engines].findIndex((engine) => engine.address === ownAddress);
      overlay.connections.set(`${address} ${localPort}`, routeSource);
      return { routeSource, localPort };
    },
    listPeerAddresses: async (address, { peerPort }) => {
      const source = overlay.connections.get(`${address} ${peerPort}`);
      return address === ownAddress && source !== undefined ? [source] : [];
    },
    readMtu: (address) => (address === ownAddress ? (overlay.mtus.get(address) ?? 1_500) : undefined),
    hasAddress: (address) => address === ownAddress,
    isGossipListening: () => !overlay.withoutListener.has(ownAddress),
    countDatagrams: (address) =>
      address === ownAddress && !overlay.withoutCounters.has(address)
        ? (overlay.received.get(address) ?? 0)
        : null,
    sendProbes: async ({ probes }) =>
      probes.map(({ address, port, greet }) => {
        // No agent can listen at a simulated address.
        if (greet || port !== gossipPort) return { outcome: 'FAILED', detail: 'EADDRNOTAVAIL' };
        return { outcome: reachesGossipPort(address) ? 'CONNECTED' : 'SILENT', detail: null };
      }),
    sendBurst: async ({ address, port, count, bytes }) => {
      if (
        isPlugged(ownAddress) &&
        isPlugged(address) &&
        !isDropped(overlay, ownAddress, address, port, bytes + headerBytes)
      )
        overlay.received.set(address, (overlay.received.get(address) ?? 0) + count);
    },
  };
};

export type SimulatedOverlay = { state: Overlay; getHostNetwork(address: string): HostNetwork };

export const simulateOverlay = (world: World): SimulatedOverlay => {
  const state = world.overlay ?? createOverlay();
  world.overlay = state;
  return { state, getHostNetwork: (address) => getHostNetwork(world, state, address) };
};

/** Returns the fields that an engine adds to an overlay network on which it has a task. */
export const describeOverlay = (
  world: World,
  engine: Engine,
  network: SwarmNetwork,
  isVerbose: boolean,
): JsonObject => {
  const { overlay } = world;
  if (!overlay || !engine.membership) return {};
  const { cluster } = engine.membership;
  const gossips = (other: Engine): boolean =>
    other === engine ||
    (canReach(engine, other) &&
      ![engine, other].some(({ address }) =>
        [overlay.withoutGossip, overlay.withoutListener].some((set) => set.has(address)),
      ) &&
      !isDropped(overlay, engine.address, other.address, gossipPort, 1) &&
      !isDropped(overlay, other.address, engine.address, gossipPort, 1));
  const peers = [...world.engines].filter((other) => other.membership?.cluster === cluster && gossips(other));
  const Peers = peers.map(({ address }) => ({ IP: address }));
  if (!isVerbose) return { Peers };
  overlay.verboseInspectCount += 1;
  const Tasks = [...cluster.tasks.values()].flatMap(({ id, nodeId, state, spec }) => {
    const owner = findNodeEngine(world, cluster, nodeId ?? '');
    const isAttached =
      Array.isArray(spec.Networks) && spec.Networks.some(({ Target }) => Target === network.id);
    const isKnown =
      owner && peers.includes(owner) && (owner === engine || !overlay.emptyTables.has(engine.address));
    return state === 'running' && isAttached && isKnown
      ? [{ Name: `task.${id}`, Info: { 'Host IP': owner.address } }]
      : [];
  });
  return { Peers, Services: { tasks: { Tasks } } };
};
