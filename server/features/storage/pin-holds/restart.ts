// The audited action that restarts a replica which Swarm has given up because of a hold. Only the server starts it.

import { z } from 'zod';
import { listTemporaryChanges, type TemporaryChange } from '../../../../shared/temporary-changes.ts';
import { protectionActor } from '../../../audit/actor.ts';
import { defineAction, type Run } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { noEffect } from '../../../operations/task-effect.ts';
import { markUnchanged } from '../../../operations/unchanged.ts';
import { waitFor } from '../../../operations/wait.ts';
import { writesTargetServices } from '../../../operations/writes.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { authorizeChange } from '../../../swarm/clusters/object-rules/access-refusal.ts';
import { getServicePlace } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { requireService, resolveService } from '../../../swarm/services/deps.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import {
  assertAgentsCanWrite,
  toTemporaryRequest,
} from '../../../swarm/services/temporary/authorize-temporary.ts';
import { toSpecParts } from '../../../swarm/services/temporary/temporary-spec-parts.ts';
import { removeTemporary } from '../../../swarm/services/temporary/write-temporary.ts';
import { toAccessRequest, writeSpec } from '../../../swarm/services/write-housekeeping.ts';
import { getTaskRequirements } from '../../../swarm/tasks/task-requirements.ts';
import type { PinHoldDeps } from './deps.ts';
import { planRestart, type Restart } from './plan-restart.ts';

const replacementTimeoutMs = 15_000;

/**
 * Reads the nodes and the service, and plans again.
 * @throws Failure NOT_ALLOWED if no manager's agent may change the service.
 */
export const validateRestart = async (
  deps: PinHoldDeps,
  clusterId: string,
  serviceId: string,
): Promise<{ restart: Restart; read: ServiceRead } | null> => {
  await deps.read.fresh(clusterId);
  const read = await deps.services.one(clusterId, serviceId);
  const restart = read && planRestart(read, requireCluster(deps.clusters, clusterId).nodes);
  // Swarm replaces an outdated task by itself. That includes the task of an earlier restart, so none is repeated.
  if (!read || !restart || !read.upToDate.has(restart.taskId)) return null;
  const requirements = getTaskRequirements(read.stored.spec.TaskTemplate ?? {}, read.service.ports);
  if (restart.isStranded && !deps.explainTask.hasFittingNode(clusterId, requirements, serviceId)) return null;
  const request = restart.method === 'FORCE' ? toAccessRequest(read) : toTemporaryRequest(read, 'EXCLUSION');
  assertAgentsCanWrite(deps, clusterId);
  authorizeChange(deps, protectionActor, getServicePlace(clusterId, read.service), request);
  return { restart, read };
};

/** Unlike `addTemporary`, this also writes during an update, which the hold has paused or which waits for this task. */
const writeExclusion = (
  deps: PinHoldDeps,
  run: Run,
  clusterId: string,
  read: ServiceRead,
  change: TemporaryChange,
  isAdded: boolean,
): Promise<void> => {
  const { without, within } = toSpecParts(change, read.stored.spec, true);
  const [before, after] = isAdded ? [without, within] : [within, without];
  return writeSpec(deps, run, clusterId, read, before, after, false, toTemporaryRequest(read, 'EXCLUSION'));
};

const execute = async (deps: PinHoldDeps, run: Run, target: Target, clusterId: string): Promise<void> => {
  const serviceId = target.id ?? '';
  const readService = (): Promise<ServiceRead> => requireService(deps, clusterId, serviceId, [target]);
  const findExclusion = ({ service }: ServiceRead): TemporaryChange | undefined =>
    listTemporaryChanges(service.labels).find(({ operationId }) => operationId === run.operation.id);

  const validated = await validateRestart(deps, clusterId, serviceId);
  if (validated) {
    const { read, restart } = validated;
    await run.step('restart service', serviceId, async () => {
      if (restart.method === 'FORCE') return writeSpec(deps, run, clusterId, read, {}, {}, true);
      const change = { kind: 'EXCLUSION', nodeId: restart.nodeId, operationId: run.operation.id } as const;
      await writeExclusion(deps, run, clusterId, read, change, true);
      const { slot } = read.tasks.find(({ id }) => id === restart.taskId) ?? {};
      const poll = async (): Promise<true | null> =>
        (await readService().catch(ignoreFailure))?.tasks.some(
          (task) => task.slot === slot && !read.tasks.some(({ id }) => id === task.id),
        ) || null;
      await waitFor(run, poll, { timeoutMs: replacementTimeoutMs, intervalMs: 200 });
    });
  }
  // A resumed operation finds its exclusion here too.
  const read = await readService();
  const change = findExclusion(read);
  if (change) {
    await writeExclusion(deps, run, clusterId, read, change, false);
    await removeTemporary(deps, run, { clusterId, serviceId, change });
  } else if (!validated && !run.resumed) markUnchanged(run, target);
};

export const restartAfterPinHoldAction = (deps: PinHoldDeps) =>
  defineAction({
    name: 'restartAfterPinHold',
    permission: 'service:write',
    implies: [],
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    input: z.object({ cluster: z.string(), service: z.string() }),
    resolve: (input, requester) => resolveService(deps, input, requester, {}),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: writesTargetServices,
    validate: async () => ({ effect: noEffect }),
    execute: (run, { clusterId }) => run.forEachTarget((target) => execute(deps, run, target, clusterId)),
  });
