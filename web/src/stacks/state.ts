// How services and stacks stand, in one word or in what is wrong.
import type { ServiceListQuery } from '../../generated/documents.ts';
import type { ProblemSummary } from '../frame/situation.tsx';
import type { StateName } from '../ui/state.tsx';

type Service = NonNullable<ServiceListQuery['services']>['edges'][number]['node'];
export type ListedService = Service & { problem: ProblemSummary | undefined };
type Counts = Pick<Service, 'runningTasks' | 'desiredTasks'>;

/** Each with the worst that is wrong with it. */
export const withProblems = <Service extends { id: string }>(
  services: readonly Service[],
  problems: readonly ProblemSummary[],
): (Service & { problem: ProblemSummary | undefined })[] => {
  // The worst come first, and the last entry of a key counts.
  const problemOf = new Map(
    problems
      .filter(({ severity }) => severity !== 'NOTE')
      .toReversed()
      .map((problem) => [problem.subject.id, problem]),
  );
  return services.map((service) => ({ ...service, problem: problemOf.get(service.id) }));
};

export const stateOf = ({
  problem,
  updateStatus,
  runningTasks,
  desiredTasks,
  completedTasks,
}: Pick<ListedService, 'problem' | 'updateStatus' | 'completedTasks' | keyof Counts>): [
  StateName,
  string,
] => {
  if (problem) return [problem.severity === 'ERROR' ? 'bad' : 'warn', problem.what];
  if (updateStatus?.state === 'UPDATING') return ['busy', 'Updating'];
  if (updateStatus?.state === 'ROLLBACK_STARTED') return ['busy', 'Rolling back'];
  if (runningTasks === null) return ['off', 'Not known'];
  if ((desiredTasks ?? 0) > runningTasks) return ['busy', 'Starting'];
  if (desiredTasks === 0 && completedTasks) return ['ok', 'Completed'];
  return desiredTasks === 0 ? ['off', 'Scaled to 0'] : ['ok', 'Running'];
};

/**
 * `209 of 212`, or `212` if none is missing. Docker also counts a task on a node that is down as running, and both while one
 * replaces the other: so there can be more than wanted, and they do not make up for those that another service lacks.
 */
export const tasksText = (services: readonly Counts[]): string => {
  let [running, desired] = [0, 0];
  for (const { runningTasks, desiredTasks } of services) {
    running += Math.min(runningTasks ?? 0, desiredTasks ?? 0);
    desired += desiredTasks ?? 0;
  }
  return running === desired ? String(running) : `${running} of ${desired}`;
};

/** Of a job: `2 of 3 completed`. Null: it is none. */
export const completedText = ({ completedTasks, replicas }: Pick<Service, 'completedTasks' | 'replicas'>) =>
  completedTasks === null ? null : `${completedTasks}${replicas === null ? '' : ` of ${replicas}`} completed`;

/** `209 of 212 tasks are running`. */
export const runningText = (services: readonly Counts[]): string => {
  const text = tasksText(services);
  return text === '1' ? '1 task is running' : `${text} tasks are running`;
};

/** `registry/web:2.42.0@sha256:…` → `2.42.0`. */
export const versionOf = (image: string | null): string =>
  image === null ? '–' : (/:([^:/@]+)(?:@.*)?$/.exec(image)?.[1] ?? 'latest');
