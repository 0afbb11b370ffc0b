// Decides whether the silence of the managers' agents may be a fault of the server's own network. Only an agent that
// stays connected proves that it is not.
import { heartbeatSeconds, maxReconnectDelayMs } from '../../../../protocol/timing.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import type { Cluster, ServerLink } from '../cluster.ts';

type HostLookup = Pick<Hosts, 'findByMember' | 'list'>;

/** Agents that lose the server together time out within one heartbeat, and return within a few attempts. */
const confirmationMs = { UNCONFIRMED: heartbeatSeconds * 1_000 + 2_000, LOST: 3 * maxReconnectDelayMs };

const isConnected = ({ status }: Host): boolean => status === 'CONNECTED';

/** Lists the hosts whose agents should be connected. A node that was already Down says nothing about the server. */
export const listExpectedHosts = ({ nodes }: Cluster, hosts: HostLookup): Host[] =>
  [...nodes.values()].flatMap(({ id, status }) => {
    const host = status.state === 'DOWN' ? null : hosts.findByMember(id);
    return host && (isConnected(host) || host.status === 'DISCONNECTED') ? host : [];
  });

/**
 * Returns null unless a manager's agent is silent and no other manager can be queried. A single host also gives null,
 * because it is likelier to fail than the server's network.
 */
export const findServerLinkState = (cluster: Cluster, hosts: HostLookup): ServerLink['state'] | null => {
  const managers = [...cluster.nodes.values()].flatMap(
    ({ id, managerStatus }) => (managerStatus && hosts.findByMember(id)) ?? [],
  );
  const canRespond = (host: Host): boolean =>
    isConnected(host) && Boolean(host.report?.swarm?.controlAvailable);
  if (managers.every(isConnected) || managers.some(canRespond)) return null;
  if (listExpectedHosts(cluster, hosts).length < 2) return null;
  if (!hosts.list().some(isConnected)) return 'LOST';
  const hasTimedOut = managers.some((host) => !isConnected(host) && host.hasTimedOut);
  return cluster.readError?.serverLink?.state ?? (hasTimedOut ? 'UNCONFIRMED' : 'WORKING');
};

/** Returns what is known about the server's link after one more failed read. */
export const nextServerLink = (cluster: Cluster, hosts: HostLookup, now: Date): ServerLink | null => {
  const state = findServerLinkState(cluster, hosts);
  if (state === null) return null;
  const connected = hosts.list().filter(isConnected);
  if (state === 'WORKING' || connected.length === 0) return { state, connectedSince: null };
  const { since = now, serverLink } = cluster.readError ?? {};
  const connectedSince = serverLink?.connectedSince ?? now;
  const isConfirmed =
    now.getTime() - connectedSince.getTime() >= confirmationMs[state] ||
    connected.some(({ enrolledAt }) => enrolledAt > since);
  return isConfirmed ? { state: 'WORKING', connectedSince: null } : { state, connectedSince };
};

export const isServerLinkSuspect = (cluster: Cluster, hosts: HostLookup): boolean => {
  const state = findServerLinkState(cluster, hosts);
  return state === 'LOST' || state === 'UNCONFIRMED';
};

/** Whether all agents of the cluster have vanished, and none of a manager is back. Other hosts may be connected. */
export const hasLostAllAgents = (cluster: Cluster, hosts: HostLookup): boolean => {
  const state = findServerLinkState(cluster, hosts);
  return state === 'LOST' || (state !== null && !listExpectedHosts(cluster, hosts).some(isConnected));
};

/** Returns `HOST:PORT` of the first server that an agent tries, or null if no agent has reported a TCP address. */
const findServerAddress = (cluster: Cluster, hosts: HostLookup): string | null => {
  for (const { report } of listExpectedHosts(cluster, hosts)) {
    const url = report?.servers?.[0] ?? '';
    if (!URL.canParse(url)) continue;
    const { hostname, port, protocol } = new URL(url);
    if (hostname !== '') return `${hostname}:${port || (/^(?:https|wss):$/.test(protocol) ? 443 : 80)}`;
  }
  return null;
};

export const checkServerNetworkStep = (cluster: Cluster, hosts: HostLookup): NextStep =>
  nextStep(
    `Check the server’s own network and firewall, because the hosts must reach ${findServerAddress(cluster, hosts) ?? 'the server'}. On any host, the agent’s log shows why it cannot connect`,
    'docker logs --tail 20 skep-agent || journalctl -u skep-agent -n 20',
  );
