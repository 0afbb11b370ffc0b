// Sizes the send window of binary data by how long its acknowledgements take. Commands and heartbeats share the
// connection, and would wait behind a large window that a slow link needs seconds to deliver.

/** How much longer than the fastest round trip a chunk may take before the window shrinks. */
const maxQueueDelayMs = 100;
/** On a very slow link, even the fastest round trip is mostly the time to send the chunk. */
const maxRoundTripMs = 1_000;

export const createAdaptiveWindow = (minSize: number, maxSize: number) => {
  let size = minSize;
  let minRoundTripMs = Number.POSITIVE_INFINITY;
  return {
    size: (): number => size,
    /** Call it when a chunk is sent, and the returned function when the chunk is acknowledged. */
    track: (chunkSize: number): (() => void) => {
      const sentAt = performance.now();
      return () => {
        const roundTripMs = performance.now() - sentAt;
        minRoundTripMs = Math.min(minRoundTripMs, roundTripMs);
        const isLate = roundTripMs > Math.min(minRoundTripMs + maxQueueDelayMs, maxRoundTripMs);
        const change = isLate ? -chunkSize / 2 : chunkSize;
        size = Math.max(minSize, Math.min(maxSize, size + change));
      };
    },
  };
};
