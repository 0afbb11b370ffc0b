// Derives the node labels of pins from their records, and writes them.

import { isPinValue, pinLabelValue, toPinLabel } from '../../../../../shared/service-pins.ts';
import { getHostNodeId } from '../../../../hosts/host.ts';
import type { Hosts } from '../../../../hosts/registry.ts';
import type { Run } from '../../../../operations/action.ts';
import type { Target } from '../../../../operations/operation.ts';
import { toNodeTargets } from '../../../../operations/writes.ts';
import { catchFailure } from '../../../../platform/failure.ts';
import type { Cluster, ObservedNode } from '../../../clusters/cluster.ts';
import type { ClusterDeps } from '../../../clusters/deps.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import type { NodeUpdater } from '../../../nodes/change.ts';
import type { PinStore } from './store.ts';

export type PinLabelDeps = { pins: PinStore; hosts: Pick<Hosts, 'find'>; change: NodeUpdater };

/** Returns the ids of the nodes that these hosts are now. */
export const listNodeIdsOfHosts = (hosts: Pick<Hosts, 'find'>, hostIds: readonly string[]): string[] =>
  hostIds.flatMap((id) => {
    const host = hosts.find(id);
    return (host && getHostNodeId(host)) ?? [];
  });

export const listHostNames = ({ hosts }: Pick<PinLabelDeps, 'hosts'>, hostIds: readonly string[]): string[] =>
  hostIds.map((id) => hosts.find(id)?.name ?? id).sort();

export const hasPinLabel = ({ labels }: Pick<NodeObservation, 'labels'>, serviceName: string): boolean =>
  isPinValue(labels[toPinLabel(serviceName)]);

/** Returns the nodes whose label a pin on these hosts adds or removes. */
export const listNodesToRelabel = (
  hosts: Pick<Hosts, 'find'>,
  { nodes }: Cluster,
  serviceName: string,
  hostIds: readonly string[],
): ObservedNode[] => {
  const nodeIds = listNodeIdsOfHosts(hosts, hostIds);
  return [...nodes.values()].filter((node) => hasPinLabel(node, serviceName) !== nodeIds.includes(node.id));
};

/** Returns the labels that the node of a host has by the records. */
export const listPinLabelsOfHost = (
  pins: PinStore,
  clusterId: string,
  hostId: string,
): { key: string; value: string }[] =>
  pins
    .list(clusterId)
    .filter(({ hostIds }) => hostIds.includes(hostId))
    .map(({ serviceName }) => ({ key: toPinLabel(serviceName), value: pinLabelValue }));

/** Returns the nodes that `writePinLabels` may write for a pin on these hosts: theirs, and those with its label. */
export const listPinNodes = (
  { clusters, hosts }: Pick<ClusterDeps, 'clusters' | 'hosts'>,
  clusterId: string,
  serviceName: string,
  hostIds: readonly string[] = [],
): Pick<Target, 'kind' | 'id'>[] => {
  const labelled = [...(clusters.find(clusterId)?.nodes.values() ?? [])].filter((node) =>
    hasPinLabel(node, serviceName),
  );
  return toNodeTargets([...listNodeIdsOfHosts(hosts, hostIds), ...labelled.map(({ id }) => id)]);
};

/**
 * Makes the labels of all nodes agree with the stored pin of a service, or removes them if it has none. Removals come
 * first, so that the service is never allowed on its old and its new node at once. It can be repeated.
 * @throws Failure from `NodeUpdater`
 */
export const writePinLabels = async (
  { pins, hosts, change }: PinLabelDeps,
  run: Run,
  clusterId: string,
  serviceName: string,
): Promise<void> => {
  const key = toPinLabel(serviceName);
  const pinnedIds = listNodeIdsOfHosts(hosts, pins.find(clusterId, serviceName)?.hostIds ?? []);
  const { nodes } = await change.readForChange(clusterId);
  // The version tells this write from an earlier one of the same operation, which would not be sent again.
  const toStepKey = ({ version }: NodeObservation): string => `${key}@${version}`;
  for (const node of nodes.filter(
    ({ id, labels }) => !pinnedIds.includes(id) && Object.hasOwn(labels, key),
  )) {
    const removal = { removeLabels: [key], stepKey: toStepKey(node) };
    await change
      .apply(run, clusterId, node.id, removal, ({ labels }) => !Object.hasOwn(labels, key))
      .catch((error: unknown) => {
        if (catchFailure(error).code !== 'NODE_NOT_FOUND') throw error;
      });
  }
  for (const node of nodes.filter((node) => pinnedIds.includes(node.id) && !hasPinLabel(node, serviceName))) {
    const addition = { setLabels: [{ key, value: pinLabelValue }], stepKey: toStepKey(node) };
    await change.apply(run, clusterId, node.id, addition, (after) => hasPinLabel(after, serviceName));
  }
};
