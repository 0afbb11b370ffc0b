// Lists recent changes as sentences with time, actor, action and reason. Operations in progress come first.

import { Link } from 'wouter';
import { isChange } from '../../../shared/activity/describe-record.ts';
import { RecentDocument, RunningDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { Section } from '../ui/page.tsx';
import { foldGoAheads } from './fold-go-aheads.ts';
import { foldSteps, withoutStepsOf } from './fold-steps.ts';
import { mergeByTime, useOutages } from './outages.tsx';
import { ChangeRow, CompletedRow, RunningRow } from './rows.tsx';

const maxRows = 8;

export const RecentChanges = ({ cluster }: { cluster: string | null }) => {
  const recent = useLiveQuery(RecentDocument, { cluster, first: 4 * maxRows }, { topics: ['audit'] });
  const running = useLiveQuery(RunningDocument, { cluster }, { topics: ['operation'] });
  const records = recent.data?.auditLog.edges.map(({ node }) => node).filter(isChange) ?? [];
  const { outages } = useOutages({ cluster, first: maxRows });
  const open = running.data?.operations.edges.map(({ node }) => node) ?? [];
  const activeOperations = withoutStepsOf(open, open);
  const items = mergeByTime(foldGoAheads(foldSteps(withoutStepsOf(open, records))), outages).slice(
    0,
    maxRows,
  );
  if (items.length + activeOperations.length === 0) return null;
  return (
    <Section title="Recent changes" end={<Link href="/activity">All activity</Link>}>
      <ul className="lately">
        {activeOperations.map((operation) => (
          <RunningRow key={operation.id} running={operation} />
        ))}
        {items.map((item) =>
          'seq' in item ? (
            <CompletedRow key={item.seq} record={item} />
          ) : (
            <ChangeRow
              key={item.id}
              at={item.at}
              end={item.node && <Link href={`/nodes/${item.node.id}`}>Details</Link>}
            >
              {item.summary}
            </ChangeRow>
          ),
        )}
      </ul>
    </Section>
  );
};
