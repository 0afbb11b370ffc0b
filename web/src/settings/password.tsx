// The dialog for setting a password. The password is sent only to the server.
import { useState } from 'react';
import { SetPasswordDocument } from '../../generated/documents.ts';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { NewPasswordField } from '../session/new-password-field.tsx';
import { CurrentPasswordField } from '../session/password-form.tsx';

/**
 * @param account another user's account, or null for the viewer's own, which requires the current password.
 */
export const PasswordDialog = ({ account, onClose }: { account: string | null; onClose: () => void }) => {
  const request = useRequest();
  const [current, setCurrent] = useState('');
  const [password, setPassword] = useState('');
  return (
    <OneTimeResultDialog<true>
      title={account === null ? 'Change your password' : `Set the password of ${account}`}
      text={
        account === null ? 'You are signed out everywhere, also here.' : 'They are signed out everywhere.'
      }
      submitLabel="Set the password"
      permission="session:create"
      run={async (reason) => {
        const input = { account, password, currentPassword: current || null, reason };
        const { act: operation } = await request(SetPasswordDocument, { input });
        return { result: operation.state === 'SUCCEEDED' ? true : null, operation };
      }}
      renderResult={() => <p>The new password is valid now.</p>}
      onClose={onClose}
    >
      {account === null && <CurrentPasswordField value={current} onChange={setCurrent} />}
      <NewPasswordField value={password} onChange={setPassword} />
    </OneTimeResultDialog>
  );
};
