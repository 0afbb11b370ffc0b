// The sign-in page. It keeps the URL, so the user lands on the requested page afterwards.

import { type ReactNode, useEffect, useState } from 'react';
import { toggleTheme } from '../frame/theme.ts';
import { Button } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { TextField } from '../ui/field.tsx';
import { Logo } from '../ui/icon.tsx';
import { labelMessage } from '../ui/label-message.ts';
import '../style/door.css';
import { fetchSignInMethods, getProviderSignInUrl, type SignInMethods } from './provider.ts';
import { type SignInError, signIn } from './session.ts';

type SubmitCredentials = (credentials: Parameters<typeof signIn>[0]) => void;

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

const PasswordForm = ({ onSignIn, isBusy }: { onSignIn: SubmitCredentials; isBusy: boolean }) => {
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  return (
    <Form onSubmit={() => onSignIn({ name, password })}>
      <TextField label="Name" value={name} onChange={setName} autoComplete="username" required />
      <TextField
        label="Password"
        type="password"
        value={password}
        onChange={setPassword}
        autoComplete="current-password"
        required
      />
      <Button type="submit" isBusy={isBusy}>
        Sign in
      </Button>
    </Form>
  );
};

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

/** @param refusal the error of an earlier attempt with a sign-in link or a provider. */
export default ({ refusal: initialError, onDone }: { refusal: SignInError | null; onDone: () => void }) => {
  const [refusal, setRefusal] = useState(initialError);
  const [isBusy, setBusy] = useState(false);
  const [{ oidc, passwords }, setMethods] = useState<SignInMethods>({ oidc: null, passwords: false });
  useEffect(() => setRefusal(initialError), [initialError]);
  useEffect(() => void fetchSignInMethods().then(setMethods), []);
  useEffect(() => {
    document.title = 'Sign in · Skep';
  }, []);
  const submitCredentials: SubmitCredentials = async (credentials) => {
    setBusy(true);
    const signInError = await signIn(credentials);
    setBusy(false);
    setRefusal(signInError);
    if (!signInError) onDone();
  };
  const isOnlyMethod = oidc === null && !passwords;
  return (
    <main className="door">
      <header>
        <Logo />
        <Button variant="bare" icon="theme" label="Light or dark" onClick={toggleTheme} />
      </header>
      <div>
        <h1>Sign in to Skep</h1>
        {refusal && (
          <div className="strip warn" role="alert" data-code={refusal.code}>
            <div>
              <b>{labelMessage('Error', refusal.message)}</b>
              {refusal.hint && <p>{labelMessage('Hint', refusal.hint)}</p>}
            </div>
          </div>
        )}
        {oidc && (
          <a className="b main" href={getProviderSignInUrl(oidc)}>
            Sign in with {oidc.name}
          </a>
        )}
        {oidc && passwords && <Divider>or with a password</Divider>}
        {passwords && <PasswordForm onSignIn={submitCredentials} isBusy={isBusy} />}
        {!isOnlyMethod && <Divider>or with a key</Divider>}
        <KeyForm onSignIn={submitCredentials} isBusy={isBusy} isOnlyMethod={isOnlyMethod} />
        <details className="past">
          <summary>Sign in from a terminal instead</summary>
          <CopyField text="skep-server sign-in-link" label="command" />
          <p className="note">Run it on the server. It prints a link that works once, for 5 minutes.</p>
        </details>
      </div>
    </main>
  );
};
