// Groups the listed managers by what their agents report, to determine which can take part in an election and which
// can be recovered.
import { stripPort } from '../../../hosts/addresses.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { type Cluster, isFormerManager, type ObservedNode } from '../cluster.ts';
import { isAutolocked } from '../settings.ts';
import { findHostFault, type HostFault, isSwarmError, reportsNoLeader } from './host-faults.ts';
import { computeQuorum } from './quorum.ts';
import { isServerLinkSuspect } from './server-link.ts';

/**
 * - UP: the engine runs as a manager.
 * - ENGINE_DOWN: the agent reports that the engine does not respond.
 * - LOCKED: the engine is waiting for the unlock key.
 * - AGENT_AWAY: no agent is connected, so the state is unknown.
 * - GONE: the host is in no swarm, is a different node, or cannot start its node.
 * - NOT_MANAGER: the engine is not a manager, although it is listed as one.
 */
type ManagerState = 'UP' | 'ENGINE_DOWN' | 'LOCKED' | 'AGENT_AWAY' | 'GONE' | 'NOT_MANAGER';

/** `name` is the host's name, or the node's hostname if it has no agent. */
export type ObservedManager = {
  node: ObservedNode;
  host: Host | null;
  name: string;
  fault: HostFault | null;
  state: ManagerState;
};

type MemberLookup = Pick<Hosts, 'findByMember'>;

const statesByFault: Readonly<Record<HostFault, ManagerState>> = {
  NO_AGENT: 'AGENT_AWAY',
  AGENT_SILENT: 'AGENT_AWAY',
  ENGINE_DOWN: 'ENGINE_DOWN',
  SWARM_LOCKED: 'LOCKED',
  LEFT_SWARM: 'GONE',
  WRONG_CLOCK: 'GONE',
  CERTIFICATE_EXPIRED: 'GONE',
  MANAGER_PORT_BLOCKED: 'GONE',
  SWARM_ERROR: 'GONE',
};

const toObservedManagers = (nodes: readonly ObservedNode[], hosts: MemberLookup): ObservedManager[] =>
  nodes
    .map((node) => {
      const host = hosts.findByMember(node.id);
      const fault = findHostFault(node.id, host);
      const running: ManagerState = host?.report?.swarm?.controlAvailable ? 'UP' : 'NOT_MANAGER';
      return {
        node,
        host,
        name: host?.name ?? node.hostname,
        fault,
        state: fault ? statesByFault[fault] : running,
      };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));

/** Lists the members of the raft group as of the last read. */
export const listManagers = (cluster: Cluster, hosts: MemberLookup): ObservedManager[] =>
  toObservedManagers(
    [...cluster.nodes.values()].filter(({ managerStatus }) => managerStatus !== null),
    hosts,
  );

/** Whether the engine of a manager with a connected agent reports that it has no leader. */
export const isAnyLeaderless = (managers: readonly ObservedManager[]): boolean =>
  managers.some(({ state, host }) => state === 'UP' && host !== null && reportsNoLeader(host));

/**
 * Returns the managers that are offline or gone if the rest are too few to elect a leader, otherwise none. A manager
 * without a host may be up. So may one whose agent is silent, because it may be the server that is cut off.
 * @param isLeaderless an engine has said that it has no leader. Only then do silent agents count as offline.
 */
export const findOfflineMajority = (
  all: readonly ObservedManager[],
  isLeaderless = isAnyLeaderless(all),
): readonly ObservedManager[] => {
  const offline = all.filter(
    ({ fault, state }) =>
      (isLeaderless && fault === 'AGENT_SILENT') || state === 'ENGINE_DOWN' || state === 'GONE',
  );
  return computeQuorum(all.length, all.length - offline.length).tolerates < 0 ? offline : [];
};

/**
 * Lists the nodes that have the role of a manager, but are not in the raft group.
 * @returns `former`: those that are known to be left over from before a recovery, because Skep made it, or because
 * their engines still have a manager's state. `pending`: the others that have a fault, as after a failed promotion.
 */
export const listManagersOutsideRaft = (
  cluster: Cluster,
  hosts: MemberLookup,
): Record<'former' | 'pending', ObservedManager[]> => {
  const outside = toObservedManagers(
    [...cluster.nodes.values()].filter(({ role, managerStatus }) => role === 'MANAGER' && !managerStatus),
    hosts,
  );
  const former = outside.filter(
    ({ node, state }) =>
      isFormerManager(cluster, node) &&
      (cluster.formerManagers.includes(node.id) || state === 'UP' || state === 'LOCKED'),
  );
  const hasFault = ({ node, fault }: ObservedManager): boolean =>
    node.status.state !== 'READY' || isSwarmError(fault);
  return { former, pending: outside.filter((manager) => !former.includes(manager) && hasFault(manager)) };
};

/** Whether the manager can return without data loss: its engine at most needs to be started or unlocked. */
export const isRecoverable = ({ state, fault }: ObservedManager): boolean =>
  state === 'UP' || state === 'ENGINE_DOWN' || state === 'LOCKED' || fault === 'WRONG_CLOCK';

/** Whether enough managers for a quorum are known to be able to return. */
export const canRegainQuorum = (managers: readonly ObservedManager[]): boolean =>
  computeQuorum(managers.length, managers.filter(isRecoverable).length).tolerates >= 0;

/** Whether the engine of a manager without a connected agent runs, because another engine still gossips with it. */
export const isGossiping = (
  { nodes }: Cluster,
  hosts: MemberLookup,
  { node, state }: ObservedManager,
): boolean =>
  state === 'AGENT_AWAY' &&
  [...nodes.keys()].some((id) => {
    const peer = hosts.findByMember(id);
    const addresses = findHostFault(id, peer) === null ? peer?.report?.overlay?.gossipPeers : null;
    return addresses?.includes(stripPort(node.managerStatus?.address ?? '')) ?? false;
  });

/** Whether no manager is known to run, or to wait only for its unlock key. */
export const areAllLost = (managers: readonly ObservedManager[]): boolean =>
  managers.length > 0 && managers.every(({ state }) => state !== 'UP' && state !== 'LOCKED');

/** Whether the managers may be working, although none responds. No restore or rebuild is offered then. */
export const mayBeWorking = (
  cluster: Cluster,
  hosts: Pick<Hosts, 'findByMember' | 'list'>,
  managers: readonly ObservedManager[],
): boolean =>
  isServerLinkSuspect(cluster, hosts) ||
  (areAllLost(managers) && managers.some((manager) => isGossiping(cluster, hosts, manager)));

/**
 * Whether only a restore or a rebuild helps if the missing managers do not come back. With autolock, Docker cannot
 * continue with the ones that are left.
 */
export const isBeyondRecovery = (
  { readError, swarm }: Cluster,
  managers: readonly ObservedManager[],
): boolean => {
  if (!readError) return false;
  const hasNoQuorum = readError.quorumLost || readError.code === 'SWARM_LOCKED';
  return areAllLost(managers) || (hasNoQuorum && isAutolocked(swarm?.spec) && !canRegainQuorum(managers));
};

/** Whether its engine runs but cannot start its node, as with a damaged raft log or an expired certificate. */
export const hasSwarmError = ({ fault }: ObservedManager): boolean =>
  isSwarmError(fault) && fault !== 'WRONG_CLOCK';
