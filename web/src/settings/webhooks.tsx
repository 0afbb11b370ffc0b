// Webhooks: where Skep sends its alarms, and whether they arrive.
import { useState } from 'react';
import {
  type AlarmKind,
  CreateWebhookDocument,
  DeleteWebhookDocument,
  RotateWebhookSecretDocument,
  TestWebhookDocument,
  UpdateWebhookDocument,
  WebhooksDocument,
  type WebhooksQuery,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { OneTimeResultDialog } from '../actions/once-dialog.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { RequestError } from '../live/transport.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Check, TextField } from '../ui/field.tsx';
import { Menu } from '../ui/menu.tsx';
import { showMessage } from '../ui/message.tsx';
import { Errors, Loading } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { Paste } from '../ui/paste.tsx';
import { State } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { Span, When } from '../ui/time.tsx';
import { SettingsLayout } from './frame.tsx';
import { useClusterNames } from './grant.tsx';

type Webhook = WebhooksQuery['webhooks'][number];

const alarms: Readonly<Record<AlarmKind, string>> = {
  NODE_DOWN: 'A node is down',
  QUORUM_AT_RISK: 'No manager may fail',
  QUORUM_LOST: 'A cluster cannot be changed',
  AGENT_SILENT: 'An agent is not connected',
  OPERATION_FAILED: 'An operation failed',
  FLEET_DRIFT: 'A cluster differs from its fleet document',
  CLUSTER_SPLIT: 'Two swarms have the same id',
  TOKEN_OVERDUE: 'A join token is old',
  AUDIT_UNAVAILABLE: 'The history cannot be written',
};
const allAlarms = Object.keys(alarms) as AlarmKind[];

const AlarmFields = ({
  chosen,
  onChange,
}: {
  chosen: readonly AlarmKind[];
  onChange: (alarms: AlarmKind[]) => void;
}) => (
  <fieldset>
    <legend>Send when</legend>
    <div className="checks">
      {allAlarms.map((alarm) => (
        <Check
          key={alarm}
          label={alarms[alarm]}
          isOn={chosen.includes(alarm)}
          onChange={(isOn) => onChange(isOn ? [...chosen, alarm] : chosen.filter((each) => each !== alarm))}
        />
      ))}
    </div>
  </fieldset>
);

const Secret = ({ secret }: { secret: string }) => (
  <>
    <p>The receiver verifies messages with this secret. You cannot see it again.</p>
    <Paste text={secret} label="secret" />
  </>
);

const CreateDialog = ({ onClose }: { onClose: () => void }) => {
  const request = useRequest();
  const [name, setName] = useState('');
  const [url, setUrl] = useState('');
  const [chosen, setChosen] = useState<readonly AlarmKind[]>(allAlarms);
  return (
    <OneTimeResultDialog<string>
      title="Add a webhook"
      text="Skep posts a signed message to this address when something goes wrong, and when it is over."
      submitLabel="Add the webhook"
      permission="webhook:write"
      run={async (reason) => {
        const input = { name: name.trim(), url: url.trim(), alarms: [...chosen], reason };
        const { secret, operation } = (await request(CreateWebhookDocument, { input })).createWebhook;
        return { result: secret, failure: operation.failure };
      }}
      renderResult={(secret) => <Secret secret={secret} />}
      onClose={onClose}
    >
      <TextField label="Name" value={name} onChange={setName} maxLength={100} required data-focus />
      <TextField
        label="Address"
        type="url"
        placeholder="https://alerts.example.com/skep"
        value={url}
        onChange={setUrl}
        required
      />
      <AlarmFields chosen={chosen} onChange={setChosen} />
    </OneTimeResultDialog>
  );
};

const EditDialog = ({ webhook, onClose }: { webhook: Webhook; onClose: () => void }) => {
  const [url, setUrl] = useState(webhook.url ?? '');
  const [chosen, setChosen] = useState<readonly AlarmKind[]>(webhook.alarms);
  const action = createAction(
    useRequest(),
    UpdateWebhookDocument,
    { id: webhook.id, alarms: [...chosen], ...(url !== webhook.url && { url: url.trim() }) },
    {
      title: 'Change',
      subject: webhook.name,
      meaning: 'It applies to new messages.',
      permission: 'webhook:write',
    },
  );
  return (
    <ActionDialog action={action} isComplete={url.trim() !== '' && chosen.length > 0} onClose={onClose}>
      <TextField label="Address" type="url" value={url} onChange={setUrl} required />
      <AlarmFields chosen={chosen} onChange={setChosen} />
    </ActionDialog>
  );
};

const RotateDialog = ({ webhook: { id, name }, onClose }: { webhook: Webhook; onClose: () => void }) => {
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
        return { result: secret, failure: operation.failure };
      }}
      renderResult={(secret) => <Secret secret={secret} />}
      onClose={onClose}
    />
  );
};

const WebhookMenu = ({ webhook }: { webhook: Webhook }) => {
  const request = useRequest();
  const open = useDialog();
  const whyNot = usePermission()('webhook:write');
  const { id, name, disabledAt } = webhook;
  const about = { subject: name, permission: 'webhook:write' };
  const toggle = createAction(
    request,
    UpdateWebhookDocument,
    { id, enabled: disabledAt !== null },
    {
      ...about,
      title: disabledAt ? 'Switch on' : 'Switch off',
      meaning: disabledAt ? 'It gets messages again.' : 'It gets no messages until you switch it on.',
    },
  );
  const remove = createAction(
    request,
    DeleteWebhookDocument,
    { id },
    { ...about, title: 'Delete', meaning: 'Messages that wait for it are not sent.', confirm: name },
  );
  const test = async (): Promise<void> => {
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
        { title: 'Send a test message', whyNot, onChoose: () => void test() },
        {
          title: 'Edit',
          whyNot,
          onChoose: () => open((close) => <EditDialog webhook={webhook} onClose={close} />),
        },
        {
          title: 'Replace the secret',
          whyNot,
          onChoose: () => open((close) => <RotateDialog webhook={webhook} onClose={close} />),
        },
        null,
        {
          title: toggle.title,
          whyNot,
          onChoose: () => open((close) => <ActionDialog action={toggle} onClose={close} />),
        },
        {
          title: 'Delete',
          isRisky: true,
          whyNot,
          onChoose: () => open((close) => <ActionDialog action={remove} onClose={close} />),
        },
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
        Nothing arrives for <Span at={failingSince} />
      </State>
    );
  return <State is="ok">{deliveries.edges.length > 0 ? 'Messages arrive' : 'No message yet'}</State>;
};

export default () => {
  const open = useDialog();
  const permission = usePermission();
  const clusterNames = useClusterNames();
  const { data, errors, loading, reload } = useLiveQuery(
    WebhooksDocument,
    {},
    { topics: ['operation'], pollSeconds: 20 },
  );
  const columns: readonly Column<Webhook>[] = [
    { title: 'Name', cell: ({ name }) => <b>{name}</b>, order: ({ name }) => name },
    { title: 'State', cell: (webhook) => <WebhookState webhook={webhook} /> },
    { title: 'Sends to', cell: ({ host }) => host, from: 'm' },
    {
      title: 'When',
      cell: ({ alarms: chosen }) =>
        chosen.length === allAlarms.length ? 'Always' : `${chosen.length} of ${allAlarms.length} alarms`,
      from: 'w',
    },
    { title: 'Clusters', cell: ({ clusters }) => clusterNames(clusters), from: 'w' },
    {
      title: 'Last message',
      cell: ({ deliveries }) => {
        const last = deliveries.edges[0]?.node;
        return last ? <When at={last.createdAt} /> : '–';
      },
      from: 'm',
    },
    { title: '', cell: (webhook) => <WebhookMenu webhook={webhook} />, isNumber: true },
  ];
  return (
    <SettingsLayout>
      <Section
        title="Webhooks"
        text="Messages when something goes wrong"
        end={
          <Button
            look="bare"
            whyNot={permission('webhook:write')}
            onClick={() => open((close) => <CreateDialog onClose={close} />)}
          >
            Add a webhook
          </Button>
        }
      >
        <Errors errors={errors} onRetry={reload} />
        {loading && <Loading what="webhooks" />}
        {data?.webhooks.length === 0 && <p className="quiet">None yet.</p>}
        {data && data.webhooks.length > 0 && (
          <Table label="Webhooks" items={data.webhooks} columns={columns} isDense={false} />
        )}
      </Section>
    </SettingsLayout>
  );
};
