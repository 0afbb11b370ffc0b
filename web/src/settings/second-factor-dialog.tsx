// The dialogs with which users add and remove their own second factor.
import { useState } from 'react';
import { AddSecondFactorDocument, RemoveSecondFactorDocument } from '../../generated/documents.ts';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { CodeField, CurrentPasswordField } from '../session/password-form.tsx';
import { SecondFactorAdded, useSecondFactorFields } from '../session/second-factor-fields.tsx';
import { useViewer } from '../session/viewer.tsx';

type DialogProps = { onChanged: () => void; onClose: () => void };

const AddDialog = ({ onChanged, onClose }: DialogProps) => {
  const request = useRequest();
  const { name } = useViewer();
  const { fields, input } = useSecondFactorFields(name);
  return (
    <OneTimeResultDialog<true>
      title="Add a second factor"
      text="Scan the QR code with an authenticator app, or copy the setup key into it. Your other sessions end."
      submitLabel="Add the second factor"
      permission="session:create"
      run={async (reason) => {
        const { act: operation } = await request(AddSecondFactorDocument, { input: { ...input, reason } });
        if (operation.state === 'SUCCEEDED') onChanged();
        return { result: operation.state === 'SUCCEEDED' ? true : null, operation };
      }}
      renderResult={() => <SecondFactorAdded />}
      onClose={onClose}
    >
      {fields}
    </OneTimeResultDialog>
  );
};

const RemoveDialog = ({ onChanged, onClose }: DialogProps) => {
  const request = useRequest();
  const [currentPassword, setCurrentPassword] = useState('');
  const [code, setCode] = useState('');
  return (
    <OneTimeResultDialog<true>
      title="Remove your second factor"
      text="Your other sessions end, and your password alone signs you in. If this server requires a second factor, you must sign in again and add a new one."
      submitLabel="Remove the second factor"
      permission="session:create"
      run={async (reason) => {
        const input = { code, currentPassword, reason };
        const { act: operation } = await request(RemoveSecondFactorDocument, { input });
        if (operation.state === 'SUCCEEDED') onChanged();
        return { result: operation.state === 'SUCCEEDED' ? true : null, operation };
      }}
      renderResult={() => <p>The second factor is removed. You can delete its entry in your app.</p>}
      onClose={onClose}
    >
      <CurrentPasswordField value={currentPassword} onChange={setCurrentPassword} />
      <CodeField value={code} onChange={setCode} />
    </OneTimeResultDialog>
  );
};

export default ({ hasSecondFactor, ...props }: DialogProps & { hasSecondFactor: boolean }) =>
  hasSecondFactor ? <RemoveDialog {...props} /> : <AddDialog {...props} />;
