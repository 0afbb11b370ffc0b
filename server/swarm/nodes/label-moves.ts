// Previews the tasks that a label change moves: those of services whose constraints the node no longer matches.

import type { Warning } from '../../operations/operation.ts';
import { noEffect, type TaskEffect } from '../../operations/task-effect.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { formatNames } from './impact/format-names.ts';
import { computeImpact } from './impact/impact.ts';
import type { ImpactState } from './impact/state.ts';
import { warnAboutLocalData } from './impact/warnings.ts';
import { isEligibleNode } from './placement.ts';
import type { WorkloadReader } from './workload.ts';

type LabelChange = { set: readonly { key: string; value: string }[]; remove: readonly string[] };

/** The services as last observed (services/state.ts). */
export type CachedServices = {
  services(clusterId: string): readonly { constraints: readonly string[] }[];
  readAt(clusterId: string): { services: Date | null };
  hasFailed(clusterId: string): boolean;
};

const applyLabelChange = (node: NodeObservation, { set, remove }: LabelChange): Record<string, string> => {
  const labels = new Map(Object.entries(node.labels));
  for (const key of remove) labels.delete(key);
  for (const { key, value } of set) labels.set(key, value);
  return Object.fromEntries(labels);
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

/** @param services the services of which a task stops on any node. */
const warnAboutNode = (
  { services, tasks }: Pick<ImpactState, 'services' | 'tasks'>,
  after: NodeObservation,
): Warning[] => {
  const tasksOnNode = tasks.filter(({ nodeId }) => nodeId === after.id);
  const named = services.flatMap((service) => {
    const count = tasksOnNode.filter(({ serviceId }) => serviceId === service.id).length;
    if (count === 0 || isEligibleNode(service, after)) return [];
    return [`${service.name} (${count} ${count === 1 ? 'task' : 'tasks'})`];
  });
  if (named.length === 0) return [];
  const message = `${after.hostname} no longer matches the constraints of ${formatNames(named)}; their tasks move, or wait if no node matches`;
  return [{ code: 'TASKS_MOVE', message, target: after.id }];
};

/**
 * Warns with TASKS_MOVE for each node whose tasks move. If the workload cannot be read, it warns with
 * WORKLOAD_UNKNOWN, because a label can still be set.
 * @param nodes all nodes of the cluster.
 */
export const previewLabelChange = async (
  workload: WorkloadReader,
  clusterId: string,
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
  change: LabelChange,
): Promise<TaskEffect> => {
  const changed = targets
    .filter(
      ({ labels }) =>
        change.set.some(({ key, value }) => labels[key] !== value) ||
        change.remove.some((key) => Object.hasOwn(labels, key)),
    )
    .map((node) => ({ ...node, labels: applyLabelChange(node, change) }));
  if (changed.length === 0) return noEffect;
  const labels = new Map(changed.map((node) => [node.id, node.labels]));
  const state = await workload.readImpactState(clusterId, nodes, [...labels.keys()]).catch(catchFailure);
  if (state instanceof Failure) {
    const message = `Skep could not find out which tasks move: ${state.message}`;
    return { analysis: null, warnings: [{ code: 'WORKLOAD_UNKNOWN', message, target: null }] };
  }
  const analysis = await computeImpact(state, { kind: 'RELABEL', labels });
  if (analysis.services.length === 0) return noEffect;
  const affectedIds = new Set(analysis.services.map(({ serviceId }) => serviceId));
  const services = state.services.filter(({ id }) => affectedIds.has(id));
  return {
    analysis,
    warnings: [
      ...changed.flatMap((node) => warnAboutNode({ services, tasks: state.tasks }, node)),
      ...warnAboutLocalData(analysis, 'Move the data first'),
    ],
  };
};
