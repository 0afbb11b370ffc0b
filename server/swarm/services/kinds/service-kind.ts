// Classifies a service by its spec and task history. docs/service-kinds.md lists the rules. All functions are pure.
import type { Json } from '../../../../shared/json.ts';
import { defaultRestartPolicy } from '../../../../shared/service-defaults.ts';
import { getLifetimeMs, hasCompleted, type Task } from '../../nodes/tasks.ts';
import { parseSettableFields, type SettableFields } from '../swarm-service.ts';

export const kindLabel = 'skep.kind';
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
/** Servers often have a shorter restart delay, as a backoff. */
const minPeriodMs = 30_000;
/** A restart delay this long is hardly ever a backoff. */
const longDelayMs = 300_000;
/** A task that ran longer may be a server that exited with code 0 on SIGTERM. */
const shortRunMs = 300_000;
/** A task that ran longer counts as a server, however it ended. */
const maxRunMs = 6 * 3_600_000;
/** A migration may share its health check with the application, and then ends about this soon. */
const maxCheckedRunMs = 30_000;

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

const classifyRestarting = (service: KindFields, tasks: readonly Task[]): Classification => {
  const delayMs = getRestartDelayMs(service);
  if (delayMs < minPeriodMs) return certain('server', 'it is restarted whenever it ends');
  // A task is created when its predecessor ends, so its lifetime includes the delay.
  const getRunMs = (task: Task): number => getLifetimeMs(task) - delayMs;
  const isShort = (task: Task): boolean => getRunMs(task) <= Math.max(delayMs, shortRunMs);
  const runs = tasks.filter((task) => hasCompleted(task) && getRunMs(task) <= Math.max(delayMs, maxRunMs));
  if (service.healthCheck && (delayMs < longDelayMs || runs.length === 0))
    return certain('server', 'it has a health check');
  if (runs.some(isShort) || runs.length > 2 * (service.replicas ?? 1))
    return certain('periodic', 'it exits with code 0 and runs again after its restart delay');
  if (tasks.some((task) => task.state === 'SHUTDOWN' && !isShort(task)))
    return certain('server', 'it ran until it was stopped');
  return likely(
    delayMs < longDelayMs ? 'server' : 'periodic',
    'it has a long restart delay, but no finished run shows a schedule',
  );
};

const classifyNonRestarting = (service: KindFields, tasks: readonly Task[]): Classification => {
  const isNeverRestarted = service.restartPolicy?.condition === 'none';
  const completed = tasks.filter(hasCompleted);
  const stopped = tasks.filter(({ state }) => state === 'SHUTDOWN');
  const endsByItself = 'it exits with code 0 and is not restarted';
  if (service.healthCheck) {
    const endsEarly =
      completed.length > stopped.length && completed.every((task) => getLifetimeMs(task) <= maxCheckedRunMs);
    return endsEarly ? likely('once', endsByItself) : certain('server', 'it has a health check');
  }
  const shortRuns = completed.filter((task) => getLifetimeMs(task) <= shortRunMs).length;
  const serverRuns =
    stopped.filter((task) => getLifetimeMs(task) > shortRunMs).length +
    completed.filter((task) => getLifetimeMs(task) > maxRunMs).length;
  if (shortRuns > serverRuns) return (serverRuns === 0 ? certain : likely)('once', endsByItself);
  if (isNeverRestarted && (service.replicas ?? 1) <= 1 && completed.length > serverRuns)
    return likely('once', endsByItself);
  if (completed.length > 0) return likely('server', 'it ran for a long time before it ended');
  if (serverRuns > 0) return certain('server', 'it ran until it was stopped');
  return isNeverRestarted && service.replicas === 0
    ? likely('once', 'it has 0 replicas and is never restarted, like a service that a scheduler starts')
    : likely('server', 'it is not restarted after exit code 0, but no task has ended that way');
};

const inferKind = (service: KindFields, tasks: readonly Task[]): Classification => {
  const restarts = restartsAfterSuccess(service);
  if (!restarts && readLabel(service, schedulerLabel) === 'true')
    return certain('once', 'a scheduler starts it');
  if (service.ports.length > 0) return certain('server', 'it publishes ports');
  return restarts ? classifyRestarting(service, tasks) : classifyNonRestarting(service, tasks);
};

/** `tasks` is the service's whole history, including ended tasks and those of earlier specs. */
export const getServiceKind = ({
  service,
  tasks,
}: {
  service: KindFields;
  tasks: readonly Task[];
}): Classification => {
  if (service.mode.endsWith('_JOB')) return certain('once', 'it is a job');
  const label = readLabel(service, kindLabel);
  const declared = serviceKinds.find((kind) => kind === label);
  if (declared) return certain(declared, `it has the label ${kindLabel}=${declared}`);
  const inferred = inferKind(service, tasks);
  return label === undefined
    ? inferred
    : likely(
        inferred.kind,
        `${inferred.reason}; its label ${kindLabel} is ignored, because it is not server, periodic or once`,
      );
};

/** Classifies a stored or planned ServiceSpec, with the tasks of the live service if there is one. */
export const getSpecKind = (spec: Json, tasks: readonly Task[] = []): Classification =>
  getServiceKind({ service: parseSettableFields(spec), tasks });
