// Rolling maintenance: a few nodes at a time are drained, so that their machines can be updated or restarted.
import { Link } from 'wouter';
import { MaintenancesDocument } from '../../generated/documents.ts';
import { ChangeRow } from '../activity/rows.tsx';
import { formatActor } from '../activity/sentence.ts';
import { useCluster } from '../frame/cluster.ts';
import { useLiveQuery } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Empty, Errors, Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { words } from '../ui/words.ts';
import { Running } from './running.tsx';
import { StartDialog } from './start-dialog.tsx';

const Past = () => {
  const { data } = useLiveQuery(MaintenancesDocument, { open: false, first: 10 }, { topics: ['operation'] });
  const past = data?.operations.edges.map(({ node }) => node) ?? [];
  if (past.length === 0) return null;
  return (
    <Section title="Past maintenance" end={<Link href="/activity?action=rollMaintenance">All</Link>}>
      <ul className="lately">
        {past.map(({ id, startedAt, state, cluster, targets, actor, reason }) => (
          <ChangeRow
            key={id}
            at={startedAt}
            reason={reason}
            end={<Link href={`/activity/${id}`}>{words(state)}</Link>}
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
  const open = useDialog();
  const cluster = useCluster();
  const whyNot = usePermission()('maintenance:run') ?? (cluster ? null : 'There is no swarm yet');
  const { data, errors, loading, reload } = useLiveQuery(
    MaintenancesDocument,
    { open: true, first: 100 },
    { topics: ['operation'] },
  );
  const running = data?.operations.edges.map(({ node }) => node) ?? [];
  return (
    <Page
      title="Maintenance"
      text="Update or restart many machines, a few at a time."
      actions={
        <Button
          look={running.length === 0 ? 'main' : undefined}
          whyNot={whyNot}
          onClick={() => cluster && open((close) => <StartDialog cluster={cluster} onClose={close} />)}
        >
          Start maintenance
        </Button>
      }
    >
      <Errors errors={errors} onRetry={reload} />
      {loading && <Loading what="maintenance" />}
      {!loading && running.length === 0 && (
        <Empty title="No maintenance is running">
          <p>Skep drains a few nodes, waits while you work on them, and activates them again.</p>
        </Empty>
      )}
      {running.map((maintaining) => (
        <Running key={maintaining.id} maintaining={maintaining} />
      ))}
      <Past />
    </Page>
  );
};
