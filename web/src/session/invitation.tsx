// The page of an invitation link, on which a user chooses a password and is then signed in with it.
import { useEffect, useState } from 'react';
import { Button } from '../ui/button.tsx';
import { TextField } from '../ui/field.tsx';
import { showMessage } from '../ui/message.tsx';
import { Loading } from '../ui/notice.tsx';
import { AuthPage, Refusal } from './auth-page.tsx';
import { NewPasswordField } from './new-password-field.tsx';
import { PasswordForm } from './password-form.tsx';
import {
  type PasswordCredentials,
  type SignInError,
  signIn,
  toSignInError,
  unreachableError,
} from './session.ts';

type Invitation = { name: string; issuedBy: string };

/** Without a password, this only describes the invitation. */
const sendInvitation = async (body: {
  invitation: string;
  password?: string;
}): Promise<Invitation | SignInError> => {
  try {
    const response = await fetch('/session/invitation', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    return response.ok ? ((await response.json()) as Invitation) : await toSignInError(response);
  } catch {
    return unreachableError;
  }
};

export default ({ secret, onDone }: { secret: string; onDone: () => void }) => {
  const [invitation, setInvitation] = useState<Invitation | null>(null);
  const [error, setError] = useState<SignInError | null>(null);
  const [password, setPassword] = useState('');
  const [isBusy, setBusy] = useState(false);
  const [isPasswordSet, setPasswordSet] = useState(false);
  useEffect(() => {
    void sendInvitation({ invitation: secret }).then((result) =>
      'code' in result ? setError(result) : setInvitation(result),
    );
  }, [secret]);

  const submitCredentials = async (credentials: PasswordCredentials): Promise<SignInError | null> => {
    setBusy(true);
    const signInError = await signIn(credentials);
    setBusy(false);
    setError(signInError?.code === 'CODE_REQUIRED' ? null : signInError);
    if (!signInError) onDone();
    return signInError;
  };
  const submitPassword = async (): Promise<void> => {
    setBusy(true);
    const result = await sendInvitation({ invitation: secret, password });
    if ('code' in result) {
      setBusy(false);
      return setError(result);
    }
    if (await submitCredentials({ name: result.name, password })) setPasswordSet(true);
    else showMessage('Your password is set. You can add a second factor under Settings.', null);
  };

  if (!invitation)
    return error ? (
      <AuthPage title="This link does not work" tabTitle="Invitation">
        <Refusal error={error} />
        <Button onClick={onDone}>Go to the sign-in</Button>
      </AuthPage>
    ) : (
      <Loading what="the invitation" />
    );
  if (isPasswordSet)
    return (
      <AuthPage title="Your password is set" tabTitle="Sign in">
        <p>To sign in, also enter the code of your second factor.</p>
        {error && <Refusal error={error} />}
        <PasswordForm
          accepted={{ name: invitation.name, password }}
          onSignIn={submitCredentials}
          isBusy={isBusy}
        />
      </AuthPage>
    );
  return (
    <AuthPage title="Choose your password" tabTitle="Invitation">
      <p>This link is from {invitation.issuedBy}, and works once.</p>
      {error && <Refusal error={error} />}
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!isBusy) void submitPassword();
        }}
      >
        {/* Password managers store the password under this name. */}
        <TextField
          label="Name"
          value={invitation.name}
          onChange={() => undefined}
          autoComplete="username"
          readOnly
        />
        <NewPasswordField value={password} onChange={setPassword} />
        <Button type="submit" variant="main" isBusy={isBusy}>
          Set the password
        </Button>
      </form>
    </AuthPage>
  );
};
