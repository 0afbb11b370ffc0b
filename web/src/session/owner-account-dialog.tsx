// Creates the owner's account and signs in with it.
import { useState } from 'react';
import { CreateAccountDocument } from '../../generated/documents.ts';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { TextField } from '../ui/field.tsx';
import { NewPasswordField } from './new-password-field.tsx';
import { signIn } from './session.ts';

export default ({ onClose }: { onClose: () => void }) => {
  const request = useRequest();
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  return (
    <OneTimeResultDialog<string>
      title="Create the owner’s account"
      text="An owner has every permission. You can add other people under Settings."
      submitLabel="Create the account"
      permission="key:admin"
      run={async (reason) => {
        const input = { name, password, role: 'OWNER' as const, reason };
        const { act: operation } = await request(CreateAccountDocument, { input });
        if (operation.state !== 'SUCCEEDED') return { result: null, operation };
        const error = await signIn({ name, password });
        if (error)
          return { result: `The account was created, but signing in failed: ${error.message}`, operation };
        // The open socket still belongs to the previous session.
        location.reload();
        return { result: 'Signing you in …', operation };
      }}
      renderResult={(message) => <p>{message}</p>}
      onClose={onClose}
    >
      <TextField
        label="Name"
        autoComplete="username"
        value={name}
        onChange={setName}
        maxLength={100}
        required
      />
      <NewPasswordField value={password} onChange={setPassword} />
    </OneTimeResultDialog>
  );
};
