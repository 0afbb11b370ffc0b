// The fields with which users add their own second factor. The secret is generated in the browser.
import { Secret, TOTP } from 'otpauth';
import { type ReactNode, useState } from 'react';
import { renderSVG } from 'uqr';
import { capitalize } from '../../../shared/wording.ts';
import { CopyField } from '../ui/copy-field.tsx';
import { CodeField, CurrentPasswordField } from './password-form.tsx';

type SecondFactorFields = {
  fields: ReactNode;
  input: { secret: string; code: string; currentPassword: string };
};

/** @param name the account's name, under which the app lists the entry. */
export const useSecondFactorFields = (name: string): SecondFactorFields => {
  const [totp] = useState(
    () =>
      new TOTP({ issuer: 'Skep', label: `${name} (${location.hostname})`, secret: new Secret({ size: 20 }) }),
  );
  const [currentPassword, setCurrentPassword] = useState('');
  const [code, setCode] = useState('');
  const secret = totp.secret.base32;
  // Scanners need a light margin of four modules, also in the dark theme.
  const qrCode = `data:image/svg+xml,${encodeURIComponent(renderSVG(totp.toString(), { border: 4 }))}`;
  const fields = (
    <>
      <img src={qrCode} alt="QR code of the setup key" width={200} height={200} />
      <CopyField text={secret} label="setup key" />
      <CurrentPasswordField value={currentPassword} onChange={setCurrentPassword} />
      <CodeField value={code} onChange={setCode} />
    </>
  );
  return { fields, input: { secret, code, currentPassword } };
};

export const SecondFactorAdded = ({ warnings = [] }: { warnings?: readonly { message: string }[] }) => (
  <>
    <p>From now on, you sign in with your password and a code. If you lose the app, ask an admin.</p>
    {warnings.map(({ message }) => (
      <div key={message} className="warning">
        {capitalize(message)}.
      </div>
    ))}
  </>
);
