// Decides whether a node that a line has joined must stay drained. The host reads the message of a hold, so it names
// no service.
import { followsPin } from '../../../../shared/service-pins.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Run } from '../../../operations/action.ts';
import { waitFor } from '../../../operations/wait.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { JoinHold } from '../../../swarm/membership/join/install-command-join.ts';
import {
  createEmptyStartFinder,
  type EmptyStartDeps,
} from '../../../swarm/services/data/warnings/empty-starts.ts';

export type JoinHoldDeps = Pick<ClusterDeps, 'clusters' | 'hosts'> & EmptyStartDeps;

/** The server reads the services a moment after it has started. */
const servicesTimeoutMs = 30_000;

/** Constraints ignore the case of a hostname. Of two nodes that a line joins at once, the earlier one keeps it. */
const findNamesake = (
  { hosts }: JoinHoldDeps,
  cluster: Cluster,
  node: NodeObservation,
): ObservedNode | undefined => {
  const hostname = node.hostname.toLowerCase();
  return [...cluster.nodes.values()].find((other) => {
    if (other.id === node.id || other.hostname.toLowerCase() !== hostname) return false;
    const host = hosts.find(other.hostId ?? '');
    const isLater = Date.parse(other.joinedAt) > Date.parse(node.joinedAt);
    return !host?.isEphemeral && !(host?.autoJoin && isLater);
  });
};

const findHold = (
  deps: JoinHoldDeps,
  cluster: Cluster,
  host: Host,
  node: NodeObservation,
): JoinHold | null => {
  const namesake = findNamesake(deps, cluster, node);
  if (namesake)
    return {
      cause: { code: 'NAME_TAKEN', message: `another node has the hostname ${node.hostname}` },
      heldFor: [namesake.id],
    };
  const starts = createEmptyStartFinder(
    deps,
    cluster,
  )?.({ hostId: host.id, node, predecessors: host.replaces });
  if (!starts)
    return {
      cause: {
        code: 'WORKLOAD_UNKNOWN',
        message: 'Skep cannot read whether a service with data waits for a node',
      },
      heldFor: [],
    };
  if (starts.length === 0) return null;
  return {
    cause: { code: 'LOCAL_DATA', message: 'a waiting service would start there without its data' },
    heldFor: starts.map(({ serviceId }) => serviceId),
  };
};

export const findJoinHold = async (
  deps: JoinHoldDeps,
  run: Run,
  clusterId: string,
  host: Host,
  node: NodeObservation,
): Promise<JoinHold | null> => {
  await waitFor(run, async () => deps.state.readAt(clusterId).tasks, { timeoutMs: servicesTimeoutMs });
  return findHold(deps, requireCluster(deps.clusters, clusterId), host, node);
};

/**
 * Whether the line may activate the node now. A service that was only stopped or removed may come back and start
 * there, so each must be pinned or run again. A person decides about a shared hostname.
 */
export const isHoldOver = (deps: JoinHoldDeps, cluster: Cluster, host: Host, node: ObservedNode): boolean => {
  const { cause, heldFor = [] } = host.autoJoin ?? {};
  const isSettled = (serviceId: string): boolean => {
    const service = deps.state.service(cluster.id, serviceId);
    const isRunning = deps.state
      .tasks(cluster.id, serviceId)
      .some(
        ({ state, nodeId }) =>
          state === 'RUNNING' && cluster.nodes.get(nodeId ?? '')?.status.state === 'READY',
      );
    return service != null && (followsPin(service) || isRunning);
  };
  return (
    cause?.code !== 'NAME_TAKEN' && heldFor.every(isSettled) && findHold(deps, cluster, host, node) === null
  );
};
