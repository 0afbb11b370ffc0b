// Disconnects clients that do not read their responses, so that unsent data does not fill the memory.

import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

export type SlowReaderLimits = {
  /**
   * A client with more unsent bytes than this counts as slow, even if it still reads a little.
   * @default 1,000,000
   */
  maxBytes: number;
  /**
   * How long a client may exceed `maxBytes` or read nothing.
   * @default 30
   */
  seconds: number;
};

const slowReaderLimits: SlowReaderLimits = { maxBytes: 1_000_000, seconds: 30 };

export type SlowReaders = ReturnType<typeof createSlowReaders>;

/** A disconnected subscriber can resume from its cursor. */
export const createSlowReaders = ({ maxBytes, seconds }: SlowReaderLimits = slowReaderLimits) => {
  /** Records when each client last kept up, and how much it had read by then. */
  const watched = new Map<Socket, { lastProgressAt: number; flushedBytes: number }>();
  const checkSockets = (): void => {
    const now = performance.now();
    for (const [socket, progress] of watched) {
      // Closed sockets are detected here, because a listener for each socket would use memory.
      if (socket.destroyed) {
        watched.delete(socket);
        continue;
      }
      const bufferedBytes = socket.writableLength;
      const flushedBytes = socket.bytesWritten - bufferedBytes;
      const isKeepingUp =
        bufferedBytes === 0 || (flushedBytes > progress.flushedBytes && bufferedBytes <= maxBytes);
      if (isKeepingUp) Object.assign(progress, { lastProgressAt: now, flushedBytes });
      else if (now - progress.lastProgressAt > seconds * 1_000) socket.destroy();
    }
  };
  const timer = setInterval(checkSockets, Math.min(1_000, seconds * 250)).unref();
  return {
    /** Watches a socket until it closes. Watching it again has no effect. */
    watch: (socket: Duplex): void => {
      if (!(socket instanceof Socket) || watched.has(socket)) return;
      watched.set(socket, { lastProgressAt: performance.now(), flushedBytes: 0 });
    },
    stop: (): void => clearInterval(timer),
  };
};
