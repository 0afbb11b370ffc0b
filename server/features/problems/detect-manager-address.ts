// Detects a swarm's only manager that has a new address. The other nodes then look down, and the manager cannot
// be replaced. Docker cannot change the address: even --force-new-cluster keeps advertising the old one.
import { sh } from '../../../shared/shell-quote.ts';
import { findAddressInSameSubnet, listCandidateAddresses } from '../../hosts/addresses.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { nextStep, stepView } from '../../platform/next-step.ts';
import type { Cluster, ObservedNode } from '../../swarm/clusters/cluster.ts';
import { findAddressChange } from '../../swarm/clusters/health/advice.ts';
import { type Finding, getProblemId } from './problem.ts';

/** Workers retry with a growing pause, so they stay down for a while after the address is back. */
const reconnectMs = 60_000;

/** Whether the node's engine runs as a member, although the manager does not hear from it. */
const isCutOff = ({ id, status }: ObservedNode, hosts: Hosts): boolean => {
  const host = status.state === 'READY' ? null : hosts.findByMember(id);
  // A host that is off has its own problem. Without an agent, nothing tells the two apart.
  if (!host) return status.state !== 'READY';
  return host.status === 'CONNECTED' && ['ACTIVE', 'PENDING'].includes(host.report?.swarm?.localState ?? '');
};

/** Returns the finding, and the ids of the nodes, hosts and clusters whose problems it explains. */
const detectMovedManager = (
  cluster: Cluster,
  hosts: Hosts,
): { finding: Finding; explained: string[] } | null => {
  const nodes = [...cluster.nodes.values()];
  const [node, ...otherManagers] = nodes.filter(({ managerStatus }) => managerStatus !== null);
  const host = node && otherManagers.length === 0 ? hosts.findByMember(node.id) : null;
  const change = node && findAddressChange({ node, host });
  if (!node || !change || !host?.report) return null;
  const workers = nodes.filter(({ id }) => id !== node.id);
  const cutOff = workers.filter((worker) => isCutOff(worker, hosts));
  const hasFailedToStart = host.report.swarm?.localState === 'ERROR';
  const neighbor = findAddressInSameSubnet(host.report, change.old);
  // A manager behind NAT never has its advertised address, so one node that is down proves nothing.
  const isProven =
    neighbor === null
      ? cutOff.some(({ id }) => hosts.findByMember(id)) &&
        workers.every(({ status }) => status.state !== 'READY')
      : cutOff.length > 0 || hasFailedToStart;
  if (!isProven) return null;
  const own = listCandidateAddresses(host.report).find(({ address }) => address === neighbor);
  const addAddress = own && sh`ip address add ${`${change.old}/${own.prefixLength}`} dev ${own.interface}`;
  return {
    explained: [...cutOff.map(({ id }) => id), ...(hasFailedToStart ? [host.id, cluster.id] : [])],
    finding: {
      kind: 'MANAGER_ADDRESS_CHANGED',
      severity: 'ERROR',
      clusterId: cluster.id,
      subject: { kind: 'NODE', id: node.id, name: node.hostname },
      what: `the only manager, ${node.hostname}, has a new address`,
      since: null,
      cause: `the other nodes expect it at ${change.old}, but its address is now ${change.now}. Docker cannot change the address of a manager`,
      next: addAddress
        ? nextStep(
            `Give ${host.name} the address ${change.old} back, and make that permanent. If no other machine uses it, run there`,
            hasFailedToStart ? `${addAddress} && systemctl restart docker` : addAddress,
          )
        : nextStep(`Give ${host.name} the address ${change.old} back, or forward that address to it`),
      alternative: nextStep(
        'If the address is gone for good, export the stacks for a new swarm',
        sh`skep cluster advice ${cluster.name}`,
        stepView('CLUSTER_RECOVERY'),
      ),
      graceMs: 0,
    },
  };
};

const explainedKinds: ReadonlySet<string> = new Set([
  'NODE_DOWN',
  'NODE_DISCONNECTED',
  'SWARM_ERROR',
  'CLUSTER_UNREACHABLE',
]);

/** @returns a function that adds these problems to all other findings, and marks those that they explain. */
export const createManagerAddressDetector = (hosts: Hosts) => {
  /** By the id of each subject whose problem is explained. */
  const covers = new Map<string, { problemId: string; observedAtMs: number }>();
  return (clusters: readonly Cluster[], findings: readonly Finding[], now: Date): Finding[] => {
    const nowMs = now.getTime();
    const moved = clusters.flatMap((cluster) => detectMovedManager(cluster, hosts) ?? []);
    for (const { finding, explained } of moved)
      for (const id of explained) covers.set(id, { problemId: getProblemId(finding), observedAtMs: nowMs });
    for (const [id, { observedAtMs }] of covers) if (nowMs - observedAtMs > reconnectMs) covers.delete(id);
    const markCovered = (finding: Finding): Finding => {
      const cover = explainedKinds.has(finding.kind) ? covers.get(finding.subject.id) : undefined;
      if (!cover) return finding;
      // A covered problem stays hidden for one more grace period.
      const graceMs = cover.observedAtMs === nowMs ? finding.graceMs : reconnectMs;
      return { ...finding, coveredBy: cover.problemId, graceMs };
    };
    return [...moved.map(({ finding }) => finding), ...findings.map(markCovered)];
  };
};
