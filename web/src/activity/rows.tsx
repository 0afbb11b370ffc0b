// List rows that describe a change as a sentence with time, actor, action and reason.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { describeRecord, formatActor, formatRecordActor } from '../../../shared/activity/describe-record.ts';
import { describeAction } from '../../../shared/activity/verbs.ts';
import type { AuditRecordPartsFragment, RunningOperationPartsFragment } from '../../generated/documents.ts';
import { State } from '../ui/state.tsx';
import { Timestamp } from '../ui/time.tsx';

export const ChangeRow = ({
  at,
  reason = null,
  end,
  children,
}: {
  at: string;
  reason?: string | null;
  end?: ReactNode;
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
  </li>
);

export const RunningRow = ({ running }: { running: RunningOperationPartsFragment }) => {
  const { id, action, actor, targets, progress, reason, startedAt } = running;
  return (
    <ChangeRow
      at={startedAt}
      reason={reason}
      end={<State is="busy">{progress ? `${progress.done} of ${progress.total}` : 'In progress'}</State>}
    >
      {formatActor(actor)} is <Link href={`/activity/${id}`}>{describeAction(action, targets, 'doing')}</Link>
    </ChangeRow>
  );
};

export const CompletedRow = ({ record }: { record: AuditRecordPartsFragment }) => {
  const { seq, at, reason, operationId } = record;
  return (
    <ChangeRow at={at} reason={reason} end={<Link href={`/activity/${operationId ?? seq}`}>Details</Link>}>
      {formatRecordActor(record)} {describeRecord(record)}
    </ChangeRow>
  );
};
