// Lists the install commands that can still add hosts, with buttons that revoke them, or confirm them after a restore.
import { mayManageEnrolments } from '../../../shared/enrolment-access.ts';
import { formatTimeSpan } from '../../../shared/time-span.ts';
import {
  ConfirmEnrolmentsDocument,
  OpenEnrolmentsDocument,
  type OpenEnrolmentsQuery,
  RevokeEnrolmentDocument,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionButton } from '../actions/action-button.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { formatLabel, inactiveLabels } from '../nodes/state.ts';
import { usePermission, useViewer } from '../session/viewer.tsx';
import { formatItemNames } from '../ui/format.ts';
import { ErrorList } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { TimeSpan, Timestamp } from '../ui/time.tsx';

type Enrolment = OpenEnrolmentsQuery['enrolments'][number];

const RevokeButton = ({ enrolment: { id, hostName } }: { enrolment: Enrolment }) => {
  const subject = `the install command ${hostName ?? id}`;
  const action = createAction(
    useRequest(),
    RevokeEnrolmentDocument,
    { id },
    {
      title: 'Revoke',
      subject,
      meaning: 'The install command adds no more hosts. Those that it added stay connected.',
    },
  );
  return <ActionButton action={action} label={`Revoke ${subject}`} />;
};

const ConfirmButton = ({ enrolment: { id, hostName } }: { enrolment: Enrolment }) => {
  const subject = `the install command ${hostName ?? id}`;
  const action = createAction(
    useRequest(),
    ConfirmEnrolmentsDocument,
    { ids: [id] },
    {
      title: 'Confirm',
      subject,
      meaning:
        'The install command adds hosts again, including machines that already wait. If you revoked it after the backup was made, revoke it again instead.',
    },
  );
  return <ActionButton action={action} label={`Confirm ${subject}`} />;
};

const JoinSettings = ({ join }: { join: NonNullable<Enrolment['join']> }) => {
  const { cluster, labels, availability, ephemeralMinutes } = join;
  const facts = [
    `Joins ${cluster?.name ?? 'a forgotten cluster'}`,
    availability !== 'ACTIVE' && inactiveLabels[availability].toLowerCase(),
    ephemeralMinutes !== null && `ephemeral (${formatTimeSpan(ephemeralMinutes * 60_000)})`,
    labels.length > 0 && `with ${labels.map(formatLabel).join(' ')}`,
  ];
  return <div className="line-settings small quiet">{facts.filter(Boolean).join(', ')}</div>;
};

const columns: readonly Column<Enrolment>[] = [
  {
    title: 'Command',
    cell: ({ id, hostName, join, state }) => (
      <>
        {hostName && <b>{hostName} </b>}
        <code>{id}</code>
        {join && <JoinSettings join={join} />}
        {state === 'SUSPENDED' && (
          <div className="line-settings small">
            <b>Suspended</b> after a restore: it adds no hosts until you confirm it.
          </div>
        )}
      </>
    ),
  },
  { title: 'Created by', cell: ({ createdBy }) => createdBy?.name, breakpoint: 'm' },
  { title: 'Created', cell: ({ createdAt }) => <Timestamp at={createdAt} />, breakpoint: 'm' },
  {
    title: 'Expires',
    cell: ({ expiresAt, state }) =>
      state === 'SUSPENDED' ? (
        <Timestamp at={expiresAt} />
      ) : (
        <>
          In <TimeSpan at={expiresAt} />
        </>
      ),
  },
  { title: 'Uses left', cell: ({ hostsLeft }) => hostsLeft, breakpoint: 'm' },
  {
    title: 'Hosts added',
    cell: ({ hosts }) => formatItemNames(hosts, 'host') || 'None',
    breakpoint: 'm',
  },
  {
    title: '',
    cell: (enrolment) => (
      <>
        {enrolment.state === 'SUSPENDED' && <ConfirmButton enrolment={enrolment} />}{' '}
        <RevokeButton enrolment={enrolment} />
      </>
    ),
    isNumber: true,
  },
];

export const OpenEnrolments = () => {
  const hasPermission = usePermission()('host:enrol') === null;
  const mayList = mayManageEnrolments(useViewer().grants);
  const { data, errors, reload } = useLiveQuery(
    OpenEnrolmentsDocument,
    {},
    // An expiry has no event.
    { topics: ['operation', 'host'], pollSeconds: 30, pause: !mayList },
  );
  if (hasPermission && !mayList)
    return (
      <Section title="Install commands">
        <p>To see and revoke them, you need the permission host:enrol for all clusters.</p>
      </Section>
    );
  const enrolments = data?.enrolments ?? [];
  if (enrolments.length === 0 && errors.length === 0) return null;
  return (
    <Section title="Install commands" text="Anyone who has one of these can add a host">
      <ErrorList errors={errors} onRetry={reload} />
      <Table label="Install commands" items={enrolments} columns={columns} />
    </Section>
  );
};
