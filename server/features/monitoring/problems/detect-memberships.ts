// Detects engines whose swarm state contradicts their cluster: copies of a node, and nodes that were removed.

import type { Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { formatSubject } from '../../../platform/finding.ts';
import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { getMembership } from '../../../swarm/clusters/observe/host-membership.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { describeCopiedNode } from '../../../swarm/nodes/copied-nodes.ts';
import type { DetectedProblem } from './problem.ts';

/** A machine that was moved still counts as connected at its old place for up to two heartbeats of 10 seconds. */
const copyGraceMs = 25_000;

export const detectCopiedNode = (
  cluster: Cluster,
  node: ObservedNode,
  hosts: Hosts,
  connectionGraceMs: number,
): DetectedProblem[] => {
  // The copy of an only manager splits the cluster, which is a problem of its own.
  const copied = cluster.split ? null : describeCopiedNode(hosts, cluster, node);
  if (!copied) return [];
  const [first] = copied.hosts;
  const [next, alternative] = copied.nextSteps;
  return [
    {
      kind: 'NODE_COPIED',
      severity: 'ERROR',
      clusterId: cluster.id,
      // The node's own hostname alternates between those of the machines.
      subject: { kind: 'NODE', id: node.id, name: first.report?.hostname ?? first.name },
      what: copied.title,
      since: null,
      cause: `a machine was cloned with its swarm state, so the node’s tasks run on each of them. ${copied.subjects.map(formatSubject).join('; ')}`,
      next,
      ...(alternative && { alternative }),
      graceMs: Math.min(copyGraceMs, connectionGraceMs),
    },
  ];
};

export const detectOrphanedHost = (
  host: Host,
  { clusters, hosts }: { clusters: Clusters; hosts: Hosts },
  connectionGraceMs: number,
): DetectedProblem[] => {
  const { id, name, status, membership } = host;
  if (status !== 'CONNECTED' || getMembership(host, clusters) !== 'ORPHANED') return [];
  const cluster = clusters.find(membership?.clusterId ?? '');
  if (!cluster || cluster.dissolvedAt || cluster.split) return [];
  return [
    {
      kind: 'HOST_ORPHANED',
      severity: 'WARNING',
      clusterId: cluster.id,
      subject: { kind: 'HOST', id, name },
      what: `${name} still runs a node that was removed`,
      since: null,
      cause: `${cluster.name} no longer lists its node, but its engine has not left. It gets no tasks, and old ones may still run there`,
      next: mutationStep(
        'Let it leave. To have it back, join it again afterwards',
        skep.forceLeave(toHostReference(host, hosts.list()), id),
      ),
      graceMs: connectionGraceMs,
    },
  ];
};
