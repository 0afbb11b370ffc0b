// Finds the tasks that still run on a host that has left its swarm. An engine whose node is not running, as after a
// failed promotion, leaves without removing them (moby daemon/cluster/swarm.go, Leave).

import { capabilities, listUnmetNeeds } from '../../../protocol/capabilities.ts';
import type { TaskContainer } from '../../../protocol/results/workload.ts';
import { formatNames } from '../../../shared/format-names.ts';
import { plural } from '../../../shared/wording.ts';
import type { Commands } from '../../hosts/agents/commands.ts';
import type { Host } from '../../hosts/host.ts';
import { toHostReference } from '../../hosts/host-reference.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Warning } from '../../operations/operation.ts';
import { Failure, remedyFromSteps } from '../../platform/failure.ts';
import { hostSubject } from '../../platform/finding.ts';
import { mutationStep, type NextStep, nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import { formatKillTasks, formatStopNodeTasks } from '../tasks/container-commands.ts';
import { type OldTask, type OldTaskReader, suggestKillingOldWriters } from '../tasks/old-tasks.ts';

export type LeftoverDeps = { commands: Commands; hosts: Hosts; oldTasks: OldTaskReader };

/** The running task containers of a host. Agents up to 0.5.0 only count them, so `tasks` is null. */
export type RunningTasks = { count: number; tasks: readonly TaskContainer[] | null };

/**
 * @returns null if the agent does not allow the read.
 * @throws Failure HOST_OFFLINE, or the engine's failure.
 */
export const readRunningTasks = async (
  { commands }: LeftoverDeps,
  host: Host,
): Promise<RunningTasks | null> => {
  if (!host.report?.allow.includes('ReadContainers')) return null;
  const { running, standalone, tasks = null } = await commands.read(host.id, { kind: 'ReadContainers' });
  return { count: tasks?.length ?? running - standalone, tasks };
};

export const canStopTasks = ({ report }: Host): boolean =>
  listUnmetNeeds(report, ['LeaveSwarm', capabilities.stopTasks]).length === 0;

/**
 * Returns the step that stops the tasks of a host that is in no swarm. The `docker` command spares those of an earlier
 * node, which may share their data with a newer task.
 */
export const suggestStoppingTasks = (deps: Omit<LeftoverDeps, 'commands'>, host: Host): NextStep => {
  if (canStopTasks(host))
    return mutationStep(
      'Stop them, each with its grace period',
      skep.leaveSwarm([toHostReference(host, deps.hosts.list())], [host.id]),
    );
  return nextStep(
    `Its agent cannot stop them. Run on ${host.name}`,
    formatStopNodeTasks(host.memberships[0]?.nodeId ?? null, deps.oldTasks.getMaxGraceSeconds(host)),
  );
};

/** Returns a text such as `2 tasks of db and web`. */
export const describeTasks = (count: number, tasks: readonly Pick<OldTask, 'serviceName'>[] | null): string =>
  plural(count, 'task') + (tasks ? ` of ${formatServiceNames(tasks)}` : '');

const formatServiceNames = (tasks: readonly Pick<OldTask, 'serviceName'>[]): string =>
  formatNames([...new Set(tasks.map(({ serviceName }) => serviceName))].sort(), 3);

/** Returns null unless one of these old tasks shares its data with a newer task. */
export const findTwoWritersFailure = (
  deps: LeftoverDeps,
  host: Host,
  tasks: readonly TaskContainer[],
): Failure | null => {
  const writers = tasks.filter((task) => deps.oldTasks.findContestedMount(host, task) !== null);
  if (writers.length === 0) return null;
  const names = formatServiceNames(writers);
  const killCommand = formatKillTasks(writers.map(({ taskId }) => taskId));
  return new Failure(
    'TASKS_RUNNING',
    `an old task of ${names} still runs on host ${host.name}, and a new task has written to the same data`,
    remedyFromSteps([suggestKillingOldWriters(names, host.name, killCommand)]),
    { subjects: [hostSubject(host)] },
  );
};

export const toLeftoverFailure = (deps: LeftoverDeps, host: Host, { count, tasks }: RunningTasks): Failure =>
  findTwoWritersFailure(deps, host, tasks ?? []) ??
  new Failure(
    'TASKS_RUNNING',
    `host ${host.name} has left its swarm, but still runs ${describeTasks(count, tasks)}. In a swarm, a new task could write to the same data`,
    remedyFromSteps([suggestStoppingTasks(deps, host)]),
    { subjects: [hostSubject(host)] },
  );

export const warnAboutUncheckedTasks = (host: Host): Warning => ({
  code: 'CONTAINERS_UNKNOWN',
  message: `the agent of ${host.name} does not allow reads, so tasks of its former swarm may still run there`,
  target: host.id,
  nextSteps: [nextStep(`Check on ${host.name}`, 'docker ps --filter label=com.docker.swarm.task.id')],
});

/**
 * Checks a host that is about to create or join a swarm.
 * @throws Failure TASKS_RUNNING, and those of `readRunningTasks`.
 */
export const checkNoLeftoverTasks = async (deps: LeftoverDeps, host: Host): Promise<Warning[]> => {
  const running = await readRunningTasks(deps, host);
  if (running === null) return [warnAboutUncheckedTasks(host)];
  if (running.count > 0) throw toLeftoverFailure(deps, host, running);
  return [];
};
