// Lists the changes made to a service. Each can be undone.
import '../style/activity.css';
import { Link } from 'wouter';
import { RunningDocument, ServiceHistoryDocument } from '../../generated/documents.ts';
import { ActiveOperationRow, HistoryRows } from '../activity/activity-row.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';

export const ServiceHistory = ({ cluster, id }: { cluster: string; id: string }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    ServiceHistoryDocument,
    { cluster, id },
    { topics: ['service', 'audit'] },
  );
  const running = useLiveQuery(RunningDocument, { cluster }, { topics: ['operation'] });
  if (loading) return <Loading what="its history" />;
  const records = (data?.service?.history ?? []).filter(
    ({ phase }) => phase === 'OUTCOME' || phase === 'OBSERVED',
  );
  const activeOperations = (running.data?.operations.edges ?? [])
    .map(({ node }) => node)
    .filter(({ targets }) => targets.some((target) => target.id === id));
  return (
    <>
      <ErrorList errors={errors} onRetry={reload} />
      <div className="history">
        {activeOperations.map((operation) => (
          <ActiveOperationRow key={operation.id} running={operation} />
        ))}
        <HistoryRows records={records} />
      </div>
      {records.length + activeOperations.length === 0 && (
        <p className="quiet">Nothing was done to it through Skep.</p>
      )}
      <p className="small">
        <Link href={`/activity?target=${id}`}>All of its history</Link>
      </p>
    </>
  );
};
