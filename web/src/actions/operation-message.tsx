// A message that shows an operation's progress and then its outcome.
import { useEffect } from 'react';
import { Link } from 'wouter';
import { isFinal } from '../../../shared/operation-states.ts';
import { OperationProgressDocument } from '../../generated/documents.ts';
import { capitalize, describeAction } from '../activity/verbs.ts';
import { useLiveQuery } from '../live/live.tsx';
import type { LiveOperation } from '../live/store.ts';
import { showMessage } from '../ui/message.tsx';

/** A success message closes by itself after this time, because it needs no response. */
const successDisplayMs = 6_000;

export const OperationMessage = ({ operation: started }: { operation: LiveOperation }) => {
  const { data } = useLiveQuery(OperationProgressDocument, { id: started.id }, { topics: ['operation'] });
  const { id, action, state, cluster, targets, progress, failure } = data?.operation ?? started;
  const hasEnded = isFinal(state);
  useEffect(() => {
    if (state !== 'SUCCEEDED') return;
    const timer = setTimeout(() => showMessage(null), successDisplayMs);
    return () => clearTimeout(timer);
  }, [state]);
  const failed = targets.filter((target) => target.state === 'FAILED');
  const onlyFailed = failed.length === 1 ? failed[0] : undefined;
  // The targets of a rotation include the new version, so "1 of 2 targets failed" would mislead.
  const failedService =
    /^rotate(Config|Secret)$/.test(action) && onlyFailed?.kind === 'SERVICE' ? onlyFailed : undefined;
  const text =
    state === 'SUCCEEDED'
      ? `${capitalize(describeAction(action, targets, 'done'))}.`
      : hasEnded
        ? failure?.code === 'UPDATE_PAUSED'
          ? `${capitalize(failure.message)}.`
          : `Could not ${describeAction(action, targets, 'base')}: ${(failedService?.failure ?? failure)?.message ?? 'it was cancelled'}.`
        : `${capitalize(describeAction(action, targets, 'doing'))}${
            progress ? `: ${progress.done} of ${progress.total} ${progress.unit}` : ' …'
          }`;
  return (
    <span data-operation={state}>
      {text} <Link href={`/activity/${id}`}>Details</Link>
      {hasEnded && cluster && failedService && (
        <>
          {' '}
          <Link href={`/services/${cluster.id}/${encodeURIComponent(failedService.name)}`}>
            Open {failedService.name}
          </Link>
        </>
      )}
    </span>
  );
};
