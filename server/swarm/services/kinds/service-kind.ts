// Classifies a service by its spec and task history. ../README.md lists the rules and their
// exceptions. All functions are pure.
import type { Json } from '../../../../shared/json.ts';
import { kindLabel, minPeriodMs } from '../../../../shared/kind-settings.ts';
import { defaultRestartPolicy } from '../../../../shared/service-defaults.ts';
import { hasCompleted, type Task } from '../../tasks/tasks.ts';
import { parseSettableFields, type SettableFields } from '../swarm-service.ts';
import { type EndedRun, listEndedRuns, listStoppedRuns } from './run-times.ts';

const serviceKinds = ['server', 'periodic', 'once'] as const;
export type ServiceKind = (typeof serviceKinds)[number];

/** `reason` is a clause for users, such as "it publishes ports". */
export type Classification = { kind: ServiceKind; isCertain: boolean; reason: string };

type KindFields = Pick<
  SettableFields,
  'mode' | 'labels' | 'replicas' | 'ports' | 'restartPolicy' | 'healthCheck'
>;

/** The label with which swarm-cronjob finds the services that it starts. */
const schedulerLabel = 'swarm.cronjob.enable';
/** A restart delay this long is hardly ever a backoff. */
const longDelayMs = 300_000;
/** A task that ran longer may be a server that exited with code 0 on SIGTERM. */
const shortRunMs = 300_000;
/** The same limit for a single replica, which is how long migrations and imports run. */
const longRunMs = 3_600_000;
/** A task that ran longer counts as a server, however it ended. */
const maxRunMs = 6 * 3_600_000;
/** A migration may share its health check with the application, and then ends about this soon. */
const maxCheckedRunMs = 30_000;
/** A task that was stopped sooner may as well be an interrupted migration. */
const minServerRunMs = 30_000;

const certain = (kind: ServiceKind, reason: string): Classification => ({ kind, isCertain: true, reason });
const likely = (kind: ServiceKind, reason: string): Classification => ({ kind, isCertain: false, reason });

export const getRestartDelayMs = ({ restartPolicy }: Pick<KindFields, 'restartPolicy'>): number =>
  (restartPolicy?.delaySeconds ?? defaultRestartPolicy.Delay / 1e9) * 1_000;

/** Whether Swarm replaces a task that exited with code 0. */
export const restartsAfterSuccess = (service: Pick<KindFields, 'mode' | 'restartPolicy'>): boolean =>
  !service.mode.endsWith('_JOB') && (service.restartPolicy?.condition ?? 'any') === 'any';

const readLabel = ({ labels }: KindFields, name: string): string | undefined =>
  labels
    .find(({ key }) => key.toLowerCase() === name)
    ?.value.trim()
    .toLowerCase();

export const getDeclaredKind = (service: KindFields): ServiceKind | undefined =>
  serviceKinds.find((kind) => kind === readLabel(service, kindLabel));

/**
 * Such a service may wait for its next run inside its container, as in docs/apps/database-backup.md. Docker shows its
 * task as running only while the health check passes, so that state says more than the task's age.
 */
export const isJudgedByHealthCheck = (service: KindFields): boolean =>
  service.healthCheck !== null && getDeclaredKind(service) === 'periodic';

const classifyRestarting = (service: KindFields, tasks: readonly Task[]): Classification => {
  const delayMs = getRestartDelayMs(service);
  if (delayMs < minPeriodMs) return certain('server', 'it is restarted whenever it ends');
  const ended = listEndedRuns(tasks, delayMs);
  const isShort = ({ runMs }: EndedRun): boolean => runMs <= Math.max(delayMs, shortRunMs);
  const runs = ended.filter(({ task, runMs }) => hasCompleted(task) && runMs <= Math.max(delayMs, maxRunMs));
  if (service.healthCheck && (delayMs < longDelayMs || runs.length === 0))
    return certain('server', 'it has a health check');
  if (runs.some(isShort) || runs.length > 2 * (service.replicas ?? 1))
    return certain('periodic', 'it exits with code 0 and runs again after its restart delay');
  if (ended.some((run) => run.task.state === 'SHUTDOWN' && !isShort(run)))
    return certain('server', 'it ran until it was stopped');
  return likely(
    delayMs < longDelayMs ? 'server' : 'periodic',
    'it has a long restart delay, but no finished run shows a schedule',
  );
};

/** Whether a task that exited with code 0 is more likely a server that was shut down than finished work. */
const isServerExit = (service: KindFields, { task, runMs, isMeasured }: EndedRun): boolean => {
  if (runMs <= shortRunMs) return false;
  const restartsOnFailure = service.restartPolicy?.condition === 'on-failure';
  if (restartsOnFailure && (service.replicas ?? 1) > 1) return true;
  return isMeasured && (task.endedBeforeRestart || runMs > (restartsOnFailure ? longRunMs : maxRunMs));
};

const classifyNonRestarting = (service: KindFields, tasks: readonly Task[]): Classification => {
  const isNeverRestarted = service.restartPolicy?.condition === 'none';
  const completed = listEndedRuns(tasks).filter(({ task }) => hasCompleted(task));
  const stopped = listStoppedRuns(tasks);
  const endsByItself = 'it exits with code 0 and is not restarted';
  if (service.healthCheck) {
    const endsEarly =
      completed.length > stopped.length && completed.every(({ runMs }) => runMs <= maxCheckedRunMs);
    return endsEarly ? likely('once', endsByItself) : certain('server', 'it has a health check');
  }
  const finished = completed.filter((run) => !isServerExit(service, run));
  // If a service ran until it was stopped before it ever finished a run, it may be a server with a broken release.
  const firstFinishedAtMs = Math.min(...finished.map(({ task }) => Date.parse(task.createdAt)));
  const stoppedFirst = stopped.filter(
    ({ task, isMeasured }) => isMeasured && Date.parse(task.createdAt) < firstFinishedAtMs,
  );
  const minRunMs = Math.max(minServerRunMs, ...finished.map(({ runMs }) => 2 * runMs));
  const wasServer = finished.length > 0 && stoppedFirst.some(({ runMs }) => runMs > minRunMs);
  const serverRuns =
    completed.length -
    finished.length +
    stopped.filter(({ runMs }) => wasServer || runMs > shortRunMs).length;
  if (finished.length > serverRuns)
    return {
      kind: 'once',
      isCertain:
        serverRuns === 0 && stoppedFirst.length === 0 && finished.some(({ runMs }) => runMs <= shortRunMs),
      reason: endsByItself,
    };
  if (wasServer) return likely('server', 'it ran until it was stopped, although a later task ended early');
  if (completed.length > 0) return likely('server', 'it ran for a long time before it ended');
  if (serverRuns > 0) return certain('server', 'it ran until it was stopped');
  return isNeverRestarted && service.replicas === 0
    ? likely('once', 'it has 0 replicas and is never restarted, like a service that a scheduler starts')
    : likely('server', 'it is not restarted after exit code 0, but no task has ended that way');
};

const isCronjobEnabled = (service: KindFields): boolean => readLabel(service, schedulerLabel) === 'true';

export const hasSchedulerLabel = (service: KindFields): boolean =>
  !restartsAfterSuccess(service) && isCronjobEnabled(service);

/** Whether the restart delay is long enough to be the schedule of a periodic service. */
export const hasRestartSchedule = (service: KindFields): boolean =>
  restartsAfterSuccess(service) && getRestartDelayMs(service) >= minPeriodMs;

/** Whether a periodic service runs only while it has replicas. One that an outside scheduler starts rests at 0. */
export const needsReplicasToRun = (service: KindFields): boolean =>
  hasRestartSchedule(service) && !isCronjobEnabled(service);

const inferKind = (service: KindFields, tasks: readonly Task[]): Classification => {
  const restarts = restartsAfterSuccess(service);
  if (hasSchedulerLabel(service)) return certain('once', 'a scheduler starts it');
  if (service.ports.length > 0) return certain('server', 'it publishes ports');
  return restarts ? classifyRestarting(service, tasks) : classifyNonRestarting(service, tasks);
};

const classify = (service: KindFields, tasks: readonly Task[]): Classification => {
  if (service.mode.endsWith('_JOB')) return certain('once', 'it is a job');
  const label = readLabel(service, kindLabel);
  const declared = getDeclaredKind(service);
  if (declared) return certain(declared, `it has the label ${kindLabel}=${declared}`);
  const inferred = inferKind(service, tasks);
  return label === undefined
    ? inferred
    : likely(
        inferred.kind,
        `${inferred.reason}; its label ${kindLabel} is ignored, because it is not server, periodic or once`,
      );
};

/** Callers ask once for each task of a service. */
const cache = new WeakMap<readonly Task[], { service: KindFields; result: Classification }>();

/** `tasks` is the service's whole history, including ended tasks and those of earlier specs. */
export const getServiceKind = ({
  service,
  tasks,
}: {
  service: KindFields;
  tasks: readonly Task[];
}): Classification => {
  const cached = cache.get(tasks);
  if (cached?.service === service) return cached.result;
  const result = classify(service, tasks);
  cache.set(tasks, { service, result });
  return result;
};

/** Whether it gets a new task again and again without a request. A scheduler without the label scales it up from 0. */
export const isScheduled = (read: { service: KindFields; tasks: readonly Task[] }): boolean => {
  const { service } = read;
  const { kind } = getServiceKind(read);
  if (kind === 'periodic') return service.replicas !== 0 || isCronjobEnabled(service);
  return (
    kind === 'once' &&
    (hasSchedulerLabel(service) || (service.mode === 'REPLICATED' && service.replicas === 0))
  );
};

/** Whether starting the service again is sure not to repeat a migration or an import. */
export const isKnownServer = (read: { service: KindFields; tasks: readonly Task[] }, now: Date): boolean => {
  const { kind, isCertain } = getServiceKind(read);
  const hasRunLong = ({ state, createdAt }: Task): boolean =>
    state === 'RUNNING' && now.getTime() - Date.parse(createdAt) > maxRunMs;
  return kind === 'server' && (isCertain || read.tasks.some(hasRunLong));
};

/** Classifies a stored or planned ServiceSpec, with the tasks of the live service if there is one. */
export const getSpecKind = (spec: Json, tasks: readonly Task[] = []): Classification =>
  getServiceKind({ service: parseSettableFields(spec), tasks });
