// One action in the history. It opens to show what changed, and can be undone from there.
import { type ReactNode, useState } from 'react';
import type { RunningOperationPartsFragment } from '../../generated/documents.ts';
import { LinkButton } from '../ui/button.tsx';
import { State, type StateName } from '../ui/state.tsx';
import { When } from '../ui/time.tsx';
import { duration } from '../ui/words.ts';
import { BeforeAfter } from './before-after.tsx';
import { doneText } from './rows.tsx';
import { actorName } from './sentence.ts';
import { mayUndo, UndoButton } from './undo.tsx';
import type { HistoryRecord } from './use-history.ts';
import { actionText, capital } from './verbs.ts';

const Row = ({
  at,
  what,
  reason,
  who,
  state,
  id,
  children,
}: {
  at: string;
  what: string;
  reason: string | null;
  who: string;
  state: ReactNode;
  id: string;
  children: ReactNode;
}) => {
  const [isOpen, setOpen] = useState(false);
  return (
    <details className="open" data-activity={id} onToggle={({ currentTarget: { open } }) => setOpen(open)}>
      <summary>
        <span className="quiet">
          <When at={at} />
        </span>
        <span className="what">
          <b>{what}</b>
          {reason && <span className="because">“{reason}”</span>}
        </span>
        <span className="who quiet">{who}</span>
        {state}
      </summary>
      {isOpen && <div>{children}</div>}
    </details>
  );
};

const outcomes: Readonly<Record<string, readonly [StateName, string]>> = {
  FAILED: ['bad', 'Failed'],
  REFUSED: ['off', 'Refused'],
  CANCELLED: ['off', 'Cancelled'],
  UNRESOLVED: ['warn', 'Unknown'],
};

const StateOf = ({ record: { phase, outcome } }: { record: HistoryRecord }) => {
  const [is, text] = outcomes[outcome ?? ''] ?? [];
  if (is) return <State is={is}>{text}</State>;
  if (phase === 'DENIED') return <State is="off">Denied</State>;
  return <span className="quiet">{phase === 'OBSERVED' ? 'Seen' : 'Done'}</span>;
};

export const HistoryRow = ({ record }: { record: HistoryRecord }) => {
  const { seq, at, reason, actor, outcome, failure, operationId, durationMs } = record;
  const what = capital(doneText({ ...record, failure: null }));
  const isDone = outcome === 'SUCCEEDED' || outcome === 'FAILED';
  return (
    <Row
      id={String(seq)}
      at={at}
      what={what}
      reason={reason}
      who={actorName(actor)}
      state={<StateOf record={record} />}
    >
      {failure && (
        <p>
          {failure.message}. {failure.hint}
        </p>
      )}
      <BeforeAfter done={record} />
      <div className="acts">
        {isDone && operationId && mayUndo(record) && (
          <UndoButton
            id={operationId}
            what={`This undoes what ${actorName(actor)} did: ${doneText(record)}.`}
          />
        )}
        <LinkButton look="bare" href={operationId ? `/activity/${operationId}` : `/activity/${seq}`}>
          Details
        </LinkButton>
        {durationMs !== null && <span className="small quiet">Took {duration(durationMs)}</span>}
      </div>
    </Row>
  );
};

export const RunningHistoryRow = ({ running }: { running: RunningOperationPartsFragment }) => {
  const { id, action, startedAt, actor, targets, progress, reason } = running;
  return (
    <Row
      id={id}
      at={startedAt}
      what={capital(actionText(action, targets, 'doing'))}
      reason={reason}
      who={actorName(actor)}
      state={<State is="busy">{progress ? `${progress.done} of ${progress.total}` : 'In progress'}</State>}
    >
      <div className="acts">
        <LinkButton href={`/activity/${id}`}>See how far it is</LinkButton>
      </div>
    </Row>
  );
};
