// The dialogs with which users add and remove their own second factor. The secret is generated in the browser.
import { Secret, TOTP } from 'otpauth';
import { useState } from 'react';
import { renderSVG } from 'uqr';
import { capitalize } from '../../../shared/wording.ts';
import { AddSecondFactorDocument, RemoveSecondFactorDocument } from '../../generated/documents.ts';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { CodeField } from '../session/password-form.tsx';
import { useViewer } from '../session/viewer.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { CurrentPasswordField } from './password.tsx';

type DialogProps = { onChanged: () => void; onClose: () => void };

const AddDialog = ({ onChanged, onClose }: DialogProps) => {
  const request = useRequest();
  const { name } = useViewer();
  const [totp] = useState(
    () =>
      new TOTP({ issuer: 'Skep', label: `${name} (${location.hostname})`, secret: new Secret({ size: 20 }) }),
  );
  const [currentPassword, setCurrentPassword] = useState('');
  const [code, setCode] = useState('');
  const secret = totp.secret.base32;
  // Scanners need a light margin of four modules, also in the dark theme.
  const qrCode = `data:image/svg+xml,${encodeURIComponent(renderSVG(totp.toString(), { border: 4 }))}`;
  return (
    <OneTimeResultDialog<readonly { message: string }[]>
      title="Add a second factor"
      text="Scan the QR code with an authenticator app, or copy the setup key into it. Your other sessions end."
      submitLabel="Add the second factor"
      permission="session:create"
      run={async (reason) => {
        const input = { secret, code, currentPassword, reason };
        const { state, warnings, failure } = (await request(AddSecondFactorDocument, { input })).act;
        if (state === 'SUCCEEDED') onChanged();
        return { result: state === 'SUCCEEDED' ? warnings : null, failure };
      }}
      renderResult={(warnings) => (
        <>
          <p>From now on, you sign in with your password and a code. If you lose the app, ask an admin.</p>
          {warnings.map(({ message }) => (
            <div key={message} className="warning">
              {capitalize(message)}.
            </div>
          ))}
        </>
      )}
      onClose={onClose}
    >
      <img src={qrCode} alt="QR code of the setup key" width={200} height={200} />
      <CopyField text={secret} label="setup key" />
      <CurrentPasswordField value={currentPassword} onChange={setCurrentPassword} />
      <CodeField value={code} onChange={setCode} />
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
      text="Your password alone then signs you in. Your other sessions end."
      submitLabel="Remove the second factor"
      permission="session:create"
      run={async (reason) => {
        const input = { code, currentPassword, reason };
        const { state, failure } = (await request(RemoveSecondFactorDocument, { input })).act;
        if (state === 'SUCCEEDED') onChanged();
        return { result: state === 'SUCCEEDED' ? true : null, failure };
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
