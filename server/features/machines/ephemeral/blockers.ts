// The reasons for which Skep does not remove an ephemeral host, neither when it vanishes nor when it asks to leave.

import { formatNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { getLineNodeId } from '../../../hosts/auto-join.ts';
import { getHostNodeId, type Host } from '../../../hosts/host.ts';
import type { JoinLines } from '../../../hosts/join-lines.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { FailureCode } from '../../../platform/failure.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { DrainGuards } from '../../../swarm/nodes/drain-guards.ts';
import { formatRecord } from '../../../swarm/services/data/inventory/record.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import { mayHaveUnscannedData } from './unscanned-tasks.ts';

export type BlockerDeps = {
  joinLines: JoinLines;
  clusters: Clusters;
  state: SwarmState;
  pins: PinStore;
  dataTracker: DataTracker;
  guards: Pick<DrainGuards, 'hostsServer'>;
};

/** `reason` continues "Skep keeps it, because". */
export type Blocker = { code: FailureCode; reason: string };

export const unknownVolumes: Blocker = {
  code: 'LOCAL_DATA',
  reason: 'its volumes are unknown, so it may have data',
};

/** A task that started this long after Skep last heard of its host may have volumes, whatever its spec says. */
const unscannedAfterMs = 120_000;

/** A maintenance that has yet to reach a node would fail if the node were removed. */
const listNodesInMaintenance = (operations: readonly Operation[]): Set<string | null> =>
  new Set(
    operations
      .filter(({ traits }) => traits?.outOfService?.isSequential)
      .flatMap(({ targets }) => targets.filter(({ state }) => state === 'PENDING' || state === 'RUNNING'))
      .map(({ id }) => id),
  );

/** A host whose node is gone still has the raft log, if that node was not demoted first. */
const isManager = ({ memberships: [newest], report }: Host, node: NodeObservation | null): boolean => {
  if (node) return node.role === 'MANAGER' || Boolean(node.managerStatus);
  return newest?.settings ? newest.settings.role === 'MANAGER' : report?.swarm?.controlAvailable === true;
};

/**
 * Returns a function for one pass over hosts, because it caches what is the same for all of them. Its `node` is the
 * one that the host's line made, if the cluster lists it.
 */
export const createBlockerFinder = (deps: BlockerDeps, operations: readonly Operation[]) => {
  const { joinLines, clusters, state, pins, dataTracker, guards } = deps;
  const inMaintenance = listNodesInMaintenance(operations);
  const tasksByCluster = new Map<string, ReadonlyMap<string | null, Task[]>>();

  const listTasks = (clusterId: string, nodeId: string): Task[] => {
    const byNode = tasksByCluster.get(clusterId) ?? groupBy(state.tasks(clusterId), (task) => task.nodeId);
    tasksByCluster.set(clusterId, byNode);
    return byNode.get(nodeId) ?? [];
  };

  const isInventoryKnown = (
    { volumesReadAt, lastSeenAt, status, report }: Host,
    clusterId: string,
    nodeId: string,
  ): boolean => {
    if (volumesReadAt === null) return false;
    if (status === 'CONNECTED') return !dataTracker.isScanFailing(nodeId);
    const knownUntilMs = Math.max(volumesReadAt.getTime(), lastSeenAt?.getTime() ?? 0) + unscannedAfterMs;
    const node = { id: nodeId, hostname: report?.hostname ?? '', scannedAt: volumesReadAt };
    return !listTasks(clusterId, nodeId).some((task) => {
      if (task.state === 'RUNNING' && Date.parse(task.stateAt) > knownUntilMs) return true;
      const service = state.service(clusterId, task.serviceId ?? '');
      return service !== null && mayHaveUnscannedData(dataTracker, service, task, node);
    });
  };

  /** The node that a host had before its removal is in no cluster any more. */
  const hasForeignNode = (host: Host): boolean => {
    const id = getHostNodeId(host);
    if (id === null || id === getLineNodeId(host) || id === host.autoJoin?.removedNodeId) return false;
    return clusters.findByNode(id) !== null || !host.memberships.some(({ nodeId }) => nodeId === id);
  };

  const findDataBlocker = (host: Host, clusterId: string, node: NodeObservation | null): Blocker | null => {
    const pinned = pins.list(clusterId).filter(({ hostIds }) => hostIds.includes(host.id));
    if (pinned.length > 0) {
      const names = formatNames(pinned.map(({ serviceName }) => serviceName));
      return { code: 'LOCAL_DATA', reason: `${names} ${pinned.length === 1 ? 'is' : 'are'} pinned to it` };
    }
    // The records of its data follow the host to a later node, also while the node of its line is still listed.
    const nodeIds = new Set([node?.id ?? '', ...host.memberships.map(({ nodeId }) => nodeId)]);
    const data = [...nodeIds].flatMap(dataTracker.listStoredData);
    if (data.length > 0)
      return { code: 'LOCAL_DATA', reason: `it has data: ${formatNames(data.map(formatRecord))}` };
    // A node joins drained, so no task has run on one whose join is unfinished.
    const isUnused = host.autoJoin?.state === 'WAITING' && (!node || node.availability === 'DRAIN');
    const nodeId = isUnused ? null : getLineNodeId(host);
    return nodeId !== null && !isInventoryKnown(host, clusterId, nodeId) ? unknownVolumes : null;
  };

  return (host: Host, node: NodeObservation | null): Blocker | null => {
    const cluster = clusters.find(joinLines.findByHost(host)?.clusterId ?? '');
    if (!cluster || cluster.dissolvedAt)
      return { code: 'NOT_FOUND', reason: 'the cluster of its install command is gone' };
    if (hasForeignNode(host))
      return {
        code: 'FORBIDDEN',
        reason: 'it has joined a swarm without its install command, so only a user can take it out',
      };
    if (isManager(host, node)) return { code: 'NODE_IS_MANAGER', reason: 'it is a manager' };
    if (node && inMaintenance.has(node.id)) return { code: 'BUSY', reason: 'it is part of a maintenance' };
    if (node && guards.hostsServer(node.id)) return { code: 'LOCAL_DATA', reason: 'the server runs on it' };
    return findDataBlocker(host, cluster.id, node);
  };
};
