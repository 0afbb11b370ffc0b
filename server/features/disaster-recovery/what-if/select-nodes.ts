// Finds the nodes that have a label.

import { formatNames } from '../../../../shared/format-names.ts';
import { Failure } from '../../../platform/failure.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';

/**
 * As in a constraint, the key may start with `node.labels.` or `engine.labels.`, and the value's case is
 * ignored. An empty value matches any.
 * @throws Failure NOT_FOUND, because a result for no nodes would look like a safe one.
 */
export const findNodesByLabel = (
  cluster: Cluster,
  label: { key: string; value: string },
): NodeObservation[] => {
  const [, owner = 'node', key = ''] = /^(?:(node|engine)\.labels\.)?(.*)$/is.exec(label.key.trim()) ?? [];
  const getValue = ({ labels, engineLabels }: NodeObservation): string | undefined => {
    const all = owner.toLowerCase() === 'engine' ? engineLabels : labels;
    return Object.hasOwn(all, key) ? all[key] : undefined;
  };
  const labelled = [...cluster.nodes.values()].filter((node) => getValue(node) !== undefined);
  const expected = label.value.trim().toLowerCase();
  const found = labelled.filter((node) => expected === '' || getValue(node)?.toLowerCase() === expected);
  if (found.length > 0) return found;
  const values = [...new Set(labelled.map((node) => getValue(node) ?? ''))].sort();
  throw new Failure(
    'NOT_FOUND',
    `no node of ${cluster.name} has the label ${label.key}${label.value && `=${label.value}`}`,
    values.length > 0
      ? `${key} has the values ${formatNames(values)}`
      : 'see the labels: skep node inspect NODE',
  );
};
