// Tells a proxy that forwards no WebSockets from a server that is away. Browsers hide why a handshake failed.
import { useEffect, useState } from 'react';
import { socketAddress } from './transport.ts';

const probeIntervalMs = 5_000;

const isServerReady = (): Promise<boolean> =>
  fetch('/readyz').then(
    ({ ok }) => ok,
    () => false,
  );

const canOpenWebSocket = (): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = new WebSocket(socketAddress('/graphql'), 'graphql-transport-ws');
    socket.onerror = () => resolve(false);
    socket.onopen = () => {
      resolve(true);
      socket.close();
    };
  });

/** The server is asked before and after the handshake, so that one that starts or stops meanwhile is not blamed. */
const isWebSocketBlocked = async (): Promise<boolean> =>
  (await isServerReady()) && !(await canOpenWebSocket()) && (await isServerReady());

/** @param isDisconnected nothing is probed while it is false. */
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
