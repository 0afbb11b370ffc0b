// Distinguishes a proxy that does not forward WebSockets from a server that is offline. Browsers hide why a
// handshake failed.
import { useEffect, useState } from 'react';
import { getSocketUrl } from './transport.ts';

const probeIntervalMs = 5_000;

export const isServerReady = (): Promise<boolean> =>
  fetch('/readyz').then(
    ({ ok }) => ok,
    () => false,
  );

const canOpenWebSocket = (): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = new WebSocket(getSocketUrl('/graphql'), 'graphql-transport-ws');
    socket.onerror = () => resolve(false);
    socket.onopen = () => {
      resolve(true);
      socket.close();
    };
  });

/**
 * Readiness is checked before and after the handshake, so that a server that is starting or stopping is not
 * mistaken for a blocking proxy.
 */
const isWebSocketBlocked = async (): Promise<boolean> =>
  (await isServerReady()) && !(await canOpenWebSocket()) && (await isServerReady());

/** @param isDisconnected probing runs only while this is true. */
export const useWebSocketBlocked = (isDisconnected: boolean): boolean => {
  const [isBlocked, setBlocked] = useState(false);
  useEffect(() => {
    if (!isDisconnected) return;
    let isCurrent = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const probe = async (): Promise<void> => {
      const blocked = await isWebSocketBlocked();
      if (!isCurrent) return;
      setBlocked(blocked);
      timer = setTimeout(probe, probeIntervalMs);
    };
    void probe();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
      setBlocked(false);
    };
  }, [isDisconnected]);
  return isBlocked;
};
