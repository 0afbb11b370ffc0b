// Detects the copy of a worker when only one of the machines, or neither, has an agent. The managers allow one session
// per node, so the machines keep taking it from each other, and the node's address alternates between theirs.
import { listCopies } from '../../../hosts/copies.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { nextStep } from '../../../platform/next-step.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import type { DetectedProblem } from './problem.ts';

/** A machine with two routes to the managers can change its address at each election, but not this often. */
const minSwitches = 5;
/** A machine opens a new session after a backoff of up to 8 seconds, but Skep does not see each of them. */
const maxPauseMs = 60_000;

/** `switches` counts the changes between the two addresses, and `at` is the time of the last one. */
type AddressHistory = { current: string; previous: string | null; switches: number; at: Date };

const recordAddress = (before: AddressHistory | undefined, address: string, now: Date): AddressHistory => {
  if (!before) return { current: address, previous: null, switches: 0, at: now };
  const isRecent = now.getTime() - before.at.getTime() < maxPauseMs;
  if (address === before.current) return isRecent ? before : { ...before, switches: 0 };
  const switches = isRecent && address === before.previous ? before.switches + 1 : 1;
  return { current: address, previous: before.current, switches, at: now };
};

const hasAddress = (host: Host | null, address: string): boolean =>
  host?.report?.addresses.some((other) => other.address === address) ?? false;

const toFinding = (
  cluster: Cluster,
  node: ObservedNode,
  host: Host | null,
  addresses: string[],
): DetectedProblem => {
  const machines = addresses.map((address) =>
    hasAddress(host, address) ? `${address} (${host?.name})` : address,
  );
  return {
    kind: 'NODE_COPIED',
    severity: 'ERROR',
    clusterId: cluster.id,
    // The node's own hostname alternates between those of the machines.
    subject: { kind: 'NODE', id: node.id, name: host?.report?.hostname ?? node.id },
    what: `${machines.join(' and ')} seem to run the same node`,
    since: null,
    cause:
      'the node’s address keeps alternating between them. If a machine was cloned with its swarm state, the node’s tasks run on both',
    next: nextStep('Find out which machine is the clone, and run on it', 'docker swarm leave'),
    graceMs: 0,
  };
};

/** The detector must see each change of the clusters. It leaves out the nodes that several hosts report. */
export const createAgentlessCopyDetector = (hosts: Pick<Hosts, 'listByNode' | 'findByNode'>) => {
  let histories = new Map<string, AddressHistory>();
  return (clusters: readonly Cluster[], now: Date): DetectedProblem[] => {
    const earlier = histories;
    histories = new Map();
    const findings: DetectedProblem[] = [];
    for (const cluster of clusters.filter(({ dissolvedAt, readError }) => !dissolvedAt && !readError))
      for (const node of cluster.nodes.values()) {
        const { state, address } = node.status;
        if (node.role !== 'WORKER' || state !== 'READY' || !address) continue;
        if (listCopies(hosts, node.id).length > 0) continue;
        const history = recordAddress(earlier.get(node.id), address, now);
        histories.set(node.id, history);
        if (history.switches < minSwitches || history.previous === null) continue;
        const [host, addresses] = [hosts.findByNode(node.id), [address, history.previous].sort()];
        if (!addresses.every((other) => hasAddress(host, other)))
          findings.push(toFinding(cluster, node, host, addresses));
      }
    return findings;
  };
};
