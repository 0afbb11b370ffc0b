// Limits WebSockets: in total, per source address, and those that have not authenticated yet.
import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { toSourceKey } from './rate-limits.ts';

export type SocketLimits = {
  total: number;
  perSource: number;
  /** The limit for unauthenticated sockets. Beyond it, the oldest is closed. */
  unidentified: number;
};

/** graphql-transport-ws's close code for a socket that did not initialize in time. */
const initialisationTimeout = 4408;

const statusTexts = {
  403: 'Forbidden',
  404: 'Not Found',
  429: 'Too Many Requests',
  503: 'Service Unavailable',
} as const;

/** Rejects an upgrade request with an HTTP status. */
export const refuseUpgrade = (socket: Duplex, status: keyof typeof statusTexts): void => {
  socket.on('error', () => undefined).once('finish', () => socket.destroy());
  socket.end(`HTTP/1.1 ${status} ${statusTexts[status]}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
};

export const createSocketAdmission = (limits: SocketLimits) => {
  const bySource = new Map<string, number>();
  const unidentified = new Set<WebSocket>();
  const sources = new Map<WebSocket, string>();
  let openCount = 0;
  const adjustCount = (source: string, change: 1 | -1): void => {
    openCount += change;
    const updated = (bySource.get(source) ?? 0) + change;
    if (updated === 0) bySource.delete(source);
    else bySource.set(source, updated);
  };
  /** All sockets share this listener, because a closure for each would be retained as long as it is open. */
  function onClose(this: WebSocket): void {
    const source = sources.get(this);
    if (source === undefined) return;
    sources.delete(this);
    adjustCount(source, -1);
    unidentified.delete(this);
  }
  return {
    /** Returns the HTTP status with which to reject the upgrade, or null to allow it. */
    getRejectionStatus: (source: string | null): 429 | 503 | null => {
      if (openCount >= limits.total) return 503;
      return (bySource.get(toSourceKey(source)) ?? 0) >= limits.perSource ? 429 : null;
    },
    opened: (socket: WebSocket, source: string | null): void => {
      const key = toSourceKey(source);
      adjustCount(key, 1);
      sources.set(socket, key);
      socket.on('close', onClose);
      unidentified.add(socket);
      const [oldest] = unidentified;
      if (unidentified.size <= limits.unidentified || !oldest) return;
      unidentified.delete(oldest);
      oldest.close(initialisationTimeout, 'Connection initialisation timeout');
    },
    identified: (socket: WebSocket): void => void unidentified.delete(socket),
  };
};
