// The settings page for webhooks: where Skep sends alarms and changes, and whether they are delivered.

import { useState } from 'react';
import {
  type AlarmKind,
  CreateWebhookDocument,
  DeleteWebhookDocument,
  RotateWebhookSecretDocument,
  TestWebhookDocument,
  UpdateWebhookDocument,
  type WebhookChangeKind,
  WebhooksDocument,
  type WebhooksQuery,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { RequestError } from '../live/transport.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { TextField } from '../ui/field.tsx';
import { CheckboxList } from '../ui/list-fields.tsx';
import { Menu } from '../ui/menu.tsx';
import { showMessage } from '../ui/message.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { State } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { TimeSpan, Timestamp } from '../ui/time.tsx';
import { creatorColumn } from './creator-column.ts';
import { SettingsLayout } from './frame.tsx';
import { useClusterNames } from './grant.tsx';
import { SigningSecret, useReceiverItems } from './receivers.tsx';

type Webhook = WebhooksQuery['webhooks'][number];

const alarmLabels: Readonly<Record<AlarmKind, string>> = {
  NODE_DOWN: 'A node is down',
  QUORUM_AT_RISK: 'No manager may fail',
  QUORUM_LOST: 'A cluster cannot be changed',
  AGENT_SILENT: 'An agent is not connected',
  OPERATION_FAILED: 'An operation failed',
  FLEET_DRIFT: 'A cluster differs from its fleet document',
  CLUSTER_SPLIT: 'Two swarms have the same id',
  TOKEN_OVERDUE: 'A join token is old',
  AUDIT_UNAVAILABLE: 'The audit log cannot be written',
};
const allAlarms = Object.keys(alarmLabels) as AlarmKind[];

const changeLabels: Readonly<Record<WebhookChangeKind, string>> = {
  JOINED: 'A node joined',
  LEFT: 'A node left',
  REMOVED: 'A node was removed',
  ROLE: 'A node was promoted or demoted',
  AVAILABILITY: 'A node was drained, paused or activated',
  LABEL: 'A node label changed',
  TOKEN_ROTATED: 'A join token was rotated',
};

const KindFields = <Kind extends string>({
  legend,
  labels,
  selected,
  onChange,
}: {
  legend: string;
  labels: Readonly<Record<Kind, string>>;
  selected: readonly Kind[];
  onChange: (kinds: Kind[]) => void;
}) => (
  <fieldset>
    <legend>{legend}</legend>
    <div className="checks">
      <CheckboxList
        items={(Object.keys(labels) as Kind[]).map((id) => ({ id, name: labels[id] }))}
        selected={selected}
        onChange={onChange}
      />
    </div>
  </fieldset>
);

const formatKinds = ({ alarms, changes }: Webhook): string =>
  [
    alarms.length === allAlarms.length
      ? 'All alarms'
      : alarms.length > 0 && `${alarms.length} of ${allAlarms.length} alarms`,
    changes.length > 0 && `${changes.length} of ${Object.keys(changeLabels).length} changes`,
  ]
    .filter(Boolean)
    .join(', ');

const CreateWebhookDialog = ({ onClose }: { onClose: () => void }) => {
  const request = useRequest();
  const [name, setName] = useState('');
  const [url, setUrl] = useState('');
  const [alarms, setAlarms] = useState<readonly AlarmKind[]>(allAlarms);
  const [changes, setChanges] = useState<readonly WebhookChangeKind[]>([]);
  return (
    <OneTimeResultDialog<string>
      title="Add a webhook"
      text="Skep posts a signed message to this address for each alarm, its end, and each change that you select."
      submitLabel="Add the webhook"
      permission="webhook:write"
      run={async (reason) => {
        const input = {
          name: name.trim(),
          url: url.trim(),
          alarms: [...alarms],
          changes: [...changes],
          reason,
        };
        const { secret, operation } = (await request(CreateWebhookDocument, { input })).createWebhook;
        return { result: secret, operation };
      }}
      renderResult={(secret) => <SigningSecret secret={secret} />}
      onClose={onClose}
    >
      <TextField label="Name" value={name} onChange={setName} maxLength={100} required />
      <TextField
        label="Address"
        type="url"
        placeholder="https://alerts.example.com/skep"
        value={url}
        onChange={setUrl}
        required
      />
      <KindFields legend="Alarms" labels={alarmLabels} selected={alarms} onChange={setAlarms} />
      <KindFields legend="Changes" labels={changeLabels} selected={changes} onChange={setChanges} />
    </OneTimeResultDialog>
  );
};

const EditWebhookDialog = ({ webhook, onClose }: { webhook: Webhook; onClose: () => void }) => {
  const [url, setUrl] = useState(webhook.url ?? '');
  const [alarms, setAlarms] = useState<readonly AlarmKind[]>(webhook.alarms);
  const [changes, setChanges] = useState<readonly WebhookChangeKind[]>(webhook.changes);
  const action = createAction(
    useRequest(),
    UpdateWebhookDocument,
    {
      id: webhook.id,
      alarms: [...alarms],
      changes: [...changes],
      ...(url !== webhook.url && { url: url.trim() }),
    },
    {
      title: 'Change',
      subject: webhook.name,
      meaning: 'It applies to new messages.',
    },
  );
  return (
    <ActionDialog
      action={action}
      incompleteReason={
        (url.trim() === '' && 'Enter an address.') ||
        (alarms.length + changes.length === 0 && 'Select at least one alarm or change.')
      }
      onClose={onClose}
    >
      <TextField label="Address" type="url" value={url} onChange={setUrl} required />
      <KindFields legend="Alarms" labels={alarmLabels} selected={alarms} onChange={setAlarms} />
      <KindFields legend="Changes" labels={changeLabels} selected={changes} onChange={setChanges} />
    </ActionDialog>
  );
};

const RotateSecretDialog = ({
  webhook: { id, name },
  onClose,
}: {
  webhook: Webhook;
  onClose: () => void;
}) => {
  const request = useRequest();
  return (
    <OneTimeResultDialog<string>
      title={`Replace the secret of ${name}`}
      text="For a while, messages are signed with both secrets."
      submitLabel="Replace the secret"
      permission="webhook:write"
      run={async (reason) => {
        const { secret, operation } = (await request(RotateWebhookSecretDocument, { input: { id, reason } }))
          .rotateWebhookSecret;
        return { result: secret, operation };
      }}
      renderResult={(secret) => <SigningSecret secret={secret} />}
      onClose={onClose}
    />
  );
};

const WebhookMenu = ({ webhook }: { webhook: Webhook }) => {
  const request = useRequest();
  const openDialog = useDialog();
  const permissionError = usePermission()('webhook:write');
  const { id, name, disabledAt } = webhook;
  const isOff = disabledAt !== null;
  const receiverItems = useReceiverItems({ id, name, isOff }, UpdateWebhookDocument, DeleteWebhookDocument);
  const sendTestMessage = async (): Promise<void> => {
    showMessage(`Sending a test message to ${name} …`, null);
    try {
      const { delivery, operation } = (await request(TestWebhookDocument, { input: { id } })).testWebhook;
      const last = delivery?.attempts.at(-1);
      if (last?.status && last.status < 300) showMessage(`${name} answered after ${last.durationMs} ms.`);
      else
        showMessage(
          `${name} did not accept the message: ${operation.failure?.message ?? (last?.status ? `status ${last.status}` : last?.error)}.`,
          null,
        );
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      showMessage(error.message, null);
    }
  };
  return (
    <Menu
      label={`Actions for ${name}`}
      items={[
        {
          title: 'Send a test message',
          disabledReason: permissionError,
          onChoose: () => void sendTestMessage(),
        },
        {
          title: 'Edit',
          disabledReason: permissionError,
          onChoose: () => openDialog((close) => <EditWebhookDialog webhook={webhook} onClose={close} />),
        },
        {
          title: 'Replace the secret',
          disabledReason: permissionError,
          onChoose: () => openDialog((close) => <RotateSecretDialog webhook={webhook} onClose={close} />),
        },
        null,
        ...receiverItems,
      ]}
    />
  );
};

const WebhookState = ({
  webhook: { disabledAt, disabledReason, failingSince, deliveries },
}: {
  webhook: Webhook;
}) => {
  if (disabledAt)
    return (
      <State is={disabledReason === 'BY_OPERATOR' ? 'off' : 'bad'}>
        {disabledReason === 'BY_OPERATOR' ? 'Switched off' : 'Switched off, because nothing arrived'}
      </State>
    );
  if (failingSince)
    return (
      <State is="bad">
        Nothing arrives for <TimeSpan at={failingSince} />
      </State>
    );
  return <State is="ok">{deliveries.edges.length > 0 ? 'Messages arrive' : 'No message yet'}</State>;
};

export default () => {
  const openDialog = useDialog();
  const checkPermission = usePermission();
  const readError = checkPermission('webhook:read');
  const formatClusters = useClusterNames();
  const { data, errors, loading, reload } = useLiveQuery(
    WebhooksDocument,
    {},
    { topics: ['operation'], pollSeconds: 20, pause: readError !== null },
  );
  const columns: readonly Column<Webhook>[] = [
    { title: 'Name', cell: ({ name }) => <b>{name}</b>, sortValue: ({ name }) => name },
    { title: 'State', cell: (webhook) => <WebhookState webhook={webhook} /> },
    { title: 'Sends to', cell: ({ host }) => host, breakpoint: 'm' },
    {
      title: 'When',
      cell: formatKinds,
      breakpoint: 'w',
    },
    { title: 'Clusters', cell: ({ clusters }) => formatClusters(clusters), breakpoint: 'w' },
    { ...creatorColumn, breakpoint: 'w' },
    {
      title: 'Last message',
      cell: ({ deliveries }) => {
        const last = deliveries.edges[0]?.node;
        return last ? <Timestamp at={last.createdAt} /> : '–';
      },
      breakpoint: 'm',
    },
    { title: '', cell: (webhook) => <WebhookMenu webhook={webhook} />, isNumber: true },
  ];
  return (
    <SettingsLayout>
      <Section
        title="Webhooks"
        text="Messages about alarms and changes"
        end={
          <Button
            disabledReason={checkPermission('webhook:write')}
            onClick={() => openDialog((close) => <CreateWebhookDialog onClose={close} />)}
          >
            Add a webhook
          </Button>
        }
      >
        <ErrorList errors={errors} onRetry={reload} />
        {readError && <p className="quiet">{readError}.</p>}
        {loading && <Loading what="webhooks" />}
        {data?.webhooks.length === 0 && <p className="quiet">None yet.</p>}
        {data && data.webhooks.length > 0 && (
          <Table label="Webhooks" items={data.webhooks} columns={columns} />
        )}
      </Section>
    </SettingsLayout>
  );
};
