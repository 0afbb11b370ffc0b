// Decides how long a diagnosis must last before `Node.health` takes it, so that an election or a short restart sends
// no event.
import { isEngineUnreachable } from '../../../hosts/engine-error.ts';
import type { Host } from '../../../hosts/host.ts';
import {
  type Cluster,
  getClusterQuorum,
  getClusterState,
  maxElectionMs,
  type ObservedNode,
} from '../cluster.ts';
import { parseSwarmSettings } from '../settings.ts';
import type { Diagnosis } from './node-health.ts';
import type { Quorum } from './quorum.ts';

/** An agent reports its engine as unreachable for one poll whenever its event stream breaks. */
export const engineGraceMs = 3_000;
/** A new leader lists the other managers as unreachable until they have responded to it. */
export const reachabilityGraceMs = 5_000;
/** An agent reconnects within 12 seconds. If its machine is gone, the managers usually say so before this has passed. */
export const agentGraceMs = 20_000;

/** The managers mark a node Down after three missed heartbeats, or six under a new leader. */
export const getDetectionMs = ({ swarm }: Cluster): number =>
  6_000 * (parseSwarmSettings(swarm?.spec ?? {}).heartbeatPeriodSeconds || 5) + 5_000;

/** Returns how long the cluster's silence about a node can have a harmless reason. */
const getSilenceDelayMs = (cluster: Cluster, hasConnectedManager: boolean): number => {
  if (!cluster.readError) return getDetectionMs(cluster);
  if (getClusterState(cluster) === 'QUORUM_LOST') return 0;
  return hasConnectedManager ? maxElectionMs + reachabilityGraceMs : agentGraceMs;
};

const getUnreachableDelayMs = ({ managers, reachable, needed, tolerates }: Quorum): number => {
  // The leader itself may be the one that is cut off. The others then elect a new leader, who knows better.
  if (managers - reachable >= needed) return maxElectionMs + reachabilityGraceMs;
  // A leader without a majority soon steps down, and nothing more is known until the time for an election is over.
  return tolerates < 0 ? agentGraceMs / 2 : agentGraceMs;
};

/** Whether the time of the earlier cause counts for the later one. An election starts before the leader steps down. */
export const isSameFault = (earlier: Diagnosis['cause'], later: Diagnosis['cause']): boolean =>
  earlier === later || (earlier === 'MANAGER_UNREACHABLE' && later === 'NO_QUORUM');

/** @param hasConnectedManager whether an agent reports a running manager, which may be holding an election. */
export const getHealthDelayMs = (
  { state, cause }: Diagnosis,
  { cluster, node, host }: { cluster: Cluster; node: ObservedNode; host: Host | null },
  hasConnectedManager: boolean,
): number => {
  if (state === 'UNKNOWN' && cause === node.health.cause)
    return getSilenceDelayMs(cluster, hasConnectedManager);
  switch (cause) {
    // A watcher confirms these before it stores them.
    case 'DATA_PATH_BLOCKED':
    case 'GOSSIP_BROKEN':
    case 'OVERLAY_NOT_STARTED':
    case 'PATH_MTU_LOW':
    case 'SOURCE_ADDRESS_MISMATCH':
    case 'TASKS_REJECTED':
    case 'PULL_STALLED':
    case 'DISK_FULL':
    case null:
      return 0;
    case 'ADDRESS_CHANGED':
      return state === 'IMPAIRED' && node.faults?.address ? 0 : engineGraceMs;
    case 'AWAITING_HEARTBEAT':
    case 'NO_QUORUM':
    case 'CLUSTER_UNREACHABLE':
      return getSilenceDelayMs(cluster, hasConnectedManager);
    case 'MANAGER_UNREACHABLE':
      return getUnreachableDelayMs(getClusterQuorum(cluster));
    case 'AGENT_SILENT':
    case 'NOT_MANAGER':
      return agentGraceMs;
    case 'ENGINE_DOWN':
      return state === 'DOWN' || (host && isEngineUnreachable(host)) ? engineGraceMs : maxElectionMs;
    case 'HOST_UNREACHABLE':
      // The agent of a node that was already down may merely be restarting.
      return node.health.state === 'DOWN' && node.health.cause !== 'MISSING'
        ? agentGraceMs
        : reachabilityGraceMs;
    case 'NO_HEARTBEAT':
      // The agent of a machine that has lost its power seems connected until it misses a ping. The agent of one that
      // is back connects a moment before its node.
      return agentGraceMs / 2;
    default:
      return engineGraceMs;
  }
};
