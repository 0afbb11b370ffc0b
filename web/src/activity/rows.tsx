// Changes as sentences: when, who, what and why.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import type { AuditRecordPartsFragment, RunningOperationPartsFragment } from '../../generated/documents.ts';
import { State } from '../ui/state.tsx';
import { When } from '../ui/time.tsx';
import { actorName, sentence } from './sentence.ts';
import { actionText } from './verbs.ts';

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
    <When at={at} />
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
      {actorName(actor)} is <Link href={`/activity/${id}`}>{actionText(action, targets, 'doing')}</Link>
    </ChangeRow>
  );
};

const lowered = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);

/** `drained w-1`, or `tried to drain w-1, but …`. */
export const doneText = (record: AuditRecordPartsFragment): string => {
  const { action, targets, outcome, failure } = record;
  if (outcome === null || outcome === 'SUCCEEDED') return sentence(record);
  return `tried to ${actionText(action, targets, 'base')}${failure ? `, but ${lowered(failure.message)}` : ''}`;
};

export const DoneRow = ({ record }: { record: AuditRecordPartsFragment }) => {
  const { seq, at, actor, reason, operationId } = record;
  return (
    <ChangeRow at={at} reason={reason} end={<Link href={`/activity/${operationId ?? seq}`}>Details</Link>}>
      {actorName(actor)} {doneText(record)}
    </ChangeRow>
  );
};
