// Applies a label change to an observed node, and recognizes changes that cannot move a task.

import type { NodeObservation } from '../clusters/observe/observation.ts';

export type LabelChange = { set: readonly { key: string; value: string }[]; remove: readonly string[] };

/** The services as last observed (services/state.ts). */
export type CachedServices = {
  services(clusterId: string): readonly { constraints: readonly string[] }[];
  readAt(clusterId: string): { services: Date | null };
  hasFailed(clusterId: string): boolean;
};

export const withLabels = (node: NodeObservation, { set, remove }: LabelChange): NodeObservation => {
  const labels = new Map(Object.entries(node.labels));
  for (const key of remove) labels.delete(key);
  for (const { key, value } of set) labels.set(key, value);
  return { ...node, labels: Object.fromEntries(labels) };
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
