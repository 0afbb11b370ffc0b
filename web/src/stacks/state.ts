// Derives the display state and task counts of services and stacks.
import type { ServiceListQuery } from '../../generated/documents.ts';
import type { ProblemSummary } from '../frame/situation.tsx';
import { formatDateTime } from '../ui/format.ts';
import type { StateName } from '../ui/state.tsx';

type Service = NonNullable<ServiceListQuery['services']>['edges'][number]['node'];
export type ListedService = Service & { problem: ProblemSummary | undefined };
type Counts = Pick<Service, 'runningTasks' | 'desiredTasks' | 'runStatus'>;

const runStates: Record<NonNullable<Service['runStatus']>['state'], [StateName, string]> = {
  RUNNING: ['busy', 'Starting'],
  WAITING: ['ok', 'Waiting for its next run'],
  COMPLETED: ['ok', 'Completed'],
  FAILED: ['bad', 'Its last run failed'],
  IDLE: ['off', 'Idle'],
};

/** Whether a periodic or one-time service is between runs, so that no task of it is missing. */
export const isBetweenRuns = ({ runStatus }: Pick<Service, 'runStatus'>): boolean =>
  runStatus !== null && runStatus.state !== 'RUNNING';

/** Returns a text such as `One-time service, completed`, or null unless the service is between runs. */
export const describeRuns = ({ runStatus }: Pick<Service, 'runStatus'>): string | null => {
  if (runStatus === null || runStatus.state === 'RUNNING') return null;
  const { state, nextRunAt } = runStatus;
  if (state === 'IDLE') return 'Idle until a scheduler or a user starts it';
  return nextRunAt
    ? `Periodic, next run ${formatDateTime(nextRunAt)}`
    : `One-time service, ${runStates[state][1].toLowerCase()}`;
};

/** Attaches to each service its most severe problem. */
export const withProblems = <Service extends { id: string }>(
  services: readonly Service[],
  problems: readonly ProblemSummary[],
): (Service & { problem: ProblemSummary | undefined })[] => {
  // Problems are sorted worst first and a Map keeps the last entry per key, so the list is reversed.
  const problemsById = new Map(
    problems
      .filter(({ severity }) => severity !== 'NOTE')
      .toReversed()
      .map((problem) => [problem.subject.id, problem]),
  );
  return services.map((service) => ({ ...service, problem: problemsById.get(service.id) }));
};

export const getServiceState = ({
  problem,
  updateStatus,
  runningTasks,
  desiredTasks,
  completedTasks,
  runStatus,
}: Pick<ListedService, 'problem' | 'updateStatus' | 'completedTasks' | keyof Counts>): [
  StateName,
  string,
] => {
  if (problem?.isPlanned) return ['off', problem.what];
  if (problem) return [problem.severity === 'ERROR' ? 'bad' : 'warn', problem.what];
  if (updateStatus?.state === 'UPDATING') return ['busy', 'Updating'];
  if (updateStatus?.state === 'ROLLBACK_STARTED') return ['busy', 'Rolling back'];
  if (runningTasks === null) return ['off', 'Not known'];
  if (runStatus && runningTasks === 0) return runStates[runStatus.state];
  if (!runStatus && (desiredTasks ?? 0) > runningTasks) return ['busy', 'Starting'];
  if (desiredTasks === 0 && completedTasks) return ['ok', 'Completed'];
  return desiredTasks === 0 ? ['off', 'Scaled to 0'] : ['ok', 'Running'];
};

/** Whether the state of the service is that it has completed, is idle, or waits for its next run. */
export const isResting = (service: Parameters<typeof getServiceState>[0]): boolean => {
  const { problem, runStatus, runningTasks, desiredTasks } = service;
  const [stateName] = getServiceState(service);
  if (problem || (stateName !== 'ok' && stateName !== 'off')) return false;
  return (runStatus !== null && runningTasks === 0) || (stateName === 'ok' && desiredTasks === 0);
};

/**
 * Sums the tasks of the services that are not between runs. Docker counts a task on a node that is down as running,
 * and counts both tasks during a replacement. A service can therefore exceed its desired count, so it is
 * capped to avoid hiding tasks that another service lacks.
 */
export const countTasks = (services: readonly Counts[]): { running: number; desired: number } => {
  let [running, desired] = [0, 0];
  for (const { runningTasks, desiredTasks } of services.filter((service) => !isBetweenRuns(service))) {
    running += Math.min(runningTasks ?? 0, desiredTasks ?? 0);
    desired += desiredTasks ?? 0;
  }
  return { running, desired };
};

/** Returns a job's progress, such as `2 of 3 completed`, or null if the service is not a job. */
export const formatJobProgress = ({
  completedTasks,
  replicas,
}: Pick<Service, 'completedTasks' | 'replicas'>) =>
  completedTasks === null ? null : `${completedTasks}${replicas === null ? '' : ` of ${replicas}`} completed`;

/** Returns text such as `209 of 212 tasks are running`. */
export const describeRunningTasks = (services: readonly (Counts & Pick<Service, 'stale'>)[]): string => {
  const { running, desired } = countTasks(services);
  const text = running === desired ? String(running) : `${running} of ${desired}`;
  if (services.some(({ stale }) => stale))
    return `${text} ${text === '1' ? 'task was' : 'tasks were'} last seen running`;
  return text === '1' ? '1 task is running' : `${text} tasks are running`;
};

/** Drops the stack's prefix: `shop_web` gives `web`. */
export const getNameInStack = ({ name, stack }: Pick<Service, 'name' | 'stack'>): string =>
  stack !== null && name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;

/** Drops the registry and the digest: `registry/web:2.42.0@sha256:…` gives `web:2.42.0`. */
export const getShortImage = (image: string): string => image.replace(/@.*/, '').replace(/.*\//, '');

/** @param from the version to start from, or `running` for an export. By default it is the newest version. */
export const getEditorPath = (cluster: string, name: string, from?: number | 'running'): string =>
  `/deploy/${cluster}?${new URLSearchParams({ name, ...(from !== undefined && { from: String(from) }) })}`;
