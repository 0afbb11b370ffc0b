// Waits for the restarts that an affinity or a confinement causes after an engine upgrade (services/engine-upgrade.ts). If
// the drain stopped one of the new tasks, Swarm would pause that update, and the change could not be removed.
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import type { ServicesDeps } from '../services/deps.ts';
import { mayRestartUnder } from '../services/engine-upgrade.ts';
import { retryRead } from '../services/temporary/remove-temporary.ts';
import type { TemporaryWrite } from '../services/temporary/repeat-write.ts';
import { addTemporary } from '../services/temporary/write-temporary.ts';
import { isUpdatePaused, isUpdateUnfinished, updateInProgress } from '../services/update-status.ts';
import { isRunning } from '../tasks/tasks.ts';
import { extendAfterRestart, pollIntervalMs } from './await-workload.ts';
import { toUpdateFailure } from './move-tasks.ts';

/**
 * Adds the change, and waits until no task of the service is outdated.
 * @throws Failure REPLACEMENT_FAILED, BUSY at the deadline, or that of `addTemporary`.
 */
export const addAndAwaitRestarts = async (
  deps: ServicesDeps,
  run: Run,
  write: Required<TemporaryWrite>,
): Promise<void> => {
  const { clusterId, serviceId, change, deadline } = write;
  const readService = () => retryRead(run, () => deps.services.one(clusterId, serviceId));
  const before = await readService();
  await addTemporary(deps, run, write);
  if (!before || !mayRestartUnder(before, change.kind)) return;
  // A task on a node that is not active has nowhere to restart, so its update would not end.
  const nodes = deps.clusters.find(clusterId)?.nodes;
  if (
    before.tasks.some((task) => isRunning(task) && nodes?.get(task.nodeId ?? '')?.availability !== 'ACTIVE')
  )
    return;
  const poll = async (): Promise<true | null> => {
    const read = run.cancel.aborted ? null : await readService();
    if (!read || !isUpdateUnfinished(read)) return true;
    if (isUpdatePaused(read)) throw toUpdateFailure(read, new Set(before.tasks.map(({ id }) => id)));
    return null;
  };
  const options = { deadline: extendAfterRestart(run, deadline), intervalMs: pollIntervalMs };
  if (!(await waitFor(run, poll, options))) throw updateInProgress(before);
};
