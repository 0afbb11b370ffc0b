// The message that follows an action until it has ended.
import { useEffect } from 'react';
import { Link } from 'wouter';
import { isFinal } from '../../../shared/operation-states.ts';
import { OperationProgressDocument } from '../../generated/documents.ts';
import { actionText, capital } from '../activity/verbs.ts';
import { useLiveQuery } from '../live/live.tsx';
import type { LiveOperation } from '../live/store.ts';
import { showMessage } from '../ui/message.tsx';

/** Success needs no answer. */
const shownMs = 6_000;

export const OperationMessage = ({ operation: started }: { operation: LiveOperation }) => {
  const { data } = useLiveQuery(OperationProgressDocument, { id: started.id }, { topics: ['operation'] });
  const { id, action, state, targets, progress, failure } = data?.operation ?? started;
  const isEnded = isFinal(state);
  useEffect(() => {
    if (state !== 'SUCCEEDED') return;
    const timer = setTimeout(() => showMessage(null), shownMs);
    return () => clearTimeout(timer);
  }, [state]);
  const text =
    state === 'SUCCEEDED'
      ? `${capital(actionText(action, targets, 'done'))}.`
      : isEnded
        ? `Could not ${actionText(action, targets, 'base')}: ${failure?.message ?? 'it was cancelled'}.`
        : `${capital(actionText(action, targets, 'doing'))}${
            progress ? `: ${progress.done} of ${progress.total} ${progress.unit}` : ' …'
          }`;
  return (
    <span data-operation={state}>
      {text} <Link href={`/activity/${id}`}>Details</Link>
    </span>
  );
};
