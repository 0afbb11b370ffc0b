// Derives the state of each listed manager from its agent's report, to determine which can take part in an
// election and which can be recovered.
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { type Cluster, isFormerManager, type ObservedNode } from '../cluster.ts';
import { computeQuorum } from './quorum.ts';

/**
 * - UP: the engine runs as a manager.
 * - ENGINE_DOWN: the agent reports that the engine does not respond.
 * - LOCKED: the engine is waiting for the unlock key.
 * - AGENT_AWAY: no agent is connected, so the state is unknown.
 * - GONE: the host is in no swarm, or is a different node.
 * - NOT_MANAGER: the engine is not a manager, although it is listed as one.
 */
type ManagerState = 'UP' | 'ENGINE_DOWN' | 'LOCKED' | 'AGENT_AWAY' | 'GONE' | 'NOT_MANAGER';

/** `name` is the host's name, or the node's hostname if it has no agent. */
export type ObservedManager = { node: ObservedNode; host: Host | null; name: string; state: ManagerState };

const getManagerState = (node: ObservedNode, host: Host | null): ManagerState => {
  if (host?.status !== 'CONNECTED' || !host.report) return 'AGENT_AWAY';
  const { swarm } = host.report;
  if (!swarm) return 'ENGINE_DOWN';
  if (swarm.localState === 'LOCKED') return 'LOCKED';
  if (swarm.nodeId !== node.id) return 'GONE';
  return swarm.controlAvailable ? 'UP' : 'NOT_MANAGER';
};

const toObservedManagers = (nodes: readonly ObservedNode[], hosts: Hosts): ObservedManager[] =>
  nodes
    .map((node) => {
      const host = hosts.findByMember(node.id);
      return { node, host, name: host?.name ?? node.hostname, state: getManagerState(node, host) };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));

/** Lists the members of the raft group as of the last read. */
export const listManagers = (cluster: Cluster, hosts: Hosts): ObservedManager[] =>
  toObservedManagers(
    [...cluster.nodes.values()].filter(({ managerStatus }) => managerStatus !== null),
    hosts,
  );

/**
 * Returns the offline managers if the rest are too few to elect a leader, otherwise none. A manager without a
 * host may be up and does not count as offline.
 */
export const findOfflineMajority = (all: readonly ObservedManager[]): readonly ObservedManager[] => {
  const offline = all.filter(
    ({ host, state }) => state === 'ENGINE_DOWN' || (host !== null && state === 'AGENT_AWAY'),
  );
  return computeQuorum(all.length, all.length - offline.length).tolerates < 0 ? offline : [];
};

/** Lists the nodes that are listed as managers but are in no raft group, left over from before a recovery. */
export const listFormerManagers = (cluster: Cluster, hosts: Hosts): ObservedManager[] =>
  toObservedManagers(
    [...cluster.nodes.values()].filter((node) => isFormerManager(cluster, node)),
    hosts,
  );

/** Whether the manager can return without data loss: its engine at most needs to be started or unlocked. */
export const isRecoverable = ({ state }: ObservedManager): boolean =>
  state === 'UP' || state === 'ENGINE_DOWN' || state === 'LOCKED';

/** Whether no manager is known to run, or to wait only for its unlock key. */
export const areAllLost = (managers: readonly ObservedManager[]): boolean =>
  managers.length > 0 && managers.every(({ state }) => state !== 'UP' && state !== 'LOCKED');

/** Whether its engine runs but cannot start its node, as with a damaged raft log or an expired certificate. */
export const hasSwarmError = ({ host, state }: ObservedManager): boolean =>
  state === 'GONE' && host?.report?.swarm?.localState === 'ERROR';
