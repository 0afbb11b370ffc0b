// Finds the tasks that a label change moves: those of services whose constraints the node no longer matches.

import type { Warning } from '../../operations/operation.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { isEligibleNode } from './placement.ts';
import type { Workload, WorkloadReader } from './workload.ts';

type LabelChange = { set: readonly { key: string; value: string }[]; remove: readonly string[] };

/** The services as last observed (services/state.ts). */
export type CachedServices = {
  services(clusterId: string): readonly { constraints: readonly string[] }[];
  readAt(clusterId: string): { services: Date | null };
  hasFailed(clusterId: string): boolean;
};

const maxNamedServices = 10;

const applyLabelChange = (node: NodeObservation, { set, remove }: LabelChange): NodeObservation => {
  const labels = new Map(Object.entries(node.labels));
  for (const key of remove) labels.delete(key);
  for (const { key, value } of set) labels.set(key, value);
  return { ...node, labels: Object.fromEntries(labels) };
};

/**
 * Returns the services whose running tasks no longer fit on the node after the change, with their task
 * counts.
 */
export const findDisplacedServices = (
  { services, tasks }: Workload,
  node: NodeObservation,
  change: LabelChange,
): { name: string; tasks: number }[] => {
  const after = applyLabelChange(node, change);
  return services.flatMap((service) => {
    if (!isEligibleNode(service, node) || isEligibleNode(service, after)) return [];
    const count = tasks.filter(
      ({ serviceId, nodeId }) => serviceId === service.id && nodeId === node.id,
    ).length;
    return count > 0 ? [{ name: service.name, tasks: count }] : [];
  });
};

/** Whether no cached service has a constraint on any of the labels, so that no task moves. */
export const isUnusedByConstraints = (
  cache: CachedServices,
  clusterId: string,
  { set, remove }: LabelChange,
): boolean => {
  if (cache.readAt(clusterId).services === null || cache.hasFailed(clusterId)) return false;
  const labels = [...set.map(({ key }) => key), ...remove].map((key) => `node.labels.${key}`.toLowerCase());
  return !cache
    .services(clusterId)
    .some(({ constraints }) =>
      constraints.some((constraint) => labels.some((label) => constraint.toLowerCase().includes(label))),
    );
};
export const emptyWorkload: Workload = { services: [], tasks: [] };

/**
 * Returns the workload, or the failure to read it. It runs in parallel with the read of the nodes, so that it
 * adds no delay.
 */
export const tryReadWorkload = (workload: WorkloadReader, clusterId: string): Promise<Workload | Failure> =>
  workload.ofCluster(clusterId).catch(catchFailure);

/**
 * Returns TASKS_MOVE for each node whose tasks move. If the workload cannot be read, it returns the warning
 * WORKLOAD_UNKNOWN, because a label can still be set.
 */
export const warnAboutTaskMoves = (
  workload: Workload | Failure,
  nodes: readonly NodeObservation[],
  change: LabelChange,
): Warning[] => {
  const changed = nodes.filter(
    ({ labels }) =>
      change.set.some(({ key, value }) => labels[key] !== value) ||
      change.remove.some((key) => Object.hasOwn(labels, key)),
  );
  if (changed.length === 0) return [];
  if (workload instanceof Failure)
    return [
      {
        code: 'WORKLOAD_UNKNOWN',
        message: `Skep could not find out which tasks move: ${workload.message}`,
        target: null,
      },
    ];
  return changed.flatMap((node) => {
    const moved = findDisplacedServices(workload, node, change);
    if (moved.length === 0) return [];
    const named = moved
      .slice(0, maxNamedServices)
      .map(({ name, tasks }) => `${name} (${tasks} ${tasks === 1 ? 'task' : 'tasks'})`);
    const more =
      moved.length > maxNamedServices ? ` and ${moved.length - maxNamedServices} more services` : '';
    const message = `${node.hostname} no longer matches the constraints of ${named.join(', ')}${more}; their tasks move, or wait if no node matches`;
    return [{ code: 'TASKS_MOVE', message, target: node.id }];
  });
};
