// A row on the Activity page. It expands to show what changed and offers to undo it.

import { Fragment, type ReactNode, useState } from 'react';
import { Link } from 'wouter';
import { formatActor, formatRecordActor } from '../../../shared/activity/describe-record.ts';
import { describeAction } from '../../../shared/activity/verbs.ts';
import { getOwnReason } from '../../../shared/step-reason.ts';
import type { RunningOperationPartsFragment } from '../../generated/documents.ts';
import { LinkButton } from '../ui/button.tsx';
import { FailureText } from '../ui/failure-text.tsx';
import { capitalize, formatDateTime, formatDuration } from '../ui/format.ts';
import { State, type StateName } from '../ui/state.tsx';
import { foldSteps } from './fold-steps.ts';
import { mergeByTime, type Outage } from './outages.tsx';
import { RecordChanges } from './record-changes.tsx';
import { canUndo, UndoButton } from './undo.tsx';
import type { AuditRecord } from './use-audit-log.ts';

const timeFormat = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' });

const ExpandableRow = ({
  at,
  summary,
  values = '',
  reason,
  actorLabel,
  state,
  id,
  children,
}: {
  at: string;
  summary: string;
  values?: string;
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
        <time className="quiet" dateTime={at} title={formatDateTime(at)}>
          {timeFormat.format(new Date(at))}
        </time>
        <span className="what">
          <b>{summary}</b> {values && <span className="values">{values}</span>}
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

/** @param steps the records of its steps, which have its changes. */
const AuditRecordRow = ({ record, steps }: { record: AuditRecord; steps: readonly AuditRecord[] }) => {
  const { seq, at, actor, outcome, failure, operationId, durationMs } = record;
  const { text, values } = record.summaryParts;
  const hasExecuted = outcome === 'SUCCEEDED' || outcome === 'FAILED';
  return (
    <ExpandableRow
      id={String(seq)}
      at={at}
      summary={capitalize(text)}
      values={values}
      reason={getOwnReason(record)}
      actorLabel={formatRecordActor(record)}
      state={<RecordState record={record} />}
    >
      {failure && (
        <div>
          <FailureText failure={failure} />
        </div>
      )}
      <RecordChanges record={record} />
      {steps.map((step) => (
        <Fragment key={step.seq}>
          <p data-step={step.action}>
            <Link href={`/activity/${step.operationId}`}>{capitalize(step.summary)}</Link>
          </p>
          <RecordChanges record={step} />
        </Fragment>
      ))}
      <div className="acts">
        {hasExecuted && operationId && canUndo(record) && (
          <UndoButton
            id={operationId}
            place={{ cluster: record.cluster?.id, stack: record.stack }}
            description={`This undoes what ${formatActor(actor)} did: ${record.summary}.`}
          />
        )}
        <LinkButton href={operationId ? `/activity/${operationId}` : `/activity/${seq}`}>Details</LinkButton>
        {durationMs !== null && <span className="small quiet">Took {formatDuration(durationMs)}</span>}
      </div>
    </ExpandableRow>
  );
};

export const ActiveOperationRow = ({ running }: { running: RunningOperationPartsFragment }) => {
  const { id, action, startedAt, actor, targets, progress } = running;
  return (
    <ExpandableRow
      id={id}
      at={startedAt}
      summary={capitalize(describeAction(action, targets, 'doing'))}
      reason={getOwnReason(running)}
      actorLabel={formatActor(actor)}
      state={
        <State is="busy">
          {progress && progress.totalBytes === null ? `${progress.done} of ${progress.total}` : 'In progress'}
        </State>
      }
    >
      <div className="acts">
        <LinkButton href={`/activity/${id}`}>Show progress</LinkButton>
      </div>
    </ExpandableRow>
  );
};

const OutageRow = ({ outage: { id, at, endedAt, summary, node } }: { outage: Outage }) => (
  <ExpandableRow
    id={id}
    at={at}
    summary={summary}
    reason={null}
    actorLabel={node ? 'Swarm' : 'Skep'}
    state={
      endedAt ? (
        <span className="quiet">Ended</span>
      ) : (
        <State is={node ? 'bad' : 'warn'}>{node ? 'Down' : 'Ongoing'}</State>
      )
    }
  >
    <p className="quiet">
      From {formatDateTime(at)} until {endedAt ? formatDateTime(endedAt) : 'now'}.
    </p>
    {node && (
      <div className="acts">
        <LinkButton href={`/nodes/${node.id}`}>Open {node.name}</LinkButton>
      </div>
    )}
  </ExpandableRow>
);

export const formatDay = (at: string): string => {
  const [date, today] = [new Date(at), new Date()];
  const year = date.getFullYear() === today.getFullYear() ? undefined : 'numeric';
  const text = date.toLocaleDateString('en-GB', { weekday: 'long', day: 'numeric', month: 'long', year });
  return date.toDateString() === today.toDateString() ? `Today, ${text}` : text;
};

/** Lists records and outages under a heading for each day. */
export const HistoryRows = ({
  records,
  outages = [],
}: {
  records: readonly AuditRecord[];
  outages?: readonly Outage[];
}) =>
  mergeByTime(foldSteps(records), outages).map((item, index, items) => {
    const day = formatDay(item.at);
    const previous = items[index - 1];
    return (
      <Fragment key={'seq' in item ? item.seq : item.id}>
        {(!previous || formatDay(previous.at) !== day) && <h2>{day}</h2>}
        {'seq' in item ? <AuditRecordRow record={item} steps={item.steps} /> : <OutageRow outage={item} />}
      </Fragment>
    );
  });
