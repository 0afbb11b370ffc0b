// The sign-in page. It keeps the URL, so the user lands on the requested page afterwards.

import { type ReactNode, useEffect, useState } from 'react';
import { Button } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { TextField } from '../ui/field.tsx';
import { AuthPage, Refusal } from './auth-page.tsx';
import { PasswordForm } from './password-form.tsx';
import { fetchSignInMethods, getProviderSignInUrl, type SignInMethods } from './provider.ts';
import { type SignInError, signIn } from './session.ts';

type SubmitCredentials = (credentials: Parameters<typeof signIn>[0]) => Promise<SignInError | null>;

const Form = ({ onSubmit, children }: { onSubmit: () => void; children: ReactNode }) => (
  <form
    onSubmit={(event) => {
      event.preventDefault();
      onSubmit();
    }}
  >
    {children}
  </form>
);

/** @param isOnlyMethod whether an API key is the only way to sign in. */
const KeyForm = ({
  onSignIn,
  isBusy,
  isOnlyMethod,
}: {
  onSignIn: SubmitCredentials;
  isBusy: boolean;
  isOnlyMethod: boolean;
}) => {
  const [key, setKey] = useState('');
  return (
    <Form onSubmit={() => onSignIn({ key: key.trim() })}>
      <TextField
        label="API key"
        hint="The browser does not store this key."
        type="password"
        placeholder="skep_key_…"
        value={key}
        onChange={setKey}
        required
      />
      <Button type="submit" variant={isOnlyMethod ? 'main' : undefined} isBusy={isBusy}>
        {isOnlyMethod ? 'Sign in' : 'Sign in with the key'}
      </Button>
    </Form>
  );
};

const Divider = ({ children }: { children: string }) => (
  <p className="or">
    <span>{children}</span>
  </p>
);

/**
 * @param refusal the error of an earlier attempt with a sign-in link or a provider.
 * @param clientName the OAuth client that waits for this sign-in, which only a person can confirm.
 */
export default ({
  refusal: initialError,
  clientName,
  onDone,
}: {
  refusal: SignInError | null;
  clientName?: string;
  onDone: () => void;
}) => {
  const [refusal, setRefusal] = useState(initialError);
  const [isBusy, setBusy] = useState(false);
  const [{ oidc, passwords }, setMethods] = useState<SignInMethods>({ oidc: null, passwords: false });
  useEffect(() => setRefusal(initialError), [initialError]);
  useEffect(() => void fetchSignInMethods().then(setMethods), []);
  const submitCredentials: SubmitCredentials = async (credentials) => {
    setBusy(true);
    const signInError = await signIn(credentials);
    setBusy(false);
    setRefusal(signInError?.code === 'CODE_REQUIRED' ? null : signInError);
    if (!signInError) onDone();
    return signInError;
  };
  const isOnlyMethod = oidc === null && !passwords;
  return (
    <AuthPage title="Sign in to Skep" tabTitle="Sign in">
      {clientName && <p>Then confirm that {clientName} may act as you.</p>}
      {refusal && <Refusal error={refusal} />}
      {oidc && (
        <a className="b main" href={getProviderSignInUrl(oidc)}>
          Sign in with {oidc.name}
        </a>
      )}
      {oidc && passwords && <Divider>or with a password</Divider>}
      {passwords && <PasswordForm onSignIn={submitCredentials} isBusy={isBusy} />}
      {clientName ? (
        <p className="note">
          You need an account of your own, because a key or a sign-in link names no person. An admin creates
          one with <code>skep account invite NAME</code>.
        </p>
      ) : (
        <>
          {!isOnlyMethod && <Divider>or with a key</Divider>}
          <KeyForm onSignIn={submitCredentials} isBusy={isBusy} isOnlyMethod={isOnlyMethod} />
          <details className="past">
            <summary>Sign in from a terminal instead</summary>
            <CopyField text="skep-server sign-in-link" label="command" />
            <p className="note">Run it on the server. It prints a link that works once, for 5 minutes.</p>
          </details>
        </>
      )}
    </AuthPage>
  );
};
