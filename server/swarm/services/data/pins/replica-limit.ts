// Decides when a pin on one host allows only one replica there. Swarm then keeps a second replica and the new task of a
// start-first update pending, instead of starting them on the same data. All functions are pure.

import { hasOneReplicaPin } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { listTemporaryChanges } from '../../../../../shared/temporary-changes.ts';
import { classifyMounts, isPerSlot, type StorageMount } from '../../../nodes/impact/local-data.ts';

/** Returns the mounts to which only one task may write at a time. */
export const listExclusiveMounts = ({ TaskTemplate, Labels }: ServiceSpec): StorageMount[] =>
  classifyMounts(
    TaskTemplate?.ContainerSpec?.Mounts ?? [],
    Labels,
    TaskTemplate?.ContainerSpec?.Image,
  ).filter(({ isExclusive }) => isExclusive);

export const listStartFirstPolicies = (spec: ServiceSpec | null): ('update' | 'rollback')[] => [
  ...(spec?.UpdateConfig?.Order === 'start-first' ? (['update'] as const) : []),
  ...(spec?.RollbackConfig?.Order === 'start-first' ? (['rollback'] as const) : []),
];

/** Replicas with a volume each may share a node. */
const needsOneWriter = (spec: ServiceSpec): boolean =>
  listExclusiveMounts(spec).some((mount) => !isPerSlot(mount));

/** Docker's default mode is one replica. */
const runsOneTask = (spec: ServiceSpec): boolean => {
  const { Replicated, ...otherModes } = spec.Mode ?? {};
  return (
    Object.values(otherModes).every((mode) => mode == null) &&
    (Replicated?.Replicas ?? 1) <= 1 &&
    listStartFirstPolicies(spec).length === 0
  );
};

/** Whether a new pin on one host gets the limit. */
export const fitsReplicaLimit = (spec: ServiceSpec): boolean => needsOneWriter(spec) && runsOneTask(spec);

/**
 * Whether a pin on one host has the limit after a write through Skep.
 * @param replacesTasks only such a write adds the limit. A task whose placement differs from that of its service
 *   restarts with new registry credentials (moved-tasks.ts).
 */
export const keepsReplicaLimit = (
  current: ServiceSpec,
  next: ServiceSpec,
  replacesTasks: boolean,
): boolean => {
  if (!hasOneReplicaPin(current))
    return replacesTasks && fitsReplicaLimit(next) && listTemporaryChanges(current.Labels).length === 0;
  // If docker has asked for the second task, nobody was warned, and an unrelated change must not start it.
  return needsOneWriter(next) && (runsOneTask(next) || !runsOneTask(current));
};
