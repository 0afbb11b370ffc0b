// Tracks whether the displayed data is live. If it is not, a banner shows when the connection was lost.
import { useEffect, useState } from 'react';
import { useLiveState } from '../live/live.tsx';
import { useWebSocketBlocked } from '../live/websocket-blocked.ts';
import { Banner } from '../ui/notice.tsx';

/** Interruptions shorter than this are not reported. */
const gracePeriodMs = 5_000;

export const useConnection = (): {
  state: 'connecting' | 'live' | 'reconnecting';
  since: number;
  isStale: boolean;
  text: string;
} => {
  const { state, since } = useLiveState((live) => live.connection);
  const [, forceRender] = useState(0);
  useEffect(() => {
    if (state !== 'reconnecting') return;
    const waitMs = Math.max(0, since + gracePeriodMs - Date.now()) + 20;
    const timer = setTimeout(() => forceRender((count) => count + 1), waitMs);
    return () => clearTimeout(timer);
  }, [state, since]);
  const isStale = state === 'reconnecting' && Date.now() - since >= gracePeriodMs;
  const text = isStale ? 'Not connected' : state === 'connecting' ? 'Connecting' : 'Reconnecting';
  return { state, since, isStale, text };
};

export const ConnectionBanner = () => {
  const { isStale, since } = useConnection();
  const isBlocked = useWebSocketBlocked(isStale);
  if (!isStale) return null;
  return (
    <Banner is="warn" title={`Not connected since ${new Date(since).toLocaleTimeString('en-GB')}`}>
      {isBlocked
        ? 'The server answers, but its WebSocket cannot be opened. If a proxy is in front of the server, make it forward WebSockets: the headers Upgrade and Connection, over HTTP/1.1.'
        : 'You see the data from that time. Skep tries to reconnect; changes are possible again after that.'}
    </Banner>
  );
};
