// Continues an update that Swarm has paused.

import type { Run, UpdateStep } from '../../operations/action.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { deferRollback } from './defer-rollback.ts';
import type { ServicesDeps } from './deps.ts';
import type { ServiceRead } from './read.ts';
import { requeueWaitingTasks } from './requeue-waiting-tasks.ts';
import { housekeepingNeeds } from './write-housekeeping.ts';

/**
 * Any write resumes the update. The agent writes the spec that the service has by then, over the version that it read,
 * so the changes of other clients stay.
 * @param step identifies the command within its operation.
 */
export const resumeUpdate = async (
  deps: ServicesDeps,
  run: Run,
  { clusterId, read, step }: { clusterId: string; read: ServiceRead; step: string },
  updateStep?: UpdateStep,
): Promise<void> => {
  // With `renewAuth`, the agent writes the spec although nothing differs.
  const rewrite = {
    kind: 'UpdateService',
    service: read.service.id,
    change: {},
    env: null,
    forceUpdate: false,
    mayPrivileged: false,
    renewAuth: true,
  } as const;
  // A paused rollback continues as an update. Swarm would roll that back to the same spec, and never finish.
  const edit = { ...rewrite, before: {} };
  const deferred = deferRollback(deps, clusterId, read, edit, true);
  const isDeferred = deferred !== edit;
  const body = requeueWaitingTasks(deps, run, clusterId, read, isDeferred ? deferred : rewrite);
  const change = { step, body, needs: isDeferred ? housekeepingNeeds : [] };
  await changeThroughManager(deps, run, clusterId, change, updateStep);
};
