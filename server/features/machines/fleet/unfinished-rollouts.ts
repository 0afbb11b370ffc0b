// Finds the services whose spec was written but never ran. Their spec matches the document, but their tasks do not.
import { hasOutdatedTasks, isPaused } from '../../../swarm/services/rollout/rollout-status.ts';
import { hasConverged } from '../../../swarm/services/rollout/verdict.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import type { VersionSubject } from '../../../swarm/versions/version.ts';
import { findLastWritten } from '../../deploy/stacks/history.ts';
import type { StacksDeps } from '../../deploy/stacks/plan/checks.ts';

/** Only another write continues a paused rollout. Docker still works on an incomplete one. */
export type UnfinishedRollout = { id: string; name: string; state: 'paused' | 'incomplete' };

export const rolloutPath = 'rollout';

/**
 * An outage after a successful change does not count, because it must not block the other steps of a document.
 * Without stored versions, the two cannot be distinguished.
 * @param services the services of the subject.
 */
export const findUnfinishedRollouts = async (
  deps: StacksDeps,
  subject: VersionSubject,
  services: readonly Service[],
): Promise<UnfinishedRollout[]> => {
  const last = findLastWritten({ versions: await deps.versions.list(subject) });
  const mayHaveFailed =
    !deps.versions.isEnabled ||
    (last !== null && last.outcome !== 'SUCCEEDED' && last.outcome !== 'UNVERIFIED');
  const reads = await Promise.all(
    services
      .filter((service) => mayHaveFailed || isPaused(service))
      .map(({ id }) => deps.services.one(subject.clusterId, id)),
  );
  return reads.flatMap((read): UnfinishedRollout[] => {
    if (!read || hasConverged(deps.clock, read)) return [];
    const { id, name } = read.service;
    return [{ id, name, state: isPaused(read.service) && hasOutdatedTasks(read) ? 'paused' : 'incomplete' }];
  });
};
