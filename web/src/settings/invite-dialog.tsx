// The dialog that creates an invitation link, for a new account or for a forgotten password.
import { useState } from 'react';
import { InviteAccountDocument } from '../../generated/documents.ts';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { TextField } from '../ui/field.tsx';
import { Timestamp } from '../ui/time.tsx';
import { findGrantsError, toGrantInputs } from './grant-draft.ts';
import { GrantFields, useNewGrants } from './grant-fields.tsx';

/** @param account the name of an existing account, or null to create one. */
export const InviteDialog = ({ account, onClose }: { account: string | null; onClose: () => void }) => {
  const request = useRequest();
  const [name, setName] = useState(account ?? '');
  const [grants, setGrants] = useNewGrants();
  const isNew = account === null;
  return (
    <OneTimeResultDialog<{ link: string; expiresAt: string }>
      title={isNew ? 'Invite a colleague' : `Create a password link for ${account}`}
      text={
        isNew
          ? 'Creates an account, and a link with which your colleague chooses its password.'
          : 'With the link, they choose a new password. A second factor stays, and an earlier link stops working.'
      }
      submitLabel="Create the link"
      permission="key:admin"
      incompleteReason={isNew ? findGrantsError(grants) : undefined}
      run={async (reason) => {
        const input = { name, grants: isNew ? toGrantInputs(grants) : null, reason };
        const { link, expiresAt, operation } = (await request(InviteAccountDocument, { input }))
          .inviteAccount;
        return { result: link && expiresAt ? { link, expiresAt } : null, operation };
      }}
      renderResult={({ link, expiresAt }) => (
        <>
          <p>Send this link only to {name}. Anyone with the link can choose the password.</p>
          <CopyField text={link} label="invitation link" />
          <p className="small quiet">
            It works once, and expires <Timestamp at={expiresAt} />. You cannot see it again.
          </p>
        </>
      )}
      onClose={onClose}
    >
      {isNew && (
        <>
          <TextField label="Name" value={name} onChange={setName} maxLength={100} required />
          <GrantFields grants={grants} onChange={setGrants} />
        </>
      )}
    </OneTimeResultDialog>
  );
};
