// A task keeps the placement with which it was created, as before a pin or during a graceful drain. If that differs
// from its service's, SwarmKit ignores new ports but replaces the task for new registry credentials. For any
// other task it does the opposite (swarmkit manager/orchestrator/task.go, IsTaskDirty).
import { isDeepStrictEqual } from 'node:util';
import type { CommandBodyOf } from '../../../protocol/commands.ts';
import type { ServiceSpec, TaskSpec } from '../../../shared/service-spec.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { applySpecChange } from '../../../shared/spec-policy/apply-change.ts';
import { applyEnvChanges, applySpecDifference } from '../../../shared/spec-policy/apply-difference.ts';
import { withPlacement } from '../../../shared/spec-policy/placement.ts';
import { stripTemporaryChanges } from '../../../shared/temporary-changes.ts';
import { getImageRegistry } from '../../../stack-file/registry.ts';
import { Failure } from '../../platform/failure.ts';
import { getServiceImage, usesSavedCredentials } from '../registries/credentials.ts';
import type { SavedCredentials } from '../registries/saved.ts';
import { hasNotEnded, type Task } from '../tasks/tasks.ts';
import { toServiceWithData } from './data/warnings/local-data-warnings.ts';
import type { ServiceRead } from './read.ts';
import { splitEnv } from './split-env.ts';
import type { Service } from './swarm-service.ts';

/** SwarmKit distinguishes a missing Placement from an empty one. */
const normalizePlacement = ({ Placement }: TaskSpec): unknown =>
  Placement && [
    Placement.Constraints ?? [],
    Placement.Preferences ?? [],
    Placement.MaxReplicas ?? 0,
    (Placement.Platforms ?? []).map(({ Architecture, OS }) => `${OS ?? ''}/${Architecture ?? ''}`),
  ];

const normalizeEndpoint = ({ EndpointSpec }: ServiceSpec): unknown => [
  EndpointSpec?.Mode || 'vip',
  (EndpointSpec?.Ports ?? [])
    .map((port) =>
      [
        port.PublishedPort ?? 0,
        port.TargetPort,
        port.Protocol || 'tcp',
        port.PublishMode || 'ingress',
      ].join(),
    )
    .sort(),
];

/** The tasks of jobs have the desired state COMPLETE, and SwarmKit does not compare them. */
const isLive = (task: Task): boolean => ['READY', 'RUNNING'].includes(task.desiredState) && hasNotEnded(task);

const hasOtherPlacement = (task: Task, spec: ServiceSpec): boolean =>
  !isDeepStrictEqual(
    normalizePlacement(task.spec),
    normalizePlacement(Object(withPlacement(spec).TaskTemplate)),
  );

/** Lists the tasks that new credentials would replace: now, or when a temporary constraint is removed. */
export const listMovedTasks = (tasks: readonly Task[], spec: ServiceSpec): Task[] => {
  const specs = [spec, stripTemporaryChanges(spec)];
  return tasks.filter((task) => isLive(task) && specs.some((other) => hasOtherPlacement(task, other)));
};

/** Whether new credentials would replace a task that may have data on its node. */
export const hasMovedTaskWithData = (id: string, tasks: readonly Task[], spec: ServiceSpec): boolean =>
  listMovedTasks(tasks, spec).length > 0 && toServiceWithData(id, spec, spec) !== null;

type ObservedService = { service: Service; tasks: readonly Task[] };
type ServiceWithImage = ObservedService & { stored: { spec: ServiceSpec } };

/** Every write resets the status of the update, and the end of an update also changes `updatedAt`. */
const getWrittenAtMs = ({ updateStatus, updatedAt }: Service): number =>
  (updateStatus?.startedAt ?? updatedAt).getTime();

/** The cached state has no spec of the service, so this compares only what a pin or a drain changes. */
const hasOtherConstraints = ({ spec }: Task, { constraints }: Service): boolean =>
  !isDeepStrictEqual((spec as TaskSpec).Placement?.Constraints ?? [], constraints);

/** Lists the tasks on nodes that were created before `atMs`, and that the service's last write has not replaced. */
const listOlderTasks = ({ service, tasks }: ObservedService, atMs = Number.POSITIVE_INFINITY): Task[] =>
  tasks.filter(
    (task) =>
      isLive(task) &&
      task.nodeId !== null &&
      Date.parse(task.createdAt) < Math.min(atMs, getWrittenAtMs(service)),
  );

/** Lists the tasks that any change of placement may replace, because Skep has saved newer credentials than theirs. */
export const listTasksWithOlderSavedCredentials = (
  read: ServiceWithImage,
  saved: readonly SavedCredentials[],
): Task[] => {
  const pulled = getServiceImage(read.stored.spec);
  const credentials = saved.find(({ registry }) => registry === getImageRegistry(pulled.image));
  return credentials && usesSavedCredentials(pulled)
    ? listOlderTasks(read, credentials.savedAt.getTime())
    : [];
};

/**
 * Amazon, Azure, Google, GitHub and GitLab give each pipeline a new token. Other logins mostly last, and to suspect them
 * would cost ordinary services their pins.
 */
const tokenRegistries = /\.dkr\.ecr\.|\.azurecr\.io$|\bgcr\.io$|\.pkg\.dev$|^ghcr\.io$|\bgitlab\b/;

/**
 * Lists the tasks that any change of placement may replace, because the service may have newer credentials than they do,
 * whichever tool has sent them. The engine never returns credentials, so this compares times.
 */
export const listTasksWithOlderCredentials = (
  read: ServiceWithImage,
  saved: readonly SavedCredentials[],
): Task[] => {
  const { service, stored } = read;
  const usesTokens = tokenRegistries.test(getImageRegistry(getServiceImage(stored.spec).image));
  const older =
    service.canRollBack && usesTokens
      ? listOlderTasks(read)
      : listTasksWithOlderSavedCredentials(read, saved);
  // Swarm would already have replaced a moved task whose credentials differ.
  return older.filter((task) => !hasOtherConstraints(task, service));
};

const formatPorts = ({ ports }: Pick<Service, 'ports'>): string[] =>
  ports.map(({ published, target, protocol, mode }) => [published, target, protocol, mode].join()).sort();

/** Lists the moved tasks that still have the ports from before the last write, which has started no update. */
export const listTasksWithOldPorts = (read: ObservedService): Task[] => {
  const { service } = read;
  if (!service.previous || service.updateStatus?.state) return [];
  if (isDeepStrictEqual(formatPorts(service), formatPorts(service.previous))) return [];
  return listOlderTasks(read).filter((task) => hasOtherConstraints(task, service));
};

/** Whether a task would keep other ports than those of `next`, unless the update is forced. */
export const needsForcedUpdate = ({ stored, tasks, upToDate }: ServiceRead, next: ServiceSpec): boolean =>
  tasks.some((task) => {
    // The API does not return the endpoint of a task. An unfinished update leaves tasks with the previous one.
    const origin = upToDate.has(task.id) ? stored.spec : (stored.previous ?? stored.spec);
    const isReplacedAnyway =
      task.image !== next.TaskTemplate?.ContainerSpec?.Image ||
      (task.spec.ForceUpdate ?? 0) !== (next.TaskTemplate?.ForceUpdate ?? 0);
    return (
      isLive(task) &&
      !isReplacedAnyway &&
      hasOtherPlacement(task, next) &&
      !isDeepStrictEqual(normalizeEndpoint(origin), normalizeEndpoint(next))
    );
  });

/**
 * Detects a change of ports that was made outside Skep without force. A task without any host port proves nothing,
 * because some networks cannot publish them.
 * @throws Failure NOT_CONVERGED
 */
export const assertHostPortsPublished = ({ service, stored, tasks }: ServiceRead): void => {
  const spec: ServiceSpec = stored.spec;
  const moved = listMovedTasks(tasks, spec).filter(({ ports }) => ports.length > 0);
  const declared = new Set(spec.EndpointSpec?.Ports?.map(({ PublishedPort }) => PublishedPort ?? null));
  const closed = spec.EndpointSpec?.Ports?.find(
    ({ PublishMode, PublishedPort, TargetPort }) =>
      PublishMode === 'host' &&
      PublishedPort &&
      // Several entries can share a target, so any declared host port for it counts.
      moved.some(
        ({ ports }) =>
          !ports.some(({ target, published }) => target === TargetPort && declared.has(published)),
      ),
  );
  if (closed)
    throw new Failure(
      'NOT_CONVERGED',
      `a task of ${service.name} does not publish the port ${closed.PublishedPort}, because Docker does not replace a moved task when only its ports change`,
      sh`replace it: skep service update --force ${service.name}`,
    );
};

export type ServiceWrite = CommandBodyOf<'UpdateService'> | CommandBodyOf<'ReplaceService'>;

/** Computes the spec that the agent will write, except for the environment and the ids of references. */
export const predictSpec = (current: ServiceSpec, body: ServiceWrite): ServiceSpec => {
  if (body.kind === 'ReplaceService')
    return applySpecChange(body.spec, {
      TaskTemplate: { ForceUpdate: current.TaskTemplate?.ForceUpdate ?? 0 },
    });
  return body.before
    ? applySpecDifference(current, body.before, body.change)
    : applySpecChange(current, body.change);
};

export const predictSpecWithEnv = (current: ServiceSpec, body: ServiceWrite): ServiceSpec => {
  const spec = predictSpec(current, body);
  const next = body.env
    ? applySpecChange(spec, { TaskTemplate: { ContainerSpec: { Env: body.env } } })
    : spec;
  return body.kind === 'UpdateService' ? applyEnvChanges(next, body) : next;
};

/** ReplaceService cannot force an update. Every agent that has it can also apply the difference of two specs. */
export const toUpdateCommand = (
  { stored }: ServiceRead,
  body: ServiceWrite,
): CommandBodyOf<'UpdateService'> => {
  if (body.kind === 'UpdateService') return body;
  const { spec: _, previousAuthImage: __, env, ...fields } = body;
  const [before, change] = [splitEnv(stored.spec).spec, predictSpec(stored.spec, body)];
  return { ...fields, kind: 'UpdateService', before, change, env: env ?? [], forceUpdate: false };
};

/** Returns the write, forced if tasks would otherwise keep their ports. */
export const forceIfPortsWouldStay = (read: ServiceRead, body: ServiceWrite): ServiceWrite =>
  needsForcedUpdate(read, predictSpec(read.stored.spec, body))
    ? { ...toUpdateCommand(read, body), forceUpdate: true }
    : body;
