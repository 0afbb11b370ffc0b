// Shows the viewer's permissions and the preferences of this browser.
import { useState } from 'react';
import { CreateSignInLinkDocument } from '../../generated/documents.ts';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { usePermission, useViewer } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Checkbox } from '../ui/field.tsx';
import { DescriptionList, Section } from '../ui/page.tsx';
import { areLetterShortcutsEnabled, setLetterShortcutsEnabled } from '../ui/page-keys.ts';
import { Timestamp } from '../ui/time.tsx';
import { GrantList } from './grant.tsx';
import { PasswordDialog } from './password.tsx';
import { SecondFactorButton } from './second-factor.tsx';

const SignInLinkDialog = ({ onClose }: { onClose: () => void }) => {
  const request = useRequest();
  return (
    <OneTimeResultDialog<{ link: string; expiresAt: string }>
      title="Sign in on another device"
      text="Creates a link that signs in as you. It works once, for 5 minutes."
      submitLabel="Create the link"
      permission="session:create"
      run={async (reason) => {
        const { link, expiresAt, operation } = (
          await request(CreateSignInLinkDocument, { input: { reason } })
        ).createSignInLink;
        return { result: link && expiresAt ? { link, expiresAt } : null, operation };
      }}
      renderResult={({ link, expiresAt }) => (
        <>
          <CopyField text={link} label="sign-in link" />
          <p className="small quiet">
            Until <Timestamp at={expiresAt} />. You cannot see it again.
          </p>
        </>
      )}
      onClose={onClose}
    />
  );
};

export const ViewerProfile = () => {
  const { name, grants, hasPassword, kind } = useViewer();
  const openDialog = useDialog();
  const permissionError = usePermission()('session:create');
  const permissions = [...new Set(grants.flatMap(({ effectivePermissions }) => effectivePermissions))];
  const [areShortcutsEnabled, setShortcutsEnabled] = useState(areLetterShortcutsEnabled);
  return (
    <Section title="You" text={kind === 'PERSON' ? null : 'Signed in with an API key'}>
      <DescriptionList
        facts={{
          Name: name,
          Grants: <GrantList grants={grants} />,
          Permissions: (
            <details className="past">
              <summary>{permissions.length} permissions</summary>
              <div className="tags">
                {permissions.map((permission) => (
                  <span key={permission} className="tag">
                    {permission}
                  </span>
                ))}
              </div>
            </details>
          ),
          Keyboard: (
            <Checkbox
              label="Single letters are shortcuts"
              text="For example j and k in a list, or g and then s for Services."
              isOn={areShortcutsEnabled}
              onChange={(isOn) => {
                setLetterShortcutsEnabled(isOn);
                setShortcutsEnabled(isOn);
              }}
            />
          ),
        }}
      />
      <div className="acts after">
        {hasPassword && (
          <Button onClick={() => openDialog((close) => <PasswordDialog account={null} onClose={close} />)}>
            Change your password
          </Button>
        )}
        {hasPassword && <SecondFactorButton />}
        <Button
          disabledReason={permissionError}
          onClick={() => openDialog((close) => <SignInLinkDialog onClose={close} />)}
        >
          Sign in on another device
        </Button>
      </div>
    </Section>
  );
};
