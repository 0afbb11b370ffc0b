// Notices that the host has lost the address of a connection. The kernel keeps such a connection open, and the agent
// would need 20 seconds of silence before it reports the change.
import { findInterface } from '../observe/interface-mtu.ts';

const intervalMs = 1_000;
/** A connection survives a DHCP client that removes its address for a second or two. */
const maxMisses = 4;

/**
 * @param isWaiting whether a request awaits its response. Only then are the interfaces read, and a change of addresses
 * always causes a report.
 * @returns a function that stops the watch.
 */
export function watchLocalAddress({
  address,
  isWaiting,
  onLost,
}: {
  address: string | undefined;
  isWaiting: () => boolean;
  onLost: () => void;
}): () => void {
  if (address === undefined || findInterface(address) === undefined) return () => {};
  let misses = 0;
  const timer = setInterval(() => {
    misses = isWaiting() && findInterface(address) === undefined ? misses + 1 : 0;
    if (misses === maxMisses) onLost();
  }, intervalMs);
  return () => clearInterval(timer);
}
