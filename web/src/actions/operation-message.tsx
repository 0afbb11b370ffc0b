// A message that shows an operation's progress and then its outcome.

import { useEffect } from 'react';
import { describeAction, isRotation, type VerbTense } from '../../../shared/activity/verbs.ts';
import { isFinal } from '../../../shared/operation-states.ts';
import { OperationProgressDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import type { LiveOperation } from '../live/store.ts';
import { LinkButton } from '../ui/button.tsx';
import { capitalize } from '../ui/format.ts';
import { labelMessage } from '../ui/label-message.ts';
import { showMessage } from '../ui/message.tsx';
import { formatProgress } from '../ui/progress.tsx';
import { State } from '../ui/state.tsx';
import type { Action } from './action.ts';
import { describeNewWarnings, findShortfall } from './outcome-warnings.ts';

/** A success message closes by itself after this time, because it needs no response. */
const successDisplayMs = 6_000;

export const OperationMessage = ({
  operation: started,
  phrases,
  shownCodes = [],
}: {
  operation: LiveOperation;
  phrases?: Action['phrases'];
  /** The codes of the warnings that the user has seen in the dialog. */
  shownCodes?: readonly string[];
}) => {
  const { data } = useLiveQuery(OperationProgressDocument, { id: started.id }, { topics: ['operation'] });
  const { id, action, state, cluster, targets, progress, failure, warnings } = data?.operation ?? started;
  const hasEnded = isFinal(state);
  const retained = findShortfall(warnings);
  const newWarnings = describeNewWarnings(warnings, shownCodes);
  const needsAttention = Boolean(retained ?? newWarnings);
  const describe = (tense: VerbTense): string =>
    (!retained && phrases?.[tense]) || describeAction(action, targets, tense);
  useEffect(() => {
    if (state !== 'SUCCEEDED' || needsAttention) return;
    const timer = setTimeout(() => showMessage(null), successDisplayMs);
    return () => clearTimeout(timer);
  }, [state, needsAttention]);
  const failed = targets.filter((target) => target.state === 'FAILED');
  const onlyFailed = failed.length === 1 ? failed[0] : undefined;
  // The targets of a rotation include the new version, so "1 of 2 targets failed" would mislead.
  const failedService = isRotation(action) && onlyFailed?.kind === 'SERVICE' ? onlyFailed : undefined;
  const [summary = ''] = ((failedService?.failure ?? failure)?.title ?? 'it was cancelled').split('\n');
  const text =
    state === 'SUCCEEDED'
      ? `${capitalize(describe('done'))}${retained ? `, but ${retained}` : ''}.${newWarnings ? ` ${newWarnings}` : ''}`
      : hasEnded
        ? failure?.code === 'UPDATE_PAUSED'
          ? `${labelMessage('Error', summary)}.`
          : `Could not ${describe('base')}: ${summary}.`
        : `${capitalize(describe('doing'))}${progress ? `: ${formatProgress(progress)}` : ' …'}`;
  return (
    <span data-operation={state}>
      <span className="outcome">
        <State is={state === 'SUCCEEDED' ? (needsAttention ? 'warn' : 'ok') : hasEnded ? 'bad' : 'busy'}>
          {text}
        </State>
      </span>
      <LinkButton href={`/activity/${id}`}>Details</LinkButton>
      {hasEnded && cluster && failedService && (
        <LinkButton href={`/services/${cluster.id}/${encodeURIComponent(failedService.name)}`}>
          Open {failedService.name}
        </LinkButton>
      )}
    </span>
  );
};
