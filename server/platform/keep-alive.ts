// Pings WebSockets to detect dead peers. One timer serves all sockets and pings one bucket of them per tick.
import type { WebSocket } from 'ws';

/** More buckets would shorten each tick, but every tick wakes an idle server. */
const bucketCount = 10;

/**
 * Terminates a socket that has not responded to a ping by the time the next is due.
 * @param intervalMs the time between two pings of a socket.
 */
export const createKeepAlive = (intervalMs: number) => {
  const buckets = Array.from({ length: bucketCount }, () => new Set<WebSocket>());
  const closeListeners = buckets.map(
    (bucket) =>
      function onClose(this: WebSocket): void {
        bucket.delete(this);
      },
  );
  const awaitingPong = new WeakSet<WebSocket>();
  const timedOut = new WeakSet<WebSocket>();
  let nextBucket = 0;
  let lastAssignedBucket = 0;
  function onPong(this: WebSocket): void {
    awaitingPong.delete(this);
  }
  const tick = (): void => {
    for (const socket of buckets[nextBucket] ?? []) {
      if (awaitingPong.has(socket)) {
        timedOut.add(socket);
        socket.terminate();
      } else if (socket.readyState === socket.OPEN) {
        awaitingPong.add(socket);
        socket.ping();
      }
    }
    nextBucket = (nextBucket + 1) % bucketCount;
  };
  const timer = setInterval(tick, intervalMs / bucketCount).unref();
  return {
    /** Pings the socket until it closes. */
    watch: (socket: WebSocket): void => {
      // Assign buckets round-robin, so that sockets that connected together are not always pinged together.
      lastAssignedBucket = (lastAssignedBucket + 1) % bucketCount;
      buckets[lastAssignedBucket]?.add(socket);
      socket.on('pong', onPong).on('close', closeListeners[lastAssignedBucket] ?? onPong);
    },
    /** Whether the socket was terminated because its peer did not respond. */
    hasTimedOut: (socket: WebSocket): boolean => timedOut.has(socket),
    stop: (): void => clearInterval(timer),
  };
};
