// From nothing to signed in: a ticket in the address, a session that is there already, or the sign-in page, perhaps with
// why a sign-in elsewhere failed.
import { lazy, Suspense, useCallback, useEffect, useState } from 'react';
import { EventCursorDocument, ViewerDocument } from '../generated/documents.ts';
import { Console } from './console.tsx';
import { ask, RequestError } from './live/transport.ts';
import { claimBrowserStorage, clearBrowserStorage } from './session/browser-storage.ts';
import { takeRefusal } from './session/provider.ts';
import { type Refusal, signIn, takeTicket } from './session/session.ts';
import type { Viewer } from './session/viewer.tsx';
import { Errors, Loading } from './ui/notice.tsx';

const SignIn = lazy(() => import('./session/sign-in.tsx'));

type State =
  | { at: 'start' }
  | { at: 'sign-in'; refusal: Refusal | null }
  | { at: 'unreachable'; error: RequestError }
  | { at: 'console'; viewer: Viewer; after: string };

// Once, when the page is loaded: React may run an effect twice, and a ticket works once.
const ticket = takeTicket();
const refused = takeRefusal();
let firstSignIn: Promise<Refusal | null> | null =
  ticket === null ? refused && Promise.resolve(refused) : signIn({ ticket });

export const App = () => {
  const [state, setState] = useState<State>({ at: 'start' });
  const look = useCallback(async (refusal: Refusal | null = null): Promise<void> => {
    try {
      const [{ viewer }, { eventCursor: after }] = await Promise.all([
        ask(ViewerDocument, {}),
        ask(EventCursorDocument, {}),
      ]);
      claimBrowserStorage(viewer.id);
      setState({ at: 'console', viewer, after });
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      const isUnknown = error.errors.some(({ code }) => code === 'UNAUTHENTICATED');
      if (isUnknown) clearBrowserStorage();
      setState(isUnknown ? { at: 'sign-in', refusal } : { at: 'unreachable', error });
    }
  }, []);
  useEffect(() => {
    const outcome = firstSignIn;
    firstSignIn = null;
    void (async () => look(outcome ? await outcome : null))();
  }, [look]);
  const toSignIn = useCallback((refusal: Refusal | null) => {
    clearBrowserStorage();
    setState({ at: 'sign-in', refusal });
  }, []);

  if (state.at === 'start') return <Loading what="Skep" />;
  if (state.at === 'sign-in')
    return (
      <Suspense>
        <SignIn refusal={state.refusal} onDone={() => void look()} />
      </Suspense>
    );
  if (state.at === 'unreachable')
    return (
      <main>
        <Errors errors={state.error.errors} onRetry={() => void look()} />
      </main>
    );
  return <Console key={state.viewer.id} viewer={state.viewer} after={state.after} onEnd={toSignIn} />;
};
