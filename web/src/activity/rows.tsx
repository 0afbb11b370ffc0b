// List rows that describe a change as a sentence with time, actor, action and reason.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { formatActor, formatRecordActor } from '../../../shared/activity/describe-record.ts';
import { getOwnReason } from '../../../shared/step-reason.ts';
import type { AuditRecordPartsFragment, RunningOperationPartsFragment } from '../../generated/documents.ts';
import { State } from '../ui/state.tsx';
import { Timestamp } from '../ui/time.tsx';

export const ChangeRow = ({
  at,
  reason = null,
  end,
  below,
  children,
}: {
  at: string;
  reason?: string | null;
  end?: ReactNode;
  below?: ReactNode;
  children: ReactNode;
}) => (
  <li>
    <Timestamp at={at} />
    <span className="say">
      {children}
      {reason && (
        <>
          : <q>{reason}</q>
        </>
      )}
    </span>
    <span className="nowrap">{end}</span>
    {below}
  </li>
);

export const RunningRow = ({ running }: { running: RunningOperationPartsFragment }) => {
  const { id, summary, actor, progress, startedAt } = running;
  return (
    <ChangeRow
      at={startedAt}
      reason={getOwnReason(running)}
      end={<State is="busy">{progress ? `${progress.done} of ${progress.total}` : 'In progress'}</State>}
    >
      {formatActor(actor)} <Link href={`/activity/${id}`}>{summary}</Link>
    </ChangeRow>
  );
};

export const CompletedRow = ({ record }: { record: AuditRecordPartsFragment }) => {
  const { seq, at, summary, operationId } = record;
  return (
    <ChangeRow
      at={at}
      reason={getOwnReason(record)}
      end={<Link href={`/activity/${operationId ?? seq}`}>Details</Link>}
    >
      {formatRecordActor(record)} {summary}
    </ChangeRow>
  );
};
