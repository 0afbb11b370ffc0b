// Observes whether the host has the address of its node, and whether the engine could bind its gossip port.
import type { AddressState } from '../../protocol/report.ts';
import type { Clock } from '../../shared/clock.ts';
import type { HostNetwork } from './host-network.ts';

/** A DHCP client may remove an address for a moment, and a starting engine opens the port after its node is active. */
const addressGraceMs = 7_000;

type Observation = { key: string; state: AddressState; hasListened: boolean; faultySinceMs: number | null };

/** Returns a function to call at each poll. Its `run` changes when the engine may have restarted or joined again. */
export function createAddressObserver({
  network,
  clock,
}: {
  network: Pick<HostNetwork, 'hasAddress' | 'isGossipListening'>;
  clock: Pick<Clock, 'monotonicMs'>;
}): (address: string, run: string) => AddressState | undefined {
  let last: Observation | undefined;
  return (address, run) => {
    const hasAddress = network.hasAddress(address);
    if (hasAddress === undefined) return undefined;
    const key = `${address} ${run}`;
    if (last?.key !== key) last = { key, state: 'PENDING', hasListened: false, faultySinceMs: null };
    // An engine never closes the port while its node runs.
    last.hasListened ||= hasAddress && network.isGossipListening();
    if (hasAddress && last.hasListened) {
      last.faultySinceMs = null;
      last.state = 'WORKING';
    } else {
      last.faultySinceMs ??= clock.monotonicMs();
      if (clock.monotonicMs() - last.faultySinceMs >= addressGraceMs)
        last.state = hasAddress ? 'NOT_LISTENING' : 'MISSING';
    }
    return last.state;
  };
}
