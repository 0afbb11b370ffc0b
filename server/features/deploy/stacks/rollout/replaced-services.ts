// Fails the services of a deployment that others replaced while Skep was not polling them.
import { isDeepStrictEqual } from 'node:util';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Target } from '../../../../operations/operation.ts';
import { toFailureInfo } from '../../../../platform/failure.ts';
import { createReplacedFailure, listReplacedFields } from '../../../../swarm/services/rollout/replacement.ts';
import { hasNoReplicas, isScheduledSpec } from '../releases/release.ts';
import type { DeployedService } from '../stack-state.ts';

/** Every engine stores these as they are sent. It may drop or complete other fields. */
const verbatimFields = new Set(['Image', 'Command', 'Args', 'Env']);

export const isReplacedTarget = ({ failure }: Target): boolean => failure?.code === 'CHANGED_BY_OTHERS';

export const failAsReplaced = (target: Target, fields: readonly string[]): void => {
  const failure = toFailureInfo(createReplacedFailure(target.name, fields));
  if (target.failure) failure.message += `; before that: ${target.failure.message}`;
  target.state = 'FAILED';
  target.failure = failure;
};

/** @param desired the spec that the deployment has written, or found in place. */
export const failIfReplaced = (
  target: Target,
  desired: ServiceSpec,
  { spec, previous, updateState }: DeployedService,
  networkName: (target: string) => string,
): void => {
  // The write that resumes a paused rollback clears its state.
  const wasResumed = target.failure?.code === 'ROLLED_BACK' && isDeepStrictEqual(previous, spec);
  const isRolledBack = target.state === 'FAILED' && (updateState?.startsWith('rollback') || wasResumed);
  if (isRolledBack || isReplacedTarget(target) || target.state === 'SKIPPED') return;
  const wasStoredExactly =
    previous !== null && listReplacedFields(desired, previous, networkName).length === 0;
  const fields = listReplacedFields(desired, spec, networkName).filter(
    (field) => wasStoredExactly || verbatimFields.has(field),
  );
  if (fields.length > 0) failAsReplaced(target, fields);
};

/** For a service whose tasks Skep could not watch: without replicas, it converges whatever its release does. */
export const failIfStopped = (target: Target, desired: ServiceSpec, { spec }: DeployedService): void => {
  const isStopped = hasNoReplicas(spec) && !hasNoReplicas(desired) && !isScheduledSpec(desired);
  if (isStopped && target.state === 'SUCCEEDED') failAsReplaced(target, ['Replicas']);
};
