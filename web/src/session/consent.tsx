// The page on which a person signs in and confirms an OAuth client (docs/api/frontend.md).
import { type ReactNode, useCallback, useEffect, useState } from 'react';
import { type ConsentPrompt, type ConsentResult, cliClientId, oauthPaths } from '../../../shared/oauth.ts';
import { Button } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { Loading } from '../ui/notice.tsx';
import { formatTimeWithDay } from '../ui/time.tsx';
import { AuthPage, Refusal } from './auth-page.tsx';
import RequiredSecondFactor from './required-second-factor.tsx';
import { type SignInError, signOut, toSignInError, unreachableError } from './session.ts';
import SignIn from './sign-in.tsx';

type ConsentState = ConsentPrompt | ConsentResult | { error: SignInError };

/** Without an answer, it reads the request. */
const requestConsent = async (answer?: { approve: boolean }): Promise<ConsentState> => {
  try {
    const response = await fetch(
      `${oauthPaths.consent}${location.search}`,
      answer && {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(answer),
      },
    );
    return response.ok ? await response.json() : { error: await toSignInError(response) };
  } catch {
    return { error: unreachableError };
  }
};

const Warning = ({ title, children }: { title: string; children: ReactNode }) => (
  <div className="strip warn">
    <div>
      <b>{title}</b>
      <p>{children}</p>
    </div>
  </div>
);

const PastedCode = ({ code }: { code: string }) => (
  <AuthPage title="Paste this code into your terminal">
    <Warning title="Never pass this code on">
      Anyone with this code can act as you. Paste it only into a skep login that you started yourself.
    </Warning>
    <CopyField text={code} label="Code" />
    <p className="note">The code works once, for 5 minutes.</p>
  </AuthPage>
);

export default () => {
  const [state, setState] = useState<ConsentState | null>(null);
  const [isBusy, setBusy] = useState(false);
  const send = useCallback(async (answer?: { approve: boolean }): Promise<void> => {
    setBusy(true);
    const response = await requestConsent(answer);
    const hasSessionEnded = 'error' in response && response.error.code === 'UNAUTHENTICATED';
    const next = hasSessionEnded ? await requestConsent() : response;
    if ('redirectUrl' in next) location.replace(next.redirectUrl);
    setState(next);
    setBusy(false);
  }, []);
  useEffect(() => void send(), [send]);

  if (state === null || 'redirectUrl' in state) return <Loading what="Skep" />;
  if ('error' in state && state.error.code === 'SECOND_FACTOR_REQUIRED') return <RequiredSecondFactor />;
  if ('error' in state)
    return (
      <AuthPage title="This sign-in cannot continue">
        <Refusal error={state.error} />
        {state.error.code !== 'BAD_USER_INPUT' && <Button onClick={() => void send()}>Try again</Button>}
      </AuthPage>
    );
  if ('code' in state)
    return state.code === null ? (
      <AuthPage title="The login is cancelled">
        <p>Close this tab, and press Ctrl-C in the terminal.</p>
      </AuthPage>
    ) : (
      <PastedCode code={state.code} />
    );

  const { client, person, showsCode } = state;
  const isCli = client === cliClientId;
  const clientName = isCli ? 'the skep command' : client;
  if (!person) return <SignIn refusal={null} clientName={clientName} onDone={() => void send()} />;
  return (
    <AuthPage title={`Allow ${clientName} to act as you?`}>
      <p>
        It gets the permissions of <b>{person.name}</b> until {formatTimeWithDay(person.expiresAt)}
        {isCli ? '' : ', but cannot manage keys and accounts, read join tokens or create install commands'}.
        The audit log records its changes under your name.
      </p>
      {isCli && (
        <Warning title="Continue only if you just ran skep login yourself">
          {showsCode
            ? 'If someone sent you this link or asks you for its code, cancel.'
            : 'The program on this computer that opened this page gets your access.'}
        </Warning>
      )}
      <Button variant="main" isBusy={isBusy} onClick={() => void send({ approve: true })}>
        Allow
      </Button>
      <Button isBusy={isBusy} onClick={() => void send({ approve: false })}>
        Cancel
      </Button>
      <Button isBusy={isBusy} onClick={() => void signOut().then(() => send())}>
        Use another account
      </Button>
    </AuthPage>
  );
};
