// Detects a swarm's only manager that has a new address. The other nodes then look down, and the manager cannot
// be replaced. Docker cannot change the address: even --force-new-cluster keeps advertising the old one.
import type { Hosts } from '../../../hosts/registry.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { findMovedManager } from '../../../swarm/clusters/health/moved-manager.ts';
import { type DetectedProblem, getProblemId } from './problem.ts';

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
): { finding: DetectedProblem; explained: string[] } | null => {
  const moved = findMovedManager(cluster, hosts);
  if (!moved) return null;
  const { node, host } = moved;
  const workers = [...cluster.nodes.values()].filter(({ id }) => id !== node.id);
  const cutOff = workers.filter((worker) => isCutOff(worker, hosts));
  const hasFailedToStart = host.report?.swarm?.localState === 'ERROR';
  // A manager behind NAT never has its advertised address, so one node that is down proves nothing.
  const isProven = moved.isEvident
    ? cutOff.length > 0 || hasFailedToStart || node.faults?.address?.cause === 'ADDRESS_CHANGED'
    : cutOff.some(({ id }) => hosts.findByMember(id)) &&
      workers.every(({ status }) => status.state !== 'READY');
  if (!isProven) return null;
  return {
    explained: [...cutOff.map(({ id }) => id), ...(hasFailedToStart ? [host.id, cluster.id] : [])],
    finding: {
      kind: 'MANAGER_ADDRESS_CHANGED',
      severity: 'ERROR',
      clusterId: cluster.id,
      subject: { kind: 'NODE', id: node.id, name: node.hostname },
      what: moved.title,
      since: null,
      cause: moved.cause,
      next: moved.restoreStep,
      alternative: moved.rebuildStep,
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
  return (
    clusters: readonly Cluster[],
    findings: readonly DetectedProblem[],
    now: Date,
  ): DetectedProblem[] => {
    const nowMs = now.getTime();
    const moved = clusters.flatMap((cluster) => detectMovedManager(cluster, hosts) ?? []);
    for (const { finding, explained } of moved)
      for (const id of explained) covers.set(id, { problemId: getProblemId(finding), observedAtMs: nowMs });
    for (const [id, { observedAtMs }] of covers) if (nowMs - observedAtMs > reconnectMs) covers.delete(id);
    const markCovered = (finding: DetectedProblem): DetectedProblem => {
      const cover = explainedKinds.has(finding.kind) ? covers.get(finding.subject.id) : undefined;
      if (!cover) return finding;
      // A covered problem stays hidden for one more grace period.
      const graceMs = cover.observedAtMs === nowMs ? finding.graceMs : reconnectMs;
      return { ...finding, coveredBy: cover.problemId, graceMs };
    };
    return [...moved.map(({ finding }) => finding), ...findings.map(markCovered)];
  };
};
