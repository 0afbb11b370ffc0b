// The settings page for notifications: where Skep sends problems, and which ones are silenced.

import {
  DeleteChannelDocument,
  DeleteSilenceDocument,
  NotificationsDocument,
  SilencesDocument,
  type SilencesQuery,
  UpdateChannelDocument,
} from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import { ActionButton } from '../actions/action-button.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Menu } from '../ui/menu.tsx';
import { showMessage } from '../ui/message.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { State } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { formatTimeOrDate, TimeSpan } from '../ui/time.tsx';
import {
  type Channel,
  CreateChannelDialog,
  channelTypes,
  EditChannelDialog,
  sendTestMessage,
} from './channel-dialog.tsx';
import { creatorColumn } from './creator-column.ts';
import { SettingsLayout } from './frame.tsx';
import { useClusterNames } from './grant.tsx';
import { useReceiverItems } from './receivers.tsx';

const ChannelMenu = ({ channel }: { channel: Channel }) => {
  const request = useRequest();
  const openDialog = useDialog();
  const disabledReason = usePermission()('webhook:write');
  const { id, name } = channel;
  const isOff = channel.disabledReason !== null;
  const receiverItems = useReceiverItems({ id, name, isOff }, UpdateChannelDocument, DeleteChannelDocument);
  return (
    <Menu
      label={`Actions for ${name}`}
      items={[
        {
          title: 'Send a test message',
          disabledReason,
          onChoose: () => {
            showMessage(`Sending a test message to ${name} …`, null);
            void sendTestMessage(request, channel).then((result) => showMessage(result, null));
          },
        },
        {
          title: 'Edit',
          disabledReason,
          onChoose: () => openDialog((close) => <EditChannelDialog channel={channel} onClose={close} />),
        },
        null,
        ...receiverItems,
      ]}
    />
  );
};

const ChannelState = ({ channel: { disabledReason, failingSince, deliveries } }: { channel: Channel }) => {
  if (disabledReason === 'BY_OPERATOR') return <State is="off">Switched off</State>;
  if (disabledReason) return <State is="bad">Switched off, because nothing arrived</State>;
  if (failingSince)
    return (
      <State is="bad">
        Nothing arrives for <TimeSpan at={failingSince} />
      </State>
    );
  const last = deliveries.edges[0]?.node;
  if (!last) return <State is="off">No message yet</State>;
  if (last.state === 'PENDING') return <State is="busy">Sending</State>;
  return last.state === 'FAILED' ? (
    <State is="bad">The last message failed</State>
  ) : (
    <State is="ok">Messages arrive</State>
  );
};

const Channels = () => {
  const openDialog = useDialog();
  const checkPermission = usePermission();
  const readError = checkPermission('webhook:read');
  const formatClusters = useClusterNames();
  const { data, errors, loading, reload } = useLiveQuery(
    NotificationsDocument,
    {},
    { topics: ['operation'], pollSeconds: 20, pause: readError !== null },
  );
  const channels = data?.notificationChannels;
  const columns: readonly Column<Channel>[] = [
    { title: 'Name', cell: ({ name }) => <b>{name}</b>, sortValue: ({ name }) => name },
    { title: 'State', cell: (channel) => <ChannelState channel={channel} /> },
    {
      title: 'Sends to',
      cell: ({ type, to, host }) => `${channelTypes[type].title}: ${to.join(', ') || host}`,
      breakpoint: 'm',
    },
    {
      title: 'Severity',
      cell: ({ minSeverity }) => (minSeverity === 'ERROR' ? 'Errors' : 'Errors and warnings'),
      breakpoint: 'm',
    },
    { title: 'Clusters', cell: ({ clusters }) => formatClusters(clusters), breakpoint: 'w' },
    { title: 'Stacks', cell: ({ stacks }) => stacks?.join(', ') ?? 'All', breakpoint: 'w' },
    { ...creatorColumn, breakpoint: 'w' },
    { title: '', cell: (channel) => <ChannelMenu channel={channel} />, isNumber: true },
  ];
  return (
    <Section
      title="Channels"
      text="Where problems are sent"
      end={
        <Button
          disabledReason={checkPermission('webhook:write')}
          onClick={() => openDialog((close) => <CreateChannelDialog onClose={close} />)}
        >
          Add a channel
        </Button>
      }
    >
      <ErrorList errors={errors} onRetry={reload} />
      {readError && <p className="quiet">{readError}.</p>}
      {loading && <Loading what="channels" />}
      {channels?.length === 0 && <p className="quiet">None yet, so nobody is notified of problems.</p>}
      {channels && channels.length > 0 && <Table label="Channels" items={channels} columns={columns} />}
    </Section>
  );
};

type Silence = SilencesQuery['silences'][number];

const Silences = () => {
  const request = useRequest();
  const permissionError = usePermission()('problem:silence');
  const { data, errors, reload } = useLiveQuery(
    SilencesDocument,
    {},
    { topics: ['operation'], pollSeconds: 20 },
  );
  const createEndAction = ({ id, kind, subjectName }: Silence): Action =>
    createAction(
      request,
      DeleteSilenceDocument,
      { id },
      {
        title: 'End the silence',
        subject: kind === 'PROBLEM' ? `of “${subjectName}”` : `of the ${kind.toLowerCase()} ${subjectName}`,
        meaning: 'Problems that still exist and were not sent yet are sent now.',
      },
    );
  const columns: readonly Column<Silence>[] = [
    {
      title: 'Silenced',
      cell: ({ kind, subjectName }) => (
        <b>{kind === 'PROBLEM' ? subjectName : `The ${kind.toLowerCase()} ${subjectName}`}</b>
      ),
    },
    { title: 'Until', cell: ({ until }) => formatTimeOrDate(until) },
    { title: 'Reason', cell: ({ createdBy, reason }) => `${createdBy}: ${reason}`, breakpoint: 'm' },
    {
      title: '',
      cell: (silence) => (
        <ActionButton action={createEndAction(silence)} disabledReason={permissionError}>
          End
        </ActionButton>
      ),
      isNumber: true,
    },
  ];
  return (
    <Section title="Silences" text="Problems that are not sent for a time">
      <ErrorList errors={errors} onRetry={reload} />
      {data?.silences.length === 0 && (
        <p className="quiet">None. You can silence a problem on the overview.</p>
      )}
      {data && data.silences.length > 0 && <Table label="Silences" items={data.silences} columns={columns} />}
    </Section>
  );
};

export default () => (
  <SettingsLayout>
    <Channels />
    <Silences />
  </SettingsLayout>
);
