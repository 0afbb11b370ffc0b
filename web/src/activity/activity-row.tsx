// A row on the Activity page. It expands to show what changed and offers to undo it.
import { type ReactNode, useState } from 'react';
import type { RunningOperationPartsFragment } from '../../generated/documents.ts';
import { LinkButton } from '../ui/button.tsx';
import { formatDuration } from '../ui/format.ts';
import { State, type StateName } from '../ui/state.tsx';
import { Timestamp } from '../ui/time.tsx';
import { BeforeAfter } from './before-after.tsx';
import { formatActor } from './describe-changes.ts';
import { describeRecord } from './rows.tsx';
import { canUndo, UndoButton } from './undo.tsx';
import type { AuditRecord } from './use-audit-log.ts';
import { capitalize, describeAction } from './verbs.ts';

const ExpandableRow = ({
  at,
  summary,
  reason,
  actorLabel,
  state,
  id,
  children,
}: {
  at: string;
  summary: string;
  reason: string | null;
  actorLabel: string;
  state: ReactNode;
  id: string;
  children: ReactNode;
}) => {
  const [isOpen, setOpen] = useState(false);
  return (
    <details className="open" data-activity={id} onToggle={({ currentTarget: { open } }) => setOpen(open)}>
      <summary>
        <span className="quiet">
          <Timestamp at={at} />
        </span>
        <span className="what">
          <b>{summary}</b>
          {reason && <span className="because">“{reason}”</span>}
        </span>
        <span className="who quiet">{actorLabel}</span>
        {state}
      </summary>
      {isOpen && <div>{children}</div>}
    </details>
  );
};

const outcomeStates: Readonly<Record<string, readonly [StateName, string]>> = {
  FAILED: ['bad', 'Failed'],
  REFUSED: ['off', 'Refused'],
  CANCELLED: ['off', 'Cancelled'],
  UNRESOLVED: ['warn', 'Unknown'],
};

const RecordState = ({ record: { phase, outcome } }: { record: AuditRecord }) => {
  const [is, text] = outcomeStates[outcome ?? ''] ?? [];
  if (is) return <State is={is}>{text}</State>;
  if (phase === 'DENIED') return <State is="off">Denied</State>;
  return <span className="quiet">{phase === 'OBSERVED' ? 'Seen' : 'Done'}</span>;
};

export const AuditRecordRow = ({ record }: { record: AuditRecord }) => {
  const { seq, at, reason, actor, outcome, failure, operationId, durationMs } = record;
  const summary = capitalize(describeRecord({ ...record, failure: null }));
  const hasExecuted = outcome === 'SUCCEEDED' || outcome === 'FAILED';
  return (
    <ExpandableRow
      id={String(seq)}
      at={at}
      summary={summary}
      reason={reason}
      actorLabel={formatActor(actor)}
      state={<RecordState record={record} />}
    >
      {failure && (
        <p>
          {failure.message}. {failure.hint}
        </p>
      )}
      <BeforeAfter done={record} />
      <div className="acts">
        {hasExecuted && operationId && canUndo(record) && (
          <UndoButton
            id={operationId}
            description={`This undoes what ${formatActor(actor)} did: ${describeRecord(record)}.`}
          />
        )}
        <LinkButton variant="bare" href={operationId ? `/activity/${operationId}` : `/activity/${seq}`}>
          Details
        </LinkButton>
        {durationMs !== null && <span className="small quiet">Took {formatDuration(durationMs)}</span>}
      </div>
    </ExpandableRow>
  );
};

export const ActiveOperationRow = ({ running }: { running: RunningOperationPartsFragment }) => {
  const { id, action, startedAt, actor, targets, progress, reason } = running;
  return (
    <ExpandableRow
      id={id}
      at={startedAt}
      summary={capitalize(describeAction(action, targets, 'doing'))}
      reason={reason}
      actorLabel={formatActor(actor)}
      state={<State is="busy">{progress ? `${progress.done} of ${progress.total}` : 'In progress'}</State>}
    >
      <div className="acts">
        <LinkButton href={`/activity/${id}`}>See how far it is</LinkButton>
      </div>
    </ExpandableRow>
  );
};
