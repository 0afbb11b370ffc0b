// The page before all others. After it, the browser is where it was.
import { type ReactNode, useEffect, useState } from 'react';
import { toggleTheme } from '../frame/theme.ts';
import { Button } from '../ui/button.tsx';
import { TextField } from '../ui/field.tsx';
import { Hive } from '../ui/icon.tsx';
import { Paste } from '../ui/paste.tsx';
import '../style/door.css';
import { readSignInWays, type SignInWays, startOf } from './provider.ts';
import { type Refusal, signIn } from './session.ts';

type Enter = (presented: Parameters<typeof signIn>[0]) => void;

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

const PasswordForm = ({ enter, isBusy }: { enter: Enter; isBusy: boolean }) => {
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  return (
    <Form onSubmit={() => enter({ name, password })}>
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

/** @param isAlone there is no other way to sign in. */
const KeyForm = ({ enter, isBusy, isAlone }: { enter: Enter; isBusy: boolean; isAlone: boolean }) => {
  const [key, setKey] = useState('');
  return (
    <Form onSubmit={() => enter({ key: key.trim() })}>
      <TextField
        label="API key"
        hint="The browser does not store this key."
        type="password"
        placeholder="skep_key_…"
        value={key}
        onChange={setKey}
        required
      />
      <Button type="submit" look={isAlone ? 'main' : undefined} isBusy={isBusy}>
        {isAlone ? 'Sign in' : 'Sign in with the key'}
      </Button>
    </Form>
  );
};

const Or = ({ children }: { children: string }) => (
  <p className="or">
    <span>{children}</span>
  </p>
);

/** @param refusal of a sign-in link, or of a sign-in elsewhere, that was tried before. */
export default ({ refusal: earlier, onDone }: { refusal: Refusal | null; onDone: () => void }) => {
  const [refusal, setRefusal] = useState(earlier);
  const [isBusy, setBusy] = useState(false);
  const [{ oidc, passwords }, setWays] = useState<SignInWays>({ oidc: null, passwords: false });
  useEffect(() => void readSignInWays().then(setWays), []);
  useEffect(() => {
    document.title = 'Sign in · Skep';
  }, []);
  const enter: Enter = async (presented) => {
    setBusy(true);
    const refused = await signIn(presented);
    setBusy(false);
    setRefusal(refused);
    if (!refused) onDone();
  };
  const isAlone = oidc === null && !passwords;
  return (
    <main className="door">
      <header>
        <Hive />
        <Button look="bare" icon="theme" label="Light or dark" onClick={toggleTheme} />
      </header>
      <div>
        <h1>Sign in to Skep</h1>
        {refusal && (
          <div className="strip warn" role="alert" data-code={refusal.code}>
            <div>
              <b>{refusal.message}</b>
              {refusal.hint && <p>{refusal.hint}</p>}
            </div>
          </div>
        )}
        {oidc && (
          <a className="b main" href={startOf(oidc)}>
            Sign in with {oidc.name}
          </a>
        )}
        {oidc && passwords && <Or>or with a password</Or>}
        {passwords && <PasswordForm enter={enter} isBusy={isBusy} />}
        {!isAlone && <Or>or with a key</Or>}
        <KeyForm enter={enter} isBusy={isBusy} isAlone={isAlone} />
        <details className="past">
          <summary>Sign in from a terminal instead</summary>
          <Paste text="skep-server sign-in-link" label="command" />
          <p className="note">Run it on the server. It prints a link that works once, for 5 minutes.</p>
        </details>
      </div>
    </main>
  );
};
