// The root component. It signs in with a ticket from the URL or uses an existing session. Otherwise it shows
// an invitation or the sign-in page, with the error of a failed external sign-in if there was one.
import { Suspense, useCallback, useEffect, useState } from 'react';
import { EventCursorDocument, ViewerDocument } from '../generated/documents.ts';
import { Console } from './console.tsx';
import { lazyComponent } from './frame/lazy-component.tsx';
import { RequestError, request } from './live/transport.ts';
import { claimBrowserStorage, clearBrowserStorage } from './session/browser-storage.ts';
import { takeSignInError } from './session/provider.ts';
import {
  reloadOnNewLink,
  type SignInError,
  signIn,
  signOut,
  takeFromUrlFragment,
  takeTicket,
} from './session/session.ts';
import type { Viewer } from './session/viewer.tsx';
import { showMessage } from './ui/message.tsx';
import { ErrorList, Loading } from './ui/notice.tsx';

const SignIn = lazyComponent(() => import('./session/sign-in.tsx'));
const Invitation = lazyComponent(() => import('./session/invitation.tsx'));
const RequiredSecondFactor = lazyComponent(() => import('./session/required-second-factor.tsx'));

const retryMs = 3_000;

const legacyKeyRefusal: SignInError = {
  code: 'FORBIDDEN',
  message: 'This key for stacks is from an earlier version, and cannot open the console.',
  hint: 'Ask an admin to change its grants under Settings, or sign in with another key.',
};

const sessionNotAccepted: SignInError = {
  code: 'UNAUTHENTICATED',
  message: 'You signed in, but the server did not accept the session.',
  hint: 'Allow cookies for this site. A proxy must forward them, and must not add a Bearer token of its own.',
};

type AppState =
  | { status: 'start' }
  | { status: 'invitation'; secret: string }
  | { status: 'sign-in'; refusal: SignInError | null }
  | { status: 'second-factor' }
  | { status: 'unreachable'; error: RequestError }
  | { status: 'console'; viewer: Viewer; after: string };

// This runs once at page load, because React may run an effect twice and a ticket is single-use.
const ticket = takeTicket();
const invitation = takeFromUrlFragment('invitation');
const redirectRefusal = takeSignInError();
let firstSignIn: Promise<SignInError | null> | null =
  ticket === null ? redirectRefusal && Promise.resolve(redirectRefusal) : signIn({ ticket });
reloadOnNewLink();

export const App = () => {
  const [state, setState] = useState<AppState>(
    invitation === null ? { status: 'start' } : { status: 'invitation', secret: invitation },
  );
  const loadViewer = useCallback(async (refusal: SignInError | null = null): Promise<void> => {
    try {
      const [{ viewer }, { eventCursor: after }] = await Promise.all([
        request(ViewerDocument, {}),
        request(EventCursorDocument, {}),
      ]);
      // Such a key may read neither problems nor events, which every page needs.
      if (viewer.grants.some((grant) => grant.hasLegacyStackLimits)) {
        await signOut();
        return setState({ status: 'sign-in', refusal: legacyKeyRefusal });
      }
      claimBrowserStorage(viewer.id);
      setState({ status: 'console', viewer, after });
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      if (error.errors.some(({ code }) => code === 'SECOND_FACTOR_REQUIRED'))
        return setState({ status: 'second-factor' });
      const isUnauthenticated = error.errors.some(({ code }) => code === 'UNAUTHENTICATED');
      if (isUnauthenticated) clearBrowserStorage();
      setState(isUnauthenticated ? { status: 'sign-in', refusal } : { status: 'unreachable', error });
    }
  }, []);
  useEffect(() => {
    if (invitation !== null) return;
    const pendingSignIn = firstSignIn;
    firstSignIn = null;
    void (async () => loadViewer(pendingSignIn ? await pendingSignIn : null))();
  }, [loadViewer]);
  const showSignIn = useCallback((refusal: SignInError | null) => {
    clearBrowserStorage();
    showMessage(null);
    setState({ status: 'sign-in', refusal });
  }, []);
  useEffect(() => {
    if (state.status !== 'unreachable') return;
    const timer = setTimeout(() => void loadViewer(), retryMs);
    return () => clearTimeout(timer);
  }, [state, loadViewer]);

  if (state.status === 'start') return <Loading what="Skep" />;
  if (state.status === 'invitation')
    return (
      <Suspense>
        <Invitation secret={state.secret} onDone={() => void loadViewer()} />
      </Suspense>
    );
  if (state.status === 'sign-in')
    return (
      <Suspense>
        <SignIn refusal={state.refusal} onDone={() => void loadViewer(sessionNotAccepted)} />
      </Suspense>
    );
  if (state.status === 'second-factor')
    return (
      <Suspense>
        <RequiredSecondFactor />
      </Suspense>
    );
  if (state.status === 'unreachable')
    return (
      <main>
        <ErrorList errors={state.error.errors} onRetry={() => void loadViewer()} />
      </main>
    );
  return <Console key={state.viewer.id} viewer={state.viewer} after={state.after} onEnd={showSignIn} />;
};
