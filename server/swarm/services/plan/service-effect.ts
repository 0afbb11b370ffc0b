// Predicts the effect of every action that creates, changes or removes services.

import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import type { Warning } from '../../../operations/operation.ts';
import { compareServiceImpacts, type ServiceImpact } from '../../../operations/service-impact.ts';
import type { RequestedState, TaskEffect } from '../../../operations/task-effect.ts';
import { createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import { analyzeRollouts, assessRollout, planRollout, type Rollout } from '../../nodes/impact/rollouts.ts';
import { isGlobal, toImpactService } from '../../nodes/impact/state.ts';
import type { Task } from '../../tasks/tasks.ts';
import { revertsBlockedUpdate } from '../data/pins/blocked-update.ts';
import { warnAboutPinConflict } from '../data/pins/conflict-warning.ts';
import { warnAboutHoldLimits } from '../data/pins/hold-warnings.ts';
import { type LocalDataDeps, warnAboutServiceData } from '../data/warnings/local-data-warnings.ts';
import { getCachedImpactState, toImpactTasks } from '../impact-state.ts';
import type { ReadServices, ServiceRead } from '../read.ts';
import { countReplicas } from './count-replicas.ts';
import { type TaskWait, warnAboutShortDeadline } from './short-deadline.ts';
import { getSubnetWarnings } from './subnet-warnings.ts';

export type SpecChange = {
  /** Null for a new service. */
  current: { id: string; spec: ServiceSpec; tasks: readonly Task[] } | null;
  /** Null for a removal. */
  spec: ServiceSpec | null;
  /** Otherwise only the tasks that no longer fit their node are replaced. */
  replacesAll: boolean;
};

const maxConcurrentReads = 8;

/** Docker replaces every task if this part of the spec changes, and otherwise only those that no longer fit. */
const getTaskSettings = ({ TaskTemplate, EndpointSpec }: Json): unknown => {
  const { Placement: _, ...template } = Object(TaskTemplate);
  return [template, Object(EndpointSpec).Ports ?? []];
};

const getScheduling = (spec: ServiceSpec): unknown => [
  countReplicas(spec),
  spec.TaskTemplate?.Placement?.Constraints ?? [],
];

const toRollouts = (cluster: Cluster, { current, spec, replacesAll }: SpecChange): Rollout[] => {
  if (current && spec && !replacesAll && isDeepStrictEqual(getScheduling(current.spec), getScheduling(spec)))
    return [];
  const before = current && toImpactService(current.id, current.spec);
  // A new service has no id yet, and Docker accepts its name wherever it accepts an id.
  const service = spec ? toImpactService(current?.id ?? String(spec.Name), spec) : before;
  if (!service) return [];
  // The data warnings cover what the mounts hold. Placement depends only on whether their sources exist.
  const after = { ...service, mounts: service.mounts.map((mount) => ({ ...mount, holdsData: false })) };
  const replicas = spec === null ? 0 : isGlobal(after) ? null : countReplicas(spec);
  const tasks = toImpactTasks(current?.tasks ?? []);
  const rollout = planRollout(cluster.nodes, { before, after, replicas, replacesAll, tasks });
  return rollout.count + rollout.tasksStopping > 0 ? [rollout] : [];
};

const toRequestedService = ({
  current,
  spec,
  replacesAll,
}: SpecChange): NonNullable<RequestedState['services']> =>
  current
    ? [
        {
          id: current.id,
          spec,
          startsTasks: spec !== null && (replacesAll || countReplicas(current.spec) === 0),
        },
      ]
    : [];

const assessRollouts = async (
  { state, workload }: LocalDataDeps,
  cluster: Cluster,
  rollouts: readonly Rollout[],
): Promise<ServiceImpact[]> => {
  const growing = rollouts.filter(({ count }) => count > 0).map(({ after }) => after);
  if (growing.length === 0) return rollouts.map((rollout) => assessRollout(rollout));
  const cached = await getCachedImpactState(state, cluster);
  return analyzeRollouts({ ...cached, resources: await workload.readResources(cached, growing) }, rollouts);
};

const withDataFate = (service: ServiceImpact, dataWarnings: readonly Warning[]): ServiceImpact =>
  dataWarnings.some(({ code, target }) => code === 'LOCAL_DATA' && target === service.serviceId)
    ? {
        ...service,
        fate: 'LEAVES_DATA',
        isCertain: false,
        summary: 'May start on a node without its current data',
      }
    : service;

/**
 * @param dataWarnings what local-data-warnings.ts has found for the same changes.
 * @param wait is set if the caller chooses how long the operation waits for the new tasks.
 */
export const predictSpecChanges = async (
  deps: LocalDataDeps,
  cluster: Cluster,
  changes: readonly SpecChange[],
  dataWarnings: readonly Warning[],
  wait?: TaskWait,
): Promise<TaskEffect> => {
  const rollouts = await mapInSlices(changes, (change) => toRollouts(cluster, change));
  const started = changes.flatMap(({ current, spec }, index) =>
    spec && rollouts[index]?.some(({ count }) => count > 0) ? [{ serviceId: current?.id ?? null, spec }] : [],
  );
  const services = (await assessRollouts(deps, cluster, rollouts.flat()))
    .map((service) => withDataFate(service, dataWarnings))
    .sort(compareServiceImpacts);
  const conflicts = await mapInSlices(changes, (change) => [
    ...warnAboutPinConflict(cluster, change, dataWarnings),
    ...warnAboutHoldLimits(change.current, change.spec),
  ]);
  return {
    analysis: services.length === 0 ? null : { services, unchecked: [] },
    warnings: [...conflicts.flat(), ...dataWarnings, ...(wait ? warnAboutShortDeadline(started, wait) : [])],
    isVerified: true,
    requested: {
      services: changes.flatMap(toRequestedService),
      newServices: changes.flatMap(({ current, spec }) => (!current && spec ? [spec] : [])),
    },
  };
};

/**
 * `read` is null for a new service, and `spec` is null for a removal. `restarts` is whether the tasks are replaced
 * for a reason that `spec` does not show.
 */
export type ServiceWrite = { read: ServiceRead | null; spec: Json | null; restarts?: boolean };

export const predictServiceEffect = async (
  deps: LocalDataDeps,
  cluster: Cluster,
  writes: readonly ServiceWrite[],
  wait?: TaskWait,
): Promise<TaskEffect> => {
  const changes = writes.map(({ read, spec, restarts = false }) => ({
    read,
    current: read && { id: read.service.id, spec: read.stored.spec, tasks: read.tasks },
    spec,
    replacesAll:
      restarts ||
      !read ||
      !spec ||
      !(
        isDeepStrictEqual(getTaskSettings(read.stored.spec), getTaskSettings(spec)) ||
        revertsBlockedUpdate(read, spec)
      ),
  }));
  const dataWarnings = await warnAboutServiceData(deps, cluster, changes);
  const effect = await predictSpecChanges(deps, cluster, changes, dataWarnings, wait);
  return { ...effect, warnings: [...getSubnetWarnings(deps.state, cluster, changes), ...effect.warnings] };
};

/** Reads the services, and predicts that all of their tasks restart or are removed. */
export const predictForServices = async (
  deps: LocalDataDeps & { services: ReadServices },
  cluster: Cluster,
  ids: readonly string[],
  change: 'RESTART' | 'REMOVE',
): Promise<TaskEffect> => {
  const limit = createConcurrencyLimit(maxConcurrentReads);
  const reads = await Promise.all(ids.map((id) => limit(() => deps.services.one(cluster.id, id))));
  const writes = reads.flatMap((read) =>
    read ? [{ read, spec: change === 'REMOVE' ? null : read.stored.spec, restarts: true }] : [],
  );
  return predictServiceEffect(deps, cluster, writes);
};
