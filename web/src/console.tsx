// The console for a signed-in user: opens the socket for live updates and renders the pages.
import type { Client as Socket } from 'graphql-ws';
import { useEffect, useMemo } from 'react';
import { Frame } from './frame/frame.tsx';
import { SituationProvider } from './frame/situation.tsx';
import { subscribeToChanges } from './live/changes.ts';
import { LiveProvider } from './live/live.tsx';
import { createQueryCache } from './live/query-cache.ts';
import { createLiveStore, invalidateAllTopics } from './live/store.ts';
import { createSocket, request } from './live/transport.ts';
import { FindingStepButton } from './problems/step-button.tsx';
import { Routes } from './routes.tsx';
import { hasWholeCluster } from './session/grants.ts';
import { type SignInError, signOut } from './session/session.ts';
import { type Viewer, ViewerProvider } from './session/viewer.tsx';
import { DialogProvider } from './ui/dialog.tsx';
import { MessageToast } from './ui/message.tsx';
import { StepButtonContext } from './ui/next-steps.tsx';

const sessionEnded: SignInError = {
  code: 'SESSION_ENDED',
  message: 'Your session has ended. Sign in again to return to this page.',
  hint: null,
};

/** @param after the event cursor, read before any page loaded its data. */
export const Console = ({
  viewer,
  after,
  onEnd,
}: {
  viewer: Viewer;
  after: string;
  onEnd: (refusal: SignInError | null) => void;
}) => {
  const isLimitedToStacks = !hasWholeCluster(viewer.grants);
  const { shared, start } = useMemo(() => {
    const store = createLiveStore();
    let currentSocket: Socket | null = null;
    const start = () => {
      const setConnectionState = (state: 'live' | 'reconnecting') =>
        store.update((live) => {
          if (live.connection.state === state) return live;
          const next = { ...live, connection: { state, since: Date.now() } };
          // Requests may have failed meanwhile, and a restarted server has lost data that has no events.
          return live.connection.state === 'reconnecting' ? invalidateAllTopics(next) : next;
        });
      const socket = createSocket({
        onOpen: () => setConnectionState('live'),
        onDisconnect: () => setConnectionState('reconnecting'),
        onSessionEnd: () => onEnd(sessionEnded),
      });
      currentSocket = socket;
      const stopFollowing = subscribeToChanges({ store, request, socket, after, isLimitedToStacks });
      return () => {
        stopFollowing();
        void socket.dispose();
      };
    };
    return { start, shared: { store, cache: createQueryCache(), request, socket: () => currentSocket } };
  }, [after, onEnd, isLimitedToStacks]);
  useEffect(start, [start]);
  return (
    <ViewerProvider viewer={viewer}>
      <LiveProvider shared={shared}>
        <SituationProvider>
          <StepButtonContext.Provider value={FindingStepButton}>
            <DialogProvider>
              <Frame onSignOut={() => void signOut().then((hasEnded) => hasEnded && onEnd(null))}>
                <Routes />
              </Frame>
            </DialogProvider>
          </StepButtonContext.Provider>
        </SituationProvider>
        <MessageToast />
      </LiveProvider>
    </ViewerProvider>
  );
};
