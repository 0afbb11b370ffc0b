// The dialogs that add and change a notification channel, and its test message.

import { useState } from 'react';
import {
  CreateChannelDocument,
  type NotificationChannelType,
  type NotificationsQuery,
  TestChannelDocument,
  UpdateChannelDocument,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useSituation } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { RequestError, type RequestFn } from '../live/transport.ts';
import { useViewer } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { Checkbox, Choice, TextField } from '../ui/field.tsx';
import { labelMessage } from '../ui/label-message.ts';
import { CheckboxList } from '../ui/list-fields.tsx';
import { SigningSecret } from './receivers.tsx';

export type Channel = NotificationsQuery['notificationChannels'][number];

export const channelTypes: Readonly<
  Record<NotificationChannelType, { title: string; label: string; example: string; hint: string }>
> = {
  SLACK: {
    title: 'Slack',
    label: 'Webhook URL',
    example: 'https://hooks.slack.com/services/…',
    hint: 'From Incoming Webhooks of a Slack app.',
  },
  DISCORD: {
    title: 'Discord',
    label: 'Webhook URL',
    example: 'https://discord.com/api/webhooks/…',
    hint: 'From Integrations in the channel’s settings.',
  },
  NTFY: {
    title: 'ntfy',
    label: 'Topic URL',
    example: 'https://ntfy.sh/…',
    hint: 'Anyone who knows a public topic can read it.',
  },
  EMAIL: {
    title: 'E-mail',
    label: 'SMTP server',
    example: 'smtp://mail.example.com:587',
    hint: 'smtp:// for STARTTLS, smtps:// for TLS.',
  },
  JSON: {
    title: 'JSON',
    label: 'URL',
    example: 'https://alerts.example.com/skep',
    hint: 'Your own receiver. Messages are signed.',
  },
};

type Form = Record<'url' | 'from' | 'to' | 'username' | 'password' | 'token' | 'stacks', string> & {
  hasWarnings: boolean;
  clusters: readonly string[];
};

const toForm = (channel?: Channel): Form => ({
  url: '',
  from: channel?.from ?? '',
  to: channel?.to.join(', ') ?? '',
  username: channel?.username ?? '',
  password: '',
  token: '',
  stacks: channel?.stacks?.join(', ') ?? '',
  hasWarnings: channel?.minSeverity !== 'ERROR',
  clusters: channel?.clusters ?? [],
});

const splitList = (text: string): string[] => text.split(/[,;\s]+/).filter(Boolean);
const takesToken = (type: NotificationChannelType): boolean => type === 'NTFY' || type === 'JSON';

/** Leaves out the fields that the form does not show for the type, and secrets that were not typed. */
const toInput = (type: NotificationChannelType, form: Form) => {
  const { from, to, username, password, token, hasWarnings, clusters } = form;
  const stacks = splitList(form.stacks);
  return {
    minSeverity: hasWarnings ? ('WARNING' as const) : ('ERROR' as const),
    ...(clusters.length > 0 && { clusters: [...clusters] }),
    ...(stacks.length > 0 && { stacks }),
    ...(type === 'EMAIL' && {
      from,
      to: splitList(to),
      username,
      ...((password || !username) && { password }),
    }),
    ...(takesToken(type) && token !== '' && { token }),
  };
};

const ChannelFields = ({
  type,
  form,
  isNew,
  onChange,
}: {
  type: NotificationChannelType;
  form: Form;
  isNew: boolean;
  onChange: (form: Form) => void;
}) => {
  const { clusters } = useSituation();
  const { label, example, hint } = channelTypes[type];
  const bind = (field: Exclude<keyof Form, 'hasWarnings' | 'clusters'>) => ({
    value: form[field],
    onChange: (value: string) => onChange({ ...form, [field]: value }),
  });
  const unchangedHint = 'Leave it empty to keep the stored one.';
  const secretProps = { type: 'password', autoComplete: 'new-password' };
  return (
    <>
      <TextField
        label={label}
        placeholder={isNew ? example : undefined}
        hint={isNew ? hint : unchangedHint}
        required={isNew}
        {...bind('url')}
      />
      {type === 'EMAIL' && (
        <>
          <TextField label="From" placeholder="skep@example.com" required {...bind('from')} />
          <TextField label="To" hint="Separate addresses with commas." required {...bind('to')} />
          <TextField label="Username" hint="Empty if the server needs no login." {...bind('username')} />
          <TextField label="Password" hint={!isNew && unchangedHint} {...secretProps} {...bind('password')} />
        </>
      )}
      {takesToken(type) && (
        <TextField
          label="Access token"
          hint={isNew ? 'Only if the receiver needs one.' : unchangedHint}
          {...secretProps}
          {...bind('token')}
        />
      )}
      <Checkbox
        label="Send warnings too"
        text="Errors are always sent."
        isOn={form.hasWarnings}
        onChange={(hasWarnings) => onChange({ ...form, hasWarnings })}
      />
      {(clusters.length > 1 || form.clusters.length > 0 || !isNew) && (
        <fieldset>
          <legend>Only these clusters</legend>
          <div className="checks">
            <CheckboxList
              items={clusters}
              selected={form.clusters}
              onChange={(ids) => onChange({ ...form, clusters: ids })}
            />
          </div>
        </fieldset>
      )}
      <TextField
        label="Only these stacks"
        hint="Separate names with commas. Empty: all."
        {...bind('stacks')}
      />
    </>
  );
};

/** Returns the result as a sentence. */
export const sendTestMessage = async (
  request: RequestFn,
  { id, name }: Pick<Channel, 'id' | 'name'>,
): Promise<string> => {
  try {
    const { state, failure } = (await request(TestChannelDocument, { input: { id } }))
      .testNotificationChannel;
    if (state === 'SUCCEEDED') return `${name} accepted the test message.`;
    return failure
      ? `The test of ${name} failed. ${labelMessage('Cause', failure.message)}`
      : `${name} has not answered yet.`;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return error.message;
  }
};

type Created = Pick<Channel, 'id' | 'name'> & { secret: string | null };

const CreatedChannel = ({ channel }: { channel: Created }) => {
  const request = useRequest();
  const [result, setResult] = useState('');
  const [isBusy, setBusy] = useState(false);
  const test = async (): Promise<void> => {
    setBusy(true);
    setResult(await sendTestMessage(request, channel).finally(() => setBusy(false)));
  };
  return (
    <>
      <p>{channel.name} was added. It also gets the problems that exist now.</p>
      {channel.secret && <SigningSecret secret={channel.secret} />}
      <div>
        <Button isBusy={isBusy} onClick={() => void test()}>
          Send a test message
        </Button>
      </div>
      <p role="status">{result}</p>
    </>
  );
};

const typeChoices = Object.entries(channelTypes).map(
  ([type, { title }]) => [type as NotificationChannelType, title] as const,
);

export const CreateChannelDialog = ({ onClose }: { onClose: () => void }) => {
  const request = useRequest();
  const { clusters } = useSituation();
  const isLimited = useViewer().clusters !== null;
  const [type, setType] = useState<NotificationChannelType>('SLACK');
  const [name, setName] = useState('');
  // A user who is limited to clusters must name them.
  const [form, setForm] = useState<Form>(() => ({
    ...toForm(),
    clusters: isLimited ? clusters.map(({ id }) => id) : [],
  }));
  return (
    <OneTimeResultDialog<Created>
      title="Add a channel"
      text="It gets one message when a problem starts, and one when it ends."
      submitLabel="Add the channel"
      permission="webhook:write"
      run={async (reason) => {
        const input = { name, type, url: form.url, ...toInput(type, form), reason };
        const { channel, secret, operation } = (await request(CreateChannelDocument, { input }))
          .createNotificationChannel;
        return { result: channel && { ...channel, secret }, operation };
      }}
      renderResult={(channel) => <CreatedChannel channel={channel} />}
      onClose={onClose}
    >
      <Choice label="Type" value={type} choices={typeChoices} onChange={setType} />
      <TextField label="Name" value={name} onChange={setName} maxLength={100} required />
      <ChannelFields type={type} form={form} isNew onChange={setForm} />
    </OneTimeResultDialog>
  );
};

export const EditChannelDialog = ({ channel, onClose }: { channel: Channel; onClose: () => void }) => {
  const [form, setForm] = useState(() => toForm(channel));
  const input = toInput(channel.type, form);
  const action = createAction(
    useRequest(),
    UpdateChannelDocument,
    {
      id: channel.id,
      ...input,
      ...(form.url.trim() !== '' && { url: form.url }),
      allClusters: !input.clusters,
      allStacks: !input.stacks,
    },
    {
      title: 'Change',
      subject: channel.name,
      meaning: 'Problems that it has already received are not sent again.',
    },
  );
  return (
    <ActionDialog action={action} onClose={onClose}>
      <ChannelFields type={channel.type} form={form} isNew={false} onChange={setForm} />
    </ActionDialog>
  );
};
