// Puts back the node label of a pin. Swarm marks the task of a node that loses the label as rejected before its container
// has stopped (swarmkit manager/orchestrator/constraintenforcer), so an early label would give the volume two writers.

import { getStopGraceSeconds } from '../../../../shared/service-defaults.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Run } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { markUnchanged } from '../../../operations/unchanged.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import { readRunningTasks } from '../../../swarm/membership/leftover-tasks.ts';
import { writePinLabels } from '../../../swarm/services/data/pins/labels.ts';
import type { PinPlan } from '../../../swarm/services/data/pins/resolve.ts';
import { requireService } from '../../../swarm/services/deps.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import { hasNotEnded, isEnding } from '../../../swarm/tasks/tasks.ts';
import type { AutomaticPinDeps } from './validate.ts';
import { validatePinChange } from './validate.ts';

const stopMarginMs = 30_000;

/** @throws Failure BUSY, or HOST_OFFLINE. */
const waitForEndedTasks = async (
  deps: AutomaticPinDeps,
  run: Run,
  clusterId: string,
  { service, stored }: ServiceRead,
  host: Host,
): Promise<void> => {
  const graceMs = getStopGraceSeconds(stored.spec) * 1_000;
  const endOfGraceMs = run.clock.monotonicMs() + graceMs;
  const poll = async (): Promise<true | null> => {
    const containers = (await readRunningTasks(deps, host))?.tasks;
    // The agent is too old to name its tasks, or may not read them.
    if (!containers) return run.clock.monotonicMs() >= endOfGraceMs || null;
    const { tasks } = await requireService(deps, clusterId, service.id, [service]);
    const isCurrent = (taskId: string): boolean =>
      tasks.some((task) => task.id === taskId && hasNotEnded(task) && !isEnding(task));
    return containers.every(({ serviceId, taskId }) => serviceId !== service.id || isCurrent(taskId)) || null;
  };
  if (!(await waitFor(run, poll, { timeoutMs: graceMs + stopMarginMs, intervalMs: 500 })))
    throw new Failure('BUSY', `an old task of ${service.name} still runs on ${host.name}`);
};

export const restorePinLabel = async (
  deps: AutomaticPinDeps,
  run: Run,
  target: Target,
  { clusterId, name }: PinPlan,
  nodeIds: readonly string[],
): Promise<void> => {
  const read = await requireService(deps, clusterId, target.id ?? '', [target]);
  for (const host of nodeIds.flatMap((id) => deps.hosts.findByMember(id) ?? []))
    await run.step('wait for old tasks', read.service.id, () =>
      waitForEndedTasks(deps, run, clusterId, read, host),
    );
  // A user who is moving the label by hand may have set it on another node meanwhile.
  if ((await validatePinChange(deps, clusterId, name))?.change.action !== 'restorePinLabel')
    return markUnchanged(run, target);
  await writePinLabels(deps, run, clusterId, name);
  const pin = deps.pins.find(clusterId, name);
  if (pin) await deps.pins.save({ ...pin, labelRestoredAt: run.clock.now().toISOString() });
};
