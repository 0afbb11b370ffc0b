// Diagnoses a node from what the managers list and what its agent reports. Health events, problems, outages and advice
// all use this result. The functions are pure.
import { isEngineUnreachable } from '../../../hosts/engine-error.ts';
import { type Host, isEarlierNode } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { findLostNodeAddress } from '../../../hosts/renames.ts';
import {
  type Cluster,
  getClusterState,
  isFormerManager,
  isUnfinishedJoin,
  type ObservedNode,
} from '../cluster.ts';
import { findSuccessor } from '../successor.ts';
import { findAddressChange, findHostFault, type HostFault, reportsNoLeader } from './host-faults.ts';
import { listManagers } from './manager-states.ts';
import { getMainFault } from './node-faults.ts';
import { type Diagnosis, type HealthCause, healthy } from './node-health.ts';
import { computeQuorum } from './quorum.ts';

export type HostLookup = Pick<Hosts, 'find' | 'findByMember'>;

type Evidence = {
  cluster: Cluster;
  node: ObservedNode;
  hosts: HostLookup;
  host: Host | null;
  fault: HostFault | null;
};

/** A restarted engine retries the managers with pauses of up to 8 seconds, and may have to wait for an election. */
const reconnectMs = 30_000;

export const isListedUnreachable = ({ managerStatus }: ObservedNode): boolean =>
  managerStatus?.reachability === 'UNREACHABLE';

/** A new leader lists its dead predecessor as unreachable at once, but as Down only half a minute later. */
export const isListedMissing = (node: ObservedNode): boolean =>
  node.status.state === 'DOWN' || (node.status.state !== 'READY' && isListedUnreachable(node));

/** Whether the engine has restarted since the managers lost the node, and only shortly before their last read. */
const isReconnecting = ({
  cluster: { observedAt },
  node: { downSince, health },
  host,
}: Evidence): boolean => {
  const restartedAt = host?.engineRun?.restartedAt;
  if (!restartedAt || !observedAt || new Date(downSince ?? 0) > restartedAt) return false;
  // A node that has recovered and failed again has another cause.
  if (health.cause !== 'RESTARTED' && new Date(health.since ?? 0) > restartedAt) return false;
  return observedAt.getTime() - restartedAt.getTime() < reconnectMs;
};

/** Explains why the managers miss a node whose engine runs. */
const findIsolationCause = (evidence: Evidence, otherwise: HealthCause): HealthCause => {
  const { host } = evidence;
  if (findAddressChange(evidence) || (host && findLostNodeAddress(host))) return 'ADDRESS_CHANGED';
  return isReconnecting(evidence) ? 'RESTARTED' : otherwise;
};

/** Whether the node's host has been another node since. */
const hasRejoined = ({ cluster, node, hosts, host }: Evidence): boolean => {
  const formerHost = hosts.find(node.hostId ?? '');
  return (
    findSuccessor(hosts, cluster, node.id) !== undefined ||
    (!host && formerHost !== null && isEarlierNode(formerHost, node.id))
  );
};

const isLeftFromRecovery = ({ cluster, node }: Evidence): boolean =>
  cluster.formerManagers.includes(node.id) && isFormerManager(cluster, node);

const findDownCause = (evidence: Evidence): HealthCause => {
  const { fault } = evidence;
  if (hasRejoined(evidence)) return 'REJOINED';
  if (fault === 'AGENT_SILENT') return 'HOST_UNREACHABLE';
  if (fault === null)
    return isLeftFromRecovery(evidence) ? 'FORMER_MANAGER' : findIsolationCause(evidence, 'NO_HEARTBEAT');
  return fault === 'NO_AGENT' ? 'MISSING' : fault;
};

/**
 * Whether a manager is down and not merely without its agent. That is certain if the quorum is lost, and this manager
 * would restore it. While an election may be running, there must be a sign that more than its agent has stopped.
 */
const isSilentManagerDown = ({ cluster, node, hosts, host }: Evidence): boolean => {
  if (!node.managerStatus || cluster.readError?.code !== 'NO_LEADER') return false;
  const managers = listManagers(cluster, hosts);
  if (host?.hasTimedOut || isListedUnreachable(node))
    return (
      cluster.readError.quorumLost ||
      managers.some(({ state, host: other }) => state === 'UP' && other && reportsNoLeader(other))
    );
  const up = managers.filter(({ state }) => state === 'UP').length;
  return cluster.readError.quorumLost && computeQuorum(managers.length, up + 1).tolerates >= 0;
};

/** The list of the managers is outdated, so only the agent can prove anything. */
const diagnoseUnreadable = (evidence: Evidence): Diagnosis => {
  const { cluster, node, host, fault } = evidence;
  if (fault !== null && isListedMissing(node)) return { state: 'DOWN', cause: findDownCause(evidence) };
  // An engine that is merely slow may be waiting for an election.
  if (fault === 'ENGINE_DOWN')
    return { state: host && isEngineUnreachable(host) ? 'DOWN' : 'UNKNOWN', cause: fault };
  const isQuorumLost = getClusterState(cluster) === 'QUORUM_LOST';
  if (fault === 'AGENT_SILENT')
    return isSilentManagerDown(evidence)
      ? { state: 'DOWN', cause: 'HOST_UNREACHABLE' }
      : { state: 'UNKNOWN', cause: fault };
  if (isQuorumLost && node.managerStatus && fault === null) return { state: 'IMPAIRED', cause: 'NO_QUORUM' };
  const hasNoLeader = isQuorumLost || ['NO_LEADER', 'SWARM_LOCKED'].includes(cluster.readError?.code ?? '');
  return { state: 'UNKNOWN', cause: hasNoLeader ? 'NO_QUORUM' : 'CLUSTER_UNREACHABLE' };
};

/** The managers hear from the node, so a fault of its agent or of the engine's socket does not stop its tasks. */
const diagnoseReady = (evidence: Evidence): Diagnosis => {
  const { node, host, fault } = evidence;
  if (fault === 'AGENT_SILENT' || fault === 'ENGINE_DOWN') return { state: 'IMPAIRED', cause: fault };
  if (isLeftFromRecovery(evidence)) return { state: 'IMPAIRED', cause: 'FORMER_MANAGER' };
  if (!isListedUnreachable(node)) {
    const cause = getMainFault(node.faults)?.cause;
    return cause ? { state: 'IMPAIRED', cause } : healthy;
  }
  if (fault === null && !host?.report?.swarm?.controlAvailable)
    return { state: 'IMPAIRED', cause: isReconnecting(evidence) ? 'RESTARTED' : 'NOT_MANAGER' };
  return { state: 'IMPAIRED', cause: findIsolationCause(evidence, 'MANAGER_UNREACHABLE') };
};

/** Returns the diagnosis of this moment. `Node.health` follows it once it has lasted (health-delays.ts). */
export const diagnoseNode = (cluster: Cluster, node: ObservedNode, hosts: HostLookup): Diagnosis => {
  const host = hosts.findByMember(node.id);
  const fault = findHostFault(node.id, host);
  const evidence = { cluster, node, hosts, host, fault };
  const { state } = node.status;
  if (!host && state !== 'READY' && isUnfinishedJoin(node))
    return { state: 'DOWN', cause: 'JOIN_UNFINISHED' };
  // The engine itself says that it runs no node, which the managers notice only later.
  if (fault !== null && fault !== 'NO_AGENT' && fault !== 'AGENT_SILENT' && fault !== 'ENGINE_DOWN')
    return { state: 'DOWN', cause: findDownCause(evidence) };
  if (cluster.readError) return diagnoseUnreadable(evidence);
  if (isListedMissing(node)) return { state: 'DOWN', cause: findDownCause(evidence) };
  if (state === 'READY') return diagnoseReady(evidence);
  if (fault === 'ENGINE_DOWN' && host && isEngineUnreachable(host)) return { state: 'DOWN', cause: fault };
  return { state: 'UNKNOWN', cause: fault === null || fault === 'NO_AGENT' ? 'AWAITING_HEARTBEAT' : fault };
};
