// Detects that another client has replaced what a change wrote. The tasks then prove nothing about the change.
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { toUserSpec } from '../../../../shared/user-spec.ts';
import { toFamiliarImage } from '../../../../stack-file/container-spec.ts';
import { Failure } from '../../../platform/failure.ts';
import { hasCompleted } from '../../tasks/tasks.ts';
import { getServiceKind, getSpecKind, hasSchedulerLabel } from '../kinds/service-kind.ts';
import { withEngineDefaults } from '../plan/engine-defaults.ts';
import type { ServiceRead } from '../read.ts';
import { parseSettableFields } from '../swarm-service.ts';
import { getUpdateState } from './rollout-status.ts';
import type { VerdictOptions } from './verdict.ts';

export type ReplacementOptions = {
  /** The first read after the write, if an earlier wait has made it. */
  firstRead?: ServiceRead;
  /** The spec before the write. A change such as scaling leaves its release as it is, and others may replace that. */
  previousSpec?: ServiceSpec | undefined;
  /** The replica count that was written. The default is that of the first read. */
  replicas?: number | undefined;
};

/** `docker service update` sorts several lists, even if it only forces a restart. */
const isSameField = (field: string, a: unknown, b: unknown): boolean =>
  Array.isArray(a) && Array.isArray(b) && field !== 'Command' && field !== 'Args'
    ? isDeepStrictEqual(new Set(a), new Set(b))
    : isDeepStrictEqual(a, b);

/** Lists the differing fields that determine what runs. Replica counts, restarts and service labels do not. */
export const listReplacedFields = (
  expected: ServiceSpec,
  current: ServiceSpec,
  networkName: (target: string) => string = (target) => target,
): string[] => {
  if (isDeepStrictEqual(expected, current)) return [];
  const service = parseSettableFields(expected);
  // A scheduler may resolve the image again whenever it starts a service.
  const ignoresDigest =
    hasSchedulerLabel(service) || (service.replicas === 0 && getSpecKind(expected).kind === 'once');
  const flatten = (spec: ServiceSpec): Json => {
    const { TaskTemplate, EndpointSpec }: ServiceSpec = withEngineDefaults(toUserSpec(spec), networkName);
    const { ContainerSpec, Placement, ...task } = TaskTemplate ?? {};
    const { Platforms: _, ...placement } = Placement ?? {};
    const [name = '', digest] = (ContainerSpec?.Image ?? '').split('@');
    const Image = { name: toFamiliarImage(name), digest: ignoresDigest ? null : digest };
    return { ...task, ...placement, ...ContainerSpec, Image, EndpointSpec };
  };
  const [a, b] = [flatten(expected), flatten(current)];
  return Object.keys({ ...a, ...b }).filter((field) => !isSameField(field, a[field], b[field]));
};

export const createReplacedFailure = (name: string, fields: readonly string[]): Failure =>
  new Failure(
    'CHANGED_BY_OTHERS',
    `${name} was given another spec (${fields.join(', ')}) before this change had ended`,
    sh`see what runs now: skep service inspect --pretty ${name}`,
  );

/** Returns a function that checks the successive reads of one service. */
export const createReplacementDetector = (
  first: ServiceRead,
  { previousSpec, unchanged, rollingBack }: ReplacementOptions & VerdictOptions,
): ((read: ServiceRead) => Failure | null) => {
  const { service, stored } = first;
  const isRelease = !previousSpec || listReplacedFields(previousSpec, stored.spec).length > 0;
  let isRunPending =
    Boolean(service.replicas) && getServiceKind(first).kind === 'once' && !hasSchedulerLabel(service);
  return (read) => {
    // The verdict reports a rollback by Docker, with its cause.
    if (!unchanged && !rollingBack && getUpdateState(read.service)?.startsWith('rollback')) return null;
    const fields = isRelease ? listReplacedFields(stored.spec, read.stored.spec) : [];
    if (fields.length > 0) return createReplacedFailure(service.name, fields);
    // A task that is stopped for scaling can exit with code 0 too.
    isRunPending &&= !read.tasks.some(
      (task) => read.upToDate.has(task.id) && hasCompleted(task) && task.desiredState !== 'REMOVE',
    );
    return isRunPending && read.service.replicas === 0
      ? new Failure(
          'NOT_CONVERGED',
          `${service.name} was scaled to 0 before its run had ended`,
          sh`run it again: skep service scale ${service.name}=${service.replicas ?? 'REPLICAS'}`,
        )
      : null;
  };
};

/**
 * Fails a release that others scaled to 0 before it had converged. The service would converge at once, because it has
 * no tasks left that could fail. The replacement detector covers one-time services.
 */
export const findStoppedFailure = (
  first: ServiceRead,
  { service }: ServiceRead,
  { previousSpec, replicas, lateCrashes }: ReplacementOptions & VerdictOptions,
): Failure | null => {
  const desired = replicas ?? first.service.replicas;
  const hasConvergedBefore = lateCrashes?.length === 0;
  if (service.replicas !== 0 || !desired || hasConvergedBefore) return null;
  const isRelease = !previousSpec || listReplacedFields(previousSpec, first.stored.spec).length > 0;
  if (!isRelease || getServiceKind(first).kind === 'once') return null;
  return new Failure(
    'CHANGED_BY_OTHERS',
    `${service.name} was scaled to 0 before its tasks had stayed up, so it is unknown whether they work`,
    sh`start it again: skep service scale ${service.name}=${desired}`,
  );
};
