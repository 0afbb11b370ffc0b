// The Readiness page: whether hosts can form or join a swarm. It shows the check named in the URL, or else
// the latest one.

import { Link, useSearchParams } from 'wouter';
import { formatActor } from '../../../shared/activity/describe-record.ts';
import { isFinal } from '../../../shared/operation-states.ts';
import { OperationReadinessDocument, PreflightsDocument } from '../../generated/documents.ts';
import { ChangeRow } from '../activity/rows.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { nodesBreadcrumbs } from '../nodes/machine.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { formatDuration, formatEnum, formatItemNames } from '../ui/format.ts';
import { labelMessage } from '../ui/label-message.ts';
import { EmptyState, ErrorList, Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { Mark, State } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { PreflightDialog } from './check-dialog.tsx';
import { getHostKey, type Readiness } from './links.ts';
import { ConnectivityMatrix } from './matrix.tsx';

const formatClockSkew = (aheadMs: number | null): string => {
  if (aheadMs === null) return 'Not known';
  return aheadMs === 0 ? 'Right' : `${formatDuration(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead' : 'behind'}`;
};

type HostRow = Omit<Readiness['hosts'][number], 'id'> & { id: string };

const columns: readonly Column<HostRow>[] = [
  {
    title: 'Host',
    cell: ({ host, name }) => (host ? <Link href={`/nodes/${host.id}`}>{name}</Link> : name),
    sortValue: ({ name }) => name,
  },
  { title: 'Address', cell: ({ address }) => address ?? 'None', sortValue: ({ address }) => address ?? '' },
  { title: 'Engine', cell: ({ engineVersion }) => engineVersion ?? 'Not known', breakpoint: 'm' },
  {
    title: 'Clock',
    cell: ({ clockAheadMs }) => formatClockSkew(clockAheadMs),
    sortValue: ({ clockAheadMs }) => Math.abs(clockAheadMs ?? 0),
    breakpoint: 'm',
  },
  {
    title: 'MTU',
    cell: ({ mtu }) => mtu ?? 'Not known',
    sortValue: ({ mtu }) => mtu ?? 0,
    isNumber: true,
    breakpoint: 'w',
  },
];

const Findings = ({ findings }: { findings: Readiness['findings'] }) => (
  <ul className="list">
    {findings.map(({ severity, code, message, remedy }) => (
      <li key={`${code} ${message}`}>
        <Mark
          is={severity === 'BLOCKS' ? 'bad' : 'warn'}
          label={severity === 'BLOCKS' ? 'Problem' : 'Warning'}
        />
        <div>
          <h3>{message}</h3>
          {remedy && (
            <p>
              <ServerText label="Hint" text={remedy} />
            </p>
          )}
        </div>
      </li>
    ))}
  </ul>
);

const PreflightResult = ({ id }: { id: string }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    OperationReadinessDocument,
    { id },
    { topics: ['operation'] },
  );
  if (loading) return <Loading what="the check" />;
  const operation = data?.operation;
  if (!operation)
    return errors.length > 0 ? (
      <ErrorList errors={errors} onRetry={reload} />
    ) : (
      <EmptyState title="Check not found">
        <p>It may include hosts that you cannot see.</p>
      </EmptyState>
    );
  const { readiness, failure, state } = operation;
  if (!readiness)
    return isFinal(state) ? (
      <p>{labelMessage('Cause', failure?.message ?? 'The check did not finish. There are no results.')}</p>
    ) : (
      <State is="busy">Checking</State>
    );
  const { findings, hosts, ready } = readiness;
  const isBlocked = findings.some(({ severity }) => severity === 'BLOCKS');
  return (
    <>
      <p data-ready={ready}>
        <State is={ready ? 'ok' : isBlocked ? 'bad' : 'warn'}>
          {ready
            ? 'These hosts are ready'
            : isBlocked
              ? 'These hosts are not ready'
              : 'Not everything could be tested'}
        </State>
      </p>
      {findings.length > 0 && (
        <Section title="What to do">
          <Findings findings={findings} />
        </Section>
      )}
      <Section title="Connections">
        <ConnectivityMatrix key={id} readiness={readiness} />
      </Section>
      <Section title="Hosts">
        <Table
          label="Hosts"
          items={hosts.map((host) => ({ ...host, id: getHostKey(host) }))}
          columns={columns}
        />
      </Section>
    </>
  );
};

export default () => {
  const [search] = useSearchParams();
  const openDialog = useDialog();
  const permissionError = usePermission()('host:preflight');
  const { data, errors, loading, reload } = useLiveQuery(
    PreflightsDocument,
    { first: 10 },
    { topics: ['operation'] },
  );
  const checks = data?.operations.edges.map(({ node }) => node) ?? [];
  const selectedId = search.get('operation') ?? checks[0]?.id ?? null;
  return (
    <Page
      title="Readiness"
      breadcrumbs={nodesBreadcrumbs}
      text="Whether hosts can form or join a swarm: ports, clocks, versions."
      actions={
        <Button
          disabledReason={permissionError}
          onClick={() => openDialog((close) => <PreflightDialog onClose={close} />)}
        >
          Check hosts
        </Button>
      }
    >
      <ErrorList errors={errors} onRetry={reload} />
      {loading && <Loading what="checks" />}
      {!loading && selectedId === null && errors.length === 0 && (
        <EmptyState title="No checks yet">
          <p>Check hosts before you create or join a swarm.</p>
        </EmptyState>
      )}
      {selectedId !== null && <PreflightResult key={selectedId} id={selectedId} />}
      {checks.length > 0 && (
        <Section title="Past checks" end={<Link href="/activity?action=preflight">All</Link>}>
          <ul className="lately">
            {checks.map(({ id, state, startedAt, targets, actor, reason }) => (
              <ChangeRow
                key={id}
                at={startedAt}
                reason={reason}
                end={
                  <Link href={`/nodes/readiness?operation=${id}`}>
                    {id === selectedId ? 'Shown above' : formatEnum(state)}
                  </Link>
                }
              >
                {formatActor(actor)} checked {formatItemNames(targets, 'host')}
              </ChangeRow>
            ))}
          </ul>
        </Section>
      )}
    </Page>
  );
};
