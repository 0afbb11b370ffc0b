// Finishes a leave by stopping the tasks that the engine has left running.

import type { TaskContainer } from '../../../../protocol/results/workload.ts';
import { findHost } from '../../../hosts/actions.ts';
import { changeHost } from '../../../hosts/agents/commands.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Run } from '../../../operations/action.ts';
import { waitUntilObserved } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import {
  canStopTasks,
  type LeftoverDeps,
  type RunningTasks,
  readRunningTasks,
  toLeftoverFailure,
  warnAboutUncheckedTasks,
} from '../leftover-tasks.ts';

/** The engine can still be removing containers when it reports its leave. */
const removalTimeoutMs = 15_000;

/** @returns how much longer the tasks may need, which is 0 unless the outcome of the command is unknown. */
const sendStop = async (
  deps: LeftoverDeps,
  run: Run,
  host: Host,
  tasks: readonly TaskContainer[],
): Promise<number> => {
  const stopTasks = tasks
    .map((task) => ({ taskId: task.taskId, graceSeconds: deps.oldTasks.getGraceSeconds(host, task) }))
    .sort((a, b) => a.taskId.localeCompare(b.taskId));
  const graceMs = Math.max(...stopTasks.map(({ graceSeconds }) => graceSeconds)) * 1_000;
  const { outcome } = await changeHost(deps.commands, {
    run,
    hostId: host.id,
    step: `stop-tasks:${host.id}`,
    body: { kind: 'LeaveSwarm', nodeId: '', force: false, stopTasks },
    workTimeoutMs: graceMs + 60_000,
  });
  return outcome === 'DONE' ? 0 : graceMs;
};

/**
 * Stops each task with the grace period of its service, except one that shares its data with a newer task.
 * @param hostId a host that is in no swarm.
 * @returns whether any task was running.
 * @throws Failure TASKS_RUNNING if one still runs, OUTCOME_UNKNOWN if the host does not respond.
 */
export const stopLeftoverTasks = async (deps: LeftoverDeps, run: Run, hostId: string): Promise<boolean> => {
  const host = findHost(deps.hosts, hostId, null);
  const initial = await waitUntilObserved(
    run,
    async () => ({ running: await readRunningTasks(deps, host) }),
    () =>
      new Failure(
        'OUTCOME_UNKNOWN',
        `host ${host.name} has left its swarm, but did not report whether its tasks have stopped`,
        'when its agent and engine respond, run the command again',
      ),
  );
  if (initial.running === null) run.warn(warnAboutUncheckedTasks(host));
  if (!initial.running?.count) return false;
  let running: RunningTasks = initial.running;
  await run.step('stop tasks', hostId, async () => {
    const stoppable =
      running.tasks?.filter((task) => deps.oldTasks.findContestedMount(host, task) === null) ?? [];
    const pendingMs =
      canStopTasks(host) && stoppable.length > 0 ? await sendStop(deps, run, host, stoppable) : 0;
    await waitUntilObserved(
      run,
      async () => {
        running = (await readRunningTasks(deps, host)) ?? running;
        return running.count === 0;
      },
      () => toLeftoverFailure(deps, host, running),
      { timeoutMs: pendingMs + removalTimeoutMs, intervalMs: 250 },
    );
  });
  return true;
};

/**
 * Like `stopLeftoverTasks`, for a host that may have left earlier, such as with docker or before the server restarted.
 * It does nothing unless the host is connected and in no swarm.
 */
export const finishLeave = async (deps: LeftoverDeps, run: Run, hostId: string): Promise<boolean> => {
  const host = deps.hosts.find(hostId);
  const hasLeft = host?.status === 'CONNECTED' && host.report?.swarm?.localState === 'INACTIVE';
  return hasLeft && stopLeftoverTasks(deps, run, hostId);
};
