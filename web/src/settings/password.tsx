// Setting a password. It goes to the server only.
import { useState } from 'react';
import { SetPasswordDocument } from '../../generated/documents.ts';
import { OneTimeResultDialog } from '../actions/once-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { TextField } from '../ui/field.tsx';

const shortest = 12;

export const NewPassword = ({ value, onChange }: { value: string; onChange: (value: string) => void }) => (
  <TextField
    label="New password"
    hint={`At least ${shortest} characters.`}
    type="password"
    autoComplete="new-password"
    minLength={shortest}
    maxLength={200}
    value={value}
    onChange={onChange}
    required
  />
);

/** @param account of somebody else; null: your own, which needs the current password */
export const PasswordDialog = ({ account, onClose }: { account: string | null; onClose: () => void }) => {
  const request = useRequest();
  const [current, setCurrent] = useState('');
  const [password, setPassword] = useState('');
  return (
    <OneTimeResultDialog<true>
      title={account === null ? 'Change your password' : `Set the password of ${account}`}
      text={account === null ? 'You are signed out everywhere else.' : 'They are signed out everywhere.'}
      submitLabel="Set the password"
      permission="session:create"
      run={async (reason) => {
        const input = { account, password, currentPassword: current || null, reason };
        const { state, failure } = (await request(SetPasswordDocument, { input })).act;
        return { shown: state === 'SUCCEEDED' ? true : null, failure };
      }}
      renderResult={() => <p>The new password is valid now.</p>}
      onClose={onClose}
    >
      {account === null && (
        <TextField
          label="Current password"
          type="password"
          autoComplete="current-password"
          value={current}
          onChange={setCurrent}
          required
          data-focus
        />
      )}
      <NewPassword value={password} onChange={setPassword} />
    </OneTimeResultDialog>
  );
};
