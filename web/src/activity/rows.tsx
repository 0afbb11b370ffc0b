// List rows that describe a change as a sentence with time, actor, action and reason.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import type { AuditRecordPartsFragment, RunningOperationPartsFragment } from '../../generated/documents.ts';
import { State } from '../ui/state.tsx';
import { Timestamp } from '../ui/time.tsx';
import { describeChanges, formatActor } from './describe-changes.ts';
import { describeAction } from './verbs.ts';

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

const lowercaseFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);

/** Returns text such as `drained w-1` or `tried to drain w-1, but …`. */
export const describeRecord = (record: AuditRecordPartsFragment): string => {
  const { action, targets, outcome, failure } = record;
  if (outcome === null || outcome === 'SUCCEEDED') return describeChanges(record);
  return `tried to ${describeAction(action, targets, 'base')}${failure ? `, but ${lowercaseFirst(failure.message)}` : ''}`;
};

export const CompletedRow = ({ record }: { record: AuditRecordPartsFragment }) => {
  const { seq, at, actor, reason, operationId } = record;
  return (
    <ChangeRow at={at} reason={reason} end={<Link href={`/activity/${operationId ?? seq}`}>Details</Link>}>
      {formatActor(actor)} {describeRecord(record)}
    </ChangeRow>
  );
};
