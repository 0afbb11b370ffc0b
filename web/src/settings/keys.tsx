// The settings page for API keys, which scripts and pipelines use.

import { useState } from 'react';
import {
  ApiKeysDocument,
  type ApiKeysQuery,
  CreateApiKeyDocument,
  RevokeApiKeyDocument,
  UpdateApiKeyDocument,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { TextField } from '../ui/field.tsx';
import { SelectField } from '../ui/list-fields.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { TimeSpan, Timestamp } from '../ui/time.tsx';
import { creatorColumn } from './creator-column.ts';
import { SettingsLayout } from './frame.tsx';
import { GrantList, useOwnerError } from './grant.tsx';
import { findGrantsError, toGrantDrafts, toGrantInputs } from './grant-draft.ts';
import { GrantFields, useNewGrants } from './grant-fields.tsx';
import { RevokeAccessDialog, revokeAccessTitle } from './revoke-access-dialog.tsx';

type ApiKey = ApiKeysQuery['apiKeys'][number];

const dayMs = 86_400_000;
const expiryWarningMs = 14 * dayMs;
const lifetimes = [
  ['1', '1 day'],
  ['30', '30 days'],
  ['90', '90 days'],
  ['365', '1 year'],
] as const;

const CreateKeyDialog = ({ onClose }: { onClose: () => void }) => {
  const request = useRequest();
  const [name, setName] = useState('');
  const [days, setDays] = useState('90');
  const [grants, setGrants] = useNewGrants();
  return (
    <OneTimeResultDialog<string>
      title="Create an API key"
      text="It can do no more than you can. Give it as little as it needs."
      submitLabel="Create the key"
      permission="key:admin"
      incompleteReason={findGrantsError(grants)}
      run={async (reason) => {
        // One minute is subtracted to stay below the maximum lifetime that the server allows.
        const expiresAt = new Date(Date.now() + Number(days) * dayMs - 60_000).toISOString();
        const input = { name: name.trim(), grants: toGrantInputs(grants), expiresAt, reason };
        const { key, operation } = (await request(CreateApiKeyDocument, { input })).createApiKey;
        return { result: key, operation };
      }}
      renderResult={(key) => (
        <>
          <div className="warning">
            <b>Copy the key now</b>
            <p>This is the only time that you see it.</p>
          </div>
          <CopyField text={key} label="API key" />
        </>
      )}
      onClose={onClose}
    >
      <TextField
        label="Name"
        hint="Say what uses it. The audit log shows this name."
        value={name}
        onChange={setName}
        maxLength={100}
        required
      />
      <GrantFields grants={grants} onChange={setGrants} />
      <SelectField label="Ends after" value={days} choices={lifetimes} onChange={setDays} />
    </OneTimeResultDialog>
  );
};

const KeyGrantsDialog = ({ apiKey, onClose }: { apiKey: ApiKey; onClose: () => void }) => {
  const [grants, setGrants] = useState(() => toGrantDrafts(apiKey.grants));
  const error = findGrantsError(grants);
  const action = createAction(
    useRequest(),
    UpdateApiKeyDocument,
    { id: apiKey.id, grants: toGrantInputs(grants) },
    {
      title: 'Change the grants',
      subject: `of ${apiKey.name}`,
      meaning: 'The key stays the same. Its open subscriptions, logs and shells end.',
    },
  );
  return (
    <ActionDialog action={action} incompleteReason={error} onClose={onClose}>
      <GrantFields grants={grants} onChange={setGrants} />
    </ActionDialog>
  );
};

const EditButton = ({ apiKey }: { apiKey: ApiKey }) => {
  const openDialog = useDialog();
  return (
    <Button
      label={`Edit ${apiKey.name}`}
      disabledReason={useOwnerError(apiKey)}
      onClick={() => openDialog((close) => <KeyGrantsDialog apiKey={apiKey} onClose={close} />)}
    >
      Edit
    </Button>
  );
};

const RevokeButton = ({ apiKey }: { apiKey: ApiKey }) => {
  const { id, name, lastUsedAt } = apiKey;
  const ownerError = useOwnerError(apiKey);
  const openDialog = useDialog();
  const action = createAction(
    useRequest(),
    RevokeApiKeyDocument,
    { id },
    {
      title: 'Revoke',
      subject: `the API key ${name}`,
      meaning: 'The key stops working at once, and for good.',
      confirm: name,
    },
  );
  const renderDialog = (close: () => void) => (
    <ActionDialog
      action={action}
      getAlternative={({ warnings }) =>
        warnings.length === 0
          ? null
          : {
              title: 'Revoke what it created too',
              text: 'You choose which keys, invitations, install commands and join tokens stay valid.',
              button: revokeAccessTitle,
              onChoose: () =>
                openDialog((closeNext) => (
                  <RevokeAccessDialog holder={{ id, name, kind: 'API_KEY' }} onClose={closeNext} />
                )),
            }
      }
      onClose={close}
    >
      {lastUsedAt && (
        <p>
          It was last used <TimeSpan at={lastUsedAt} /> ago. Create a new key first if a program still needs
          it.
        </p>
      )}
    </ActionDialog>
  );
  return (
    <Button label={`Revoke ${name}`} disabledReason={ownerError} onClick={() => openDialog(renderDialog)}>
      Revoke
    </Button>
  );
};

const Expiry = ({ at }: { at: string | null }) => {
  if (at === null) return 'Never';
  const remainingMs = Date.parse(at) - Date.now();
  return (
    <span className={remainingMs < expiryWarningMs ? 'warn' : undefined}>
      {remainingMs < 0 ? 'Ended' : 'In'} {remainingMs >= 0 && <TimeSpan at={at} />}
    </span>
  );
};

export default () => {
  const openDialog = useDialog();
  const permissionError = usePermission()('key:admin');
  const { data, errors, loading, reload } = useLiveQuery(
    ApiKeysDocument,
    {},
    { topics: ['operation'], pollSeconds: 60, pause: permissionError !== null },
  );
  const isInactive = ({ revokedAt, expiresAt }: ApiKey): boolean =>
    revokedAt !== null || (expiresAt !== null && Date.parse(expiresAt) < Date.now());
  const keys = data?.apiKeys ?? [];
  const columns: readonly Column<ApiKey>[] = [
    { title: 'Name', cell: ({ name }) => <b>{name}</b>, sortValue: ({ name }) => name },
    { title: 'Grants', cell: ({ grants }) => <GrantList grants={grants} />, breakpoint: 'm' },
    {
      title: 'Ends',
      cell: ({ expiresAt }) => <Expiry at={expiresAt} />,
      sortValue: ({ expiresAt }) => expiresAt ?? '9',
    },
    {
      title: 'Last used',
      cell: ({ lastUsedAt }) => (lastUsedAt ? <Timestamp at={lastUsedAt} /> : 'Never'),
      sortValue: ({ lastUsedAt }) => lastUsedAt ?? '',
      breakpoint: 'm',
    },
    creatorColumn,
    {
      title: '',
      cell: (key) => (
        <>
          <EditButton apiKey={key} /> <RevokeButton apiKey={key} />
        </>
      ),
      isNumber: true,
    },
  ];
  const inactiveKeys = keys.filter(isInactive);
  return (
    <SettingsLayout>
      <Section
        title="API keys"
        text="For scripts and pipelines"
        end={
          <Button
            disabledReason={permissionError}
            onClick={() => openDialog((close) => <CreateKeyDialog onClose={close} />)}
          >
            Create a key
          </Button>
        }
      >
        <ErrorList errors={errors} onRetry={reload} />
        {permissionError ? (
          <p className="quiet">{permissionError}, so you cannot see the keys.</p>
        ) : loading ? (
          <Loading what="keys" />
        ) : (
          <Table label="API keys" items={keys.filter((key) => !isInactive(key))} columns={columns} />
        )}
        {inactiveKeys.length > 0 && (
          <details className="past after">
            <summary>{inactiveKeys.length} that no longer work</summary>
            <ul>
              {inactiveKeys.map(({ id, name, revokedAt, expiresAt }) => (
                <li key={id}>
                  <Timestamp at={revokedAt ?? expiresAt ?? 0} />
                  <span>
                    <b>{name}</b> {revokedAt ? 'was revoked' : 'ended by itself'}
                  </span>
                </li>
              ))}
            </ul>
          </details>
        )}
      </Section>
    </SettingsLayout>
  );
};
