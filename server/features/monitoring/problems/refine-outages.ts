// Corrects the cause and next step of a host's or cluster's outage with facts that its detector does not have.

import { type Host, hasJoinedAnotherNode } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import { withRejoin } from '../../../hosts/rejoin-command.ts';
import { mutationStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { findEngineFault } from '../../../swarm/clusters/health/host-faults.ts';
import { listManagers } from '../../../swarm/clusters/health/manager-states.ts';
import { getSwarmErrorRemedy } from '../../../swarm/clusters/health/swarm-errors.ts';
import { type DetectedProblem, getTopicProblemId } from './problem.ts';

type Deps = Pick<ClusterDeps, 'clusters' | 'hosts'> & { keyRotatedAt: Date | null };

/**
 * A host leaves only if its node was removed, or if its error is known to need that. A manager that its cluster still
 * lists may have the last copy of the swarm's state, so the cluster's advice decides about it.
 */
const refineSwarmError = ({ clusters, hosts }: Deps, finding: DetectedProblem): DetectedProblem => {
  const { id, name } = finding.subject;
  const cluster = clusters.find(finding.clusterId ?? '');
  const host = hosts.find(id);
  if (!cluster || !host?.membership || hasJoinedAnotherNode(host, host.membership.nodeId)) return finding;
  const node = cluster.nodes.get(host.membership.nodeId);
  // A wrong clock is repaired on the host, which stays the same node.
  if (findEngineFault(host) === 'WRONG_CLOCK') return finding;
  const showAdvice = viewStep('See what its cluster needs', skep.showAdvice(cluster.name));
  if (cluster.readError && !cluster.dissolvedAt) return { ...finding, next: showAdvice };
  const reference = toHostReference(host, hosts.list());
  const leave =
    cluster.dissolvedAt || !node ? skep.forceLeave(reference, id) : skep.leaveSwarm([reference], [id]);
  const rejoin = withRejoin(leave, name, node ?? host.memberships[0]?.settings);
  if (!node)
    return {
      ...finding,
      next: mutationStep('Its node was removed. Let it leave, then join it again', rejoin),
    };
  if (cluster.formerManagers.includes(node.id)) return { ...finding, next: showAdvice };
  const { repair } = getSwarmErrorRemedy(host, cluster);
  const replacement = node.managerStatus
    ? showAdvice
    : mutationStep('Let it leave, then join it again', rejoin);
  return { ...finding, next: repair ?? replacement };
};

/** A host without a node may be gone for good, as after `node rm`, and then nothing else would end its problem. */
const offerForgetting = ({ clusters, hosts }: Deps, finding: DetectedProblem): DetectedProblem => {
  const { id, name } = finding.subject;
  if (clusters.findByNode(hosts.find(id)?.membership?.nodeId ?? '')) return finding;
  return {
    ...finding,
    alternative: mutationStep(
      'If the host is gone, forget it',
      skep.forgetHost(toHostReference({ id, name }, hosts.list()), id),
    ),
  };
};

/** Agents that lose the server together are missed within this time of each other. */
const sharedSilenceMs = 30_000;

/** Lists an agent under the problem of a cluster with whose agents it vanished, also if its host is in no cluster. */
const linkToLostServer = ({ clusters }: Deps, finding: DetectedProblem): DetectedProblem => {
  const cluster = clusters
    .list()
    .find(
      ({ id, readError }) =>
        (finding.clusterId ?? id) === id &&
        readError?.serverLink?.state === 'LOST' &&
        readError.since.getTime() - (finding.since?.getTime() ?? 0) < sharedSilenceMs,
    );
  return cluster ? { ...finding, causedBy: getTopicProblemId('cluster', cluster.id) } : finding;
};

const listAbsentHosts = ({ clusters, hosts }: Deps, { kind, subject }: DetectedProblem): Host[] => {
  if (kind === 'AGENT_SILENT') return [hosts.find(subject.id) ?? []].flat();
  const cluster = kind === 'CLUSTER_UNREACHABLE' && clusters.find(subject.id);
  return cluster ? listManagers(cluster, hosts).flatMap(({ host }) => host ?? []) : [];
};

export const refineOutage = (deps: Deps, outage: DetectedProblem): DetectedProblem => {
  if (outage.kind === 'SWARM_ERROR') return refineSwarmError(deps, outage);
  const finding =
    outage.kind === 'AGENT_SILENT' ? linkToLostServer(deps, offerForgetting(deps, outage)) : outage;
  const { keyRotatedAt } = deps;
  if (!keyRotatedAt) return finding;
  const absent = listAbsentHosts(deps, finding);
  const hasOldKey = ({ lastSeenAt }: Host): boolean => lastSeenAt !== null && lastSeenAt < keyRotatedAt;
  if (absent.length === 0 || !absent.every(hasOldKey)) return finding;
  const isHost = finding.subject.kind === 'HOST';
  return {
    ...finding,
    cause: `${isHost ? 'it has not' : 'no agent of a manager has'} connected since the server’s key was rotated`,
    next: viewStep(
      `Print an install command with the new key, and paste it on ${isHost ? finding.subject.name : 'each host'}`,
      skep.addHosts(),
    ),
  };
};
