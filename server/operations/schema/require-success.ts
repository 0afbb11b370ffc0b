// Turns an operation that has not succeeded into an error, for a mutation with `requireSuccess`.

import { isOpen } from '../../../shared/operation-states.ts';
import type { Context } from '../../graphql/context.ts';
import { filterEngineMessage } from '../../graphql/engine-messages.ts';
import { viewFinding } from '../../graphql/finding-view.ts';
import { resolveStep } from '../../graphql/next-step.ts';
import { findStepCluster } from '../../graphql/step-cluster.ts';
import { Failure, type FailureInfo, remedy, toFailureInfo } from '../../platform/failure.ts';
import { maskFindingDetails, nameClusterInFinding } from '../../platform/finding.ts';
import { type NextStep, viewStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Operation } from '../operation.ts';

const describeState = ({ id, state, failure, idempotencyKey, steps }: Operation): FailureInfo => {
  if (!isOpen(state))
    return failure ?? toFailureInfo(new Failure('CANCELLED', `operation ${id} was cancelled`));
  const hint =
    idempotencyKey === null
      ? 'query the operation until it ends; with an idempotencyKey, the same request would wait again'
      : 'send the same request again to keep waiting';
  const step = viewStep('Wait for it', skep.waitForOperation(id));
  const reason = steps.findLast(({ waitReason }) => waitReason)?.waitReason;
  const message = `operation ${id} is still ${state}${reason ? `: ${reason}` : ''}`;
  return toFailureInfo(new Failure('STILL_RUNNING', message, remedy(hint, step)));
};

/**
 * Without a key, a repetition would start an open operation a second time. With a key, it would return a failed
 * operation forever.
 */
const canRepeat = ({ state, idempotencyKey }: Operation): boolean =>
  state === 'REFUSED' || isOpen(state) === (idempotencyKey !== null);

/** @throws Failure as the caller would see it in `Operation.failure`. */
export const assertSucceeded = (context: Context, operation: Operation): void => {
  const { id, state, dryRun, clusterId, stack } = operation;
  if (state === 'SUCCEEDED') return;
  const place = { cluster: clusterId, stack };
  const failure = nameClusterInFinding(describeState(operation), findStepCluster(context, clusterId));
  const view = viewFinding(context, { ...failure, place });
  const filter = (text: string): string => filterEngineMessage(context, text);
  const { subjects, nextSteps, ...details } = maskFindingDetails(view, filter);
  const resolve = (step: NextStep): NextStep => resolveStep(context, { ...step, place });
  throw new Failure(failure.code, filter(view.message), view.hint ?? null, {
    ...details,
    subjects: subjects?.map((item) => (item.nextStep ? { ...item, nextStep: resolve(item.nextStep) } : item)),
    nextSteps: nextSteps?.map(resolve),
    isMultiline: failure.isMultiline,
    isRetryable: failure.retryable && canRepeat(operation),
    operation: { id: dryRun ? null : id, state },
  });
};
