// Observes what a swarm member knows about its overlay networks: its gossip peers, its MTU and its address.
import { maxGossipPeers, type OverlayReport } from '../../protocol/report.ts';
import type { Clock } from '../../shared/clock.ts';
import type { Engine } from '../engine/engine.ts';
import type { EngineInfo } from '../engine/engine-schemas.ts';
import { createAddressObserver } from './address-state.ts';
import type { HostNetwork } from './host-network.ts';

/**
 * Returns the latest observation, and starts the next one if it is due. It never waits for the engine.
 * @param streamId changes when the engine may have restarted.
 */
export type ObserveOverlay = (swarm: EngineInfo['Swarm'], streamId?: string) => OverlayReport | undefined;

const intervalMs = 20_000;

/** Every node is attached to the ingress network, whether it runs tasks or not. */
export async function findIngressId(engine: Engine): Promise<string | undefined> {
  return (await engine.swarmNetworks()).find(({ Ingress }) => Ingress)?.Id;
}

/** Returns their addresses, including the engine's own. */
export async function readGossipPeers(engine: Engine, ingressId: string): Promise<string[]> {
  const { Peers } = await engine.overlayPeers(ingressId, false);
  // A restarted engine is listed twice for a while.
  return [...new Set(Peers?.flatMap(({ IP }) => IP || []))].sort();
}

export function createOverlayObserver({
  engine,
  network,
  clock,
}: {
  engine: Engine;
  network: HostNetwork;
  clock: Clock;
}): ObserveOverlay {
  let membership: { nodeId: string; report: OverlayReport; dueAtMs: number } | undefined;
  let ingressId: string | undefined;
  let isReading = false;
  const observeAddress = createAddressObserver({ network, clock });

  const observeGossipPeers = async (): Promise<OverlayReport['gossipPeers']> => {
    try {
      ingressId ??= await findIngressId(engine);
      if (ingressId === undefined) return undefined;
      const addresses = await readGossipPeers(engine, ingressId);
      if (addresses.length === 0) return undefined;
      return addresses.length > maxGossipPeers ? null : addresses;
    } catch {
      // The ingress network may have been replaced.
      ingressId = undefined;
      return undefined;
    }
  };

  return ({ LocalNodeState, NodeID: nodeId, NodeAddr, Nodes }, streamId) => {
    if (LocalNodeState !== 'active' || !nodeId) {
      membership = undefined;
      return undefined;
    }
    if (membership?.nodeId !== nodeId) membership = { nodeId, report: {}, dueAtMs: Number.NEGATIVE_INFINITY };
    const current = membership;
    const addressState = NodeAddr ? observeAddress(NodeAddr, `${nodeId} ${streamId}`) : undefined;
    // The MTU and the peers belong to the address.
    if (addressState !== current.report.addressState) {
      current.report = { ...current.report, addressState };
      current.dueAtMs = Number.NEGATIVE_INFINITY;
    }
    if (clock.monotonicMs() >= current.dueAtMs && !isReading) {
      current.dueAtMs = clock.monotonicMs() + intervalMs;
      current.report = { ...current.report, mtu: network.readMtu(NodeAddr ?? '') };
      if (Nodes !== 1) {
        isReading = true;
        void observeGossipPeers().then((gossipPeers) => {
          current.report = { ...current.report, gossipPeers };
          isReading = false;
        });
      }
    }
    return Object.values(current.report).some((value) => value !== undefined) ? current.report : undefined;
  };
}
