// The form that signs in with a name and a password, and then with a code if the account has a second factor.
import { useState } from 'react';
import { Button } from '../ui/button.tsx';
import { TextField } from '../ui/field.tsx';
import type { PasswordCredentials, SignInError } from './session.ts';

export const CodeField = ({
  value,
  onChange,
  autoFocus = false,
}: {
  value: string;
  onChange: (value: string) => void;
  autoFocus?: boolean;
}) => (
  <TextField
    label="Code"
    hint="The six digits from your authenticator app."
    autoComplete="one-time-code"
    inputMode="numeric"
    maxLength={20}
    autoFocus={autoFocus}
    value={value}
    onChange={onChange}
    required
  />
);

export const CurrentPasswordField = ({
  value,
  onChange,
}: {
  value: string;
  onChange: (value: string) => void;
}) => (
  <TextField
    label="Current password"
    type="password"
    autoComplete="current-password"
    value={value}
    onChange={onChange}
    required
  />
);

/**
 * @param accepted a name and password that are known to be right, so that only the code is missing.
 * @param onSignIn resolves with the error of the attempt, or null.
 */
export const PasswordForm = ({
  accepted,
  onSignIn,
  isBusy,
}: {
  accepted?: PasswordCredentials;
  onSignIn: (credentials: PasswordCredentials) => Promise<SignInError | null>;
  isBusy: boolean;
}) => {
  const [name, setName] = useState(accepted?.name ?? '');
  const [password, setPassword] = useState(accepted?.password ?? '');
  // It is null until the server asks for a code.
  const [code, setCode] = useState<string | null>(accepted ? '' : null);
  const submit = async (): Promise<void> => {
    const error = await onSignIn({ name, password, ...(code !== null && { code }) });
    if (error?.code === 'CODE_REQUIRED' || error?.code === 'CODE_INVALID') setCode('');
  };
  const changeName = (value: string): void => {
    setName(value);
    setCode(null);
  };
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (!isBusy) void submit();
      }}
    >
      <TextField label="Name" value={name} onChange={changeName} autoComplete="username" required />
      <TextField
        label="Password"
        type="password"
        value={password}
        onChange={setPassword}
        autoComplete="current-password"
        required
      />
      {code !== null && <CodeField value={code} onChange={setCode} autoFocus />}
      <Button type="submit" isBusy={isBusy}>
        Sign in
      </Button>
    </form>
  );
};
