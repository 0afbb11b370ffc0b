// The page for rolling maintenance, which drains a few nodes at a time so that their machines can be updated
// or restarted.
import { Link } from 'wouter';
import { formatActor } from '../../../shared/activity/describe-record.ts';
import { MaintenancesDocument } from '../../generated/documents.ts';
import { ChangeRow } from '../activity/rows.tsx';
import { useCluster } from '../frame/cluster.ts';
import { useLiveQuery } from '../live/live.tsx';
import { nodesBreadcrumbs } from '../nodes/machine.ts';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { formatEnum } from '../ui/format.ts';
import { EmptyState, ErrorList, Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { RunningMaintenance } from './running.tsx';
import { StartMaintenanceDialog } from './start-dialog.tsx';
import { useOpenMaintenances } from './use-open-maintenances.ts';

const PastMaintenance = () => {
  const { data } = useLiveQuery(
    MaintenancesDocument,
    { open: false, pageSize: 10 },
    { topics: ['operation'] },
  );
  const operations = data?.operations.edges.map(({ node }) => node) ?? [];
  if (operations.length === 0) return null;
  return (
    <Section title="Past maintenance" end={<Link href="/activity?action=rollMaintenance">All</Link>}>
      <ul className="lately">
        {operations.map(({ id, startedAt, state, cluster, targets, actor, reason }) => (
          <ChangeRow
            key={id}
            at={startedAt}
            reason={reason}
            end={<Link href={`/activity/${id}`}>{formatEnum(state)}</Link>}
          >
            {formatActor(actor)}: {targets.filter((target) => target.state === 'SUCCEEDED').length} of{' '}
            {targets.length} nodes of {cluster?.name ?? 'a cluster'}
          </ChangeRow>
        ))}
      </ul>
    </Section>
  );
};

export default () => {
  const openDialog = useDialog();
  const cluster = useCluster();
  const disabledReason =
    usePermission(wholeCluster(cluster?.id))('maintenance:run') ?? (cluster ? null : 'There is no swarm yet');
  const { operations: running, errors, loading, reload } = useOpenMaintenances();
  return (
    <Page
      title="Maintenance"
      breadcrumbs={nodesBreadcrumbs}
      text="Update or restart many nodes, a few at a time."
      actions={
        <Button
          variant={running.length === 0 ? 'main' : undefined}
          disabledReason={disabledReason}
          onClick={() =>
            cluster && openDialog((close) => <StartMaintenanceDialog cluster={cluster} onClose={close} />)
          }
        >
          Start maintenance
        </Button>
      }
    >
      <ErrorList errors={errors} onRetry={reload} />
      {loading && <Loading what="maintenance" />}
      {!loading && running.length === 0 && (
        <EmptyState title="No maintenance is running">
          <p>Skep drains a few nodes, waits while you work on them, and activates them again.</p>
        </EmptyState>
      )}
      {running.map((operation) => (
        <RunningMaintenance key={operation.id} operation={operation} />
      ))}
      <PastMaintenance />
    </Page>
  );
};
