// Recognizes machines that were copied together with their swarm state, and says how to reset such a copy.
import { getHostNodeId, type Host } from './host.ts';

type NodeIndex = { listByNode(nodeId: string): readonly Host[] };

/**
 * Returns the connected hosts that report this node if there are several, otherwise none. The report of a host
 * that is not connected may be outdated, as after a machine was moved.
 */
export const listCopies = (hosts: NodeIndex, nodeId: string): Host[] => {
  const connected = hosts.listByNode(nodeId).filter(({ status }) => status === 'CONNECTED');
  return connected.length > 1 ? connected : [];
};

export const isServingManager = ({ report }: Host): boolean =>
  report?.swarm?.controlAvailable === true && !report.swarm.error;

/** The managers send raft messages to one address, so the copy of a manager never has a leader. */
export const isLeaderlessCopy = (hosts: NodeIndex, host: Host): boolean =>
  !isServingManager(host) && listCopies(hosts, host.report?.swarm?.nodeId ?? '').some(isServingManager);

/** Returns what to do on a copy of this host, to continue a sentence. */
export const formatCopyReset = (original: Host): string => {
  // Since Docker 23 the id is in engine-id, and is taken from the older key.json where that is missing (moby daemon/id.go).
  const resetEngine = 'stop Docker, and delete /var/lib/docker/engine-id and /etc/docker/key.json';
  const nodeId = getHostNodeId(original);
  // A machine from the same image may have joined as a node of its own, and then needs its swarm state.
  return nodeId === null
    ? resetEngine
    : `note the NodeID in docker info, ${resetEngine}. If it was ${nodeId}, also delete /var/lib/docker/swarm, or that node’s tasks run twice`;
};

/** Returns the advice for a host in quarantine, whose agent may have been copied with its machine. */
export const formatAgentCopyReset = (host: Host): string => {
  const machine = host.quarantine?.machine;
  return `If its machine was cloned: on the clone${machine ? `, probably ${machine}` : ''}, stop the agent and empty its state folder, ${formatCopyReset(host)}`;
};

const maxHostnameLength = 64;

/** Names a machine that has no host of its own, such as `web-3 at 10.0.0.9`. */
export const describeMachine = (hostname: string | undefined, address: string | null | undefined): string =>
  `${hostname?.slice(0, maxHostnameLength) || 'a machine'}${address ? ` at ${address}` : ''}`;
