// The settings page for users: the viewer's profile, the accounts and the active sessions.

import { useState } from 'react';
import {
  AccountsDocument,
  type AccountsQuery,
  CreateAccountDocument,
  DeleteAccountDocument,
  RemoveSecondFactorDocument,
  RevokeSessionDocument,
  SessionsDocument,
  type SessionsQuery,
  UpdateAccountDocument,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionButton } from '../actions/action-button.tsx';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useActionFromUrl } from '../actions/use-action-from-url.ts';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { NewPasswordField } from '../session/new-password-field.tsx';
import { usePermission, useViewer } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { TextField } from '../ui/field.tsx';
import { Menu } from '../ui/menu.tsx';
import { ErrorList } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { Timestamp } from '../ui/time.tsx';
import { creatorColumn } from './creator-column.ts';
import { SettingsLayout } from './frame.tsx';
import { GrantList, useOwnerError } from './grant.tsx';
import { findGrantsError, toGrantDrafts, toGrantInputs } from './grant-draft.ts';
import { GrantFields, useNewGrants } from './grant-fields.tsx';
import { InviteDialog } from './invite-dialog.tsx';
import { PasswordDialog } from './password.tsx';
import { RevokeAccessDialog, revokeAccessTitle } from './revoke-access-dialog.tsx';
import { ViewerProfile } from './viewer-profile.tsx';

type Account = AccountsQuery['accounts'][number];
type Session = SessionsQuery['sessions'][number];

const CreateAccountDialog = ({ onClose }: { onClose: () => void }) => {
  const request = useRequest();
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  const [grants, setGrants] = useNewGrants();
  return (
    <OneTimeResultDialog<string>
      title="Add an account"
      text="You choose the password, so you can sign in under this name too. For a colleague, use an invitation."
      submitLabel="Add the account"
      permission="key:admin"
      incompleteReason={findGrantsError(grants)}
      run={async (reason) => {
        const input = { name: name.trim(), password, grants: toGrantInputs(grants), reason };
        const { act: operation } = await request(CreateAccountDocument, { input });
        return { result: operation.state === 'SUCCEEDED' ? name : null, operation };
      }}
      renderResult={(accountName) => (
        <p>{accountName} can sign in now, with the name and the password that you chose.</p>
      )}
      onClose={onClose}
    >
      <TextField label="Name" value={name} onChange={setName} maxLength={100} required />
      <NewPasswordField value={password} onChange={setPassword} />
      <GrantFields grants={grants} onChange={setGrants} />
    </OneTimeResultDialog>
  );
};

const GrantDialog = ({ account, onClose }: { account: Account; onClose: () => void }) => {
  const [grants, setGrants] = useState(() => toGrantDrafts(account.grants));
  const error = findGrantsError(grants);
  const action = createAction(
    useRequest(),
    UpdateAccountDocument,
    { account: account.id, grants: toGrantInputs(grants) },
    {
      title: 'Change the grants',
      subject: `of ${account.name}`,
      meaning: 'They are signed out, and have the new permissions at their next sign-in.',
    },
  );
  return (
    <ActionDialog action={action} incompleteReason={error} onClose={onClose}>
      <GrantFields grants={grants} onChange={setGrants} />
    </ActionDialog>
  );
};

const AccountMenu = ({ account }: { account: Account }) => {
  const request = useRequest();
  const openDialog = useDialog();
  const isOwn = useViewer().id === account.id;
  const ownerError = useOwnerError(account);
  const { id, name, disabledAt } = account;
  const common = { subject: name };
  const toggleBlockAction = createAction(
    request,
    UpdateAccountDocument,
    { account: id, disabled: disabledAt === null },
    {
      ...common,
      title: disabledAt === null ? 'Block' : 'Unblock',
      meaning:
        disabledAt === null
          ? 'They are signed out and cannot sign in again. You can unblock them.'
          : 'They can sign in again.',
    },
  );
  const removeFactorAction = createAction(
    request,
    RemoveSecondFactorDocument,
    { account: id },
    {
      title: 'Remove the second factor',
      subject: `of ${name}`,
      meaning:
        'They are signed out, and their password alone signs them in until they add a new second factor.',
    },
  );
  const ownError = isOwn ? 'Not your own' : ownerError;
  const deleteAction = createAction(
    request,
    DeleteAccountDocument,
    { account: id },
    {
      ...common,
      title: 'Delete',
      meaning: 'They are signed out. API keys that they created stay valid.',
      confirm: name,
    },
  );
  return (
    <Menu
      label={`Actions for ${name}`}
      items={[
        {
          title: 'Change the grants',
          disabledReason: ownError,
          onChoose: () => openDialog((close) => <GrantDialog account={account} onClose={close} />),
        },
        {
          title: 'Create a password link',
          disabledReason: ownError ?? (disabledAt && 'Unblock the account first'),
          onChoose: () => openDialog((close) => <InviteDialog account={name} onClose={close} />),
        },
        {
          title: 'Set a new password',
          disabledReason: ownerError,
          onChoose: () =>
            openDialog((close) => <PasswordDialog account={isOwn ? null : name} onClose={close} />),
        },
        {
          title: removeFactorAction.title,
          disabledReason: ownError ?? (account.hasSecondFactor ? null : 'This account has none'),
          onChoose: () => openDialog((close) => <ActionDialog action={removeFactorAction} onClose={close} />),
        },
        null,
        {
          title: toggleBlockAction.title,
          disabledReason: ownerError,
          onChoose: () => openDialog((close) => <ActionDialog action={toggleBlockAction} onClose={close} />),
        },
        {
          title: revokeAccessTitle,
          isRisky: true,
          disabledReason: ownError,
          onChoose: () =>
            openDialog((close) => (
              <RevokeAccessDialog holder={{ id, name, kind: 'PERSON' }} onClose={close} />
            )),
        },
        {
          title: 'Delete',
          isRisky: true,
          disabledReason: ownerError,
          onChoose: () => openDialog((close) => <ActionDialog action={deleteAction} onClose={close} />),
        },
      ]}
    />
  );
};

const Accounts = () => {
  const openDialog = useDialog();
  // The use of an invitation is no operation, but has an audit record.
  const { data, errors, reload } = useLiveQuery(AccountsDocument, {}, { topics: ['operation', 'audit'] });
  const accounts = data?.accounts ?? [];
  const invite = (): void => openDialog((close) => <InviteDialog account={null} onClose={close} />);
  useActionFromUrl({ invite }, { isTargetLoaded: true, start: invite });
  const columns: readonly Column<Account>[] = [
    {
      title: 'Name',
      cell: ({ name, disabledAt, invitationExpiresAt }) => (
        <>
          <b>{name}</b> {disabledAt && <span className="tag">blocked</span>}
          {invitationExpiresAt && <span className="tag">invited</span>}
        </>
      ),
      sortValue: ({ name }) => name,
    },
    { title: 'Grants', cell: ({ grants }) => <GrantList grants={grants} /> },
    {
      title: 'Password set',
      cell: ({ hasPassword, passwordSetAt }) => (hasPassword ? <Timestamp at={passwordSetAt} /> : 'Not yet'),
      breakpoint: 'm',
    },
    {
      title: 'Second factor',
      cell: ({ hasSecondFactor }) => (hasSecondFactor ? 'TOTP' : 'None'),
      breakpoint: 'm',
    },
    creatorColumn,
    { title: '', cell: (account) => <AccountMenu account={account} />, isNumber: true },
  ];
  return (
    <Section title="Accounts" text="For people who sign in with a name and a password">
      <ErrorList errors={errors} onRetry={reload} />
      {accounts.length > 0 ? (
        <Table label="Accounts" items={accounts} columns={columns} />
      ) : (
        <p className="quiet">None yet.</p>
      )}
      <div className="acts after">
        <Button variant="main" onClick={invite}>
          Invite a colleague
        </Button>
        <Button onClick={() => openDialog((close) => <CreateAccountDialog onClose={close} />)}>
          Add an account
        </Button>
      </div>
    </Section>
  );
};

/** Sorts the current session first, then the newest. */
const compareSessions = (a: Session, b: Session): number =>
  Number(b.isCurrent) - Number(a.isCurrent) || Date.parse(b.createdAt) - Date.parse(a.createdAt);

const getActorName = ({ actor }: Session): string => actor?.name ?? 'Deleted';

const SignOutButton = ({ session }: { session: Session }) => {
  const ownerError = useOwnerError(session);
  const action = createAction(
    useRequest(),
    RevokeSessionDocument,
    { id: session.id },
    {
      title: 'Sign out',
      subject: getActorName(session),
      meaning: session.isCurrent
        ? 'This is your own session: you will be signed out.'
        : `${session.actor?.client ?? 'The browser'} is signed out at once.`,
    },
  );
  return (
    <ActionButton action={action} label={`Sign out ${getActorName(session)}`} disabledReason={ownerError} />
  );
};

/** A user from OpenID has no account, so only this list has them. */
const RevokeAccessButton = ({ session }: { session: Session }) => {
  const openDialog = useDialog();
  const ownerError = useOwnerError(session);
  const viewerId = useViewer().id;
  const { actor } = session;
  if (actor?.kind !== 'PERSON' || actor.id === viewerId) return null;
  const holder = { ...actor, kind: actor.kind };
  return (
    <Button
      label={`${revokeAccessTitle} of ${actor.name}`}
      disabledReason={ownerError}
      onClick={() => openDialog((close) => <RevokeAccessDialog holder={holder} onClose={close} />)}
    >
      {revokeAccessTitle}
    </Button>
  );
};

const Sessions = () => {
  const { data, errors, reload } = useLiveQuery(
    SessionsDocument,
    {},
    // The query polls because a viewer who cannot read the audit log receives no event for a sign-in.
    { topics: ['operation', 'audit'], pollSeconds: 30 },
  );
  const columns: readonly Column<Session>[] = [
    {
      title: 'Who',
      cell: (session) => (
        <span data-session={getActorName(session)}>
          <b>{getActorName(session)}</b> {session.isCurrent && <span className="tag">this browser</span>}
          {session.actor?.client && <span className="tag">{session.actor.client}</span>}
        </span>
      ),
    },
    { title: 'Grants', cell: ({ grants }) => <GrantList grants={grants} />, breakpoint: 'm' },
    { title: 'From', cell: ({ sourceAddress }) => sourceAddress ?? 'not known' },
    { title: 'Since', cell: ({ createdAt }) => <Timestamp at={createdAt} />, breakpoint: 'm' },
    { title: 'Ends', cell: ({ expiresAt }) => <Timestamp at={expiresAt} />, breakpoint: 'm' },
    {
      title: '',
      cell: (session) => (
        <>
          <RevokeAccessButton session={session} /> <SignOutButton session={session} />
        </>
      ),
      isNumber: true,
    },
  ];
  return (
    <Section title="Signed in now" text={data?.sessions.length}>
      <ErrorList errors={errors} onRetry={reload} />
      {data && (
        <Table label="Signed in now" items={[...data.sessions].sort(compareSessions)} columns={columns} />
      )}
    </Section>
  );
};

export default () => {
  const isAdmin = usePermission()('key:admin') === null;
  return (
    <SettingsLayout>
      <ViewerProfile />
      {isAdmin && <Accounts />}
      <Sessions />
    </SettingsLayout>
  );
};
