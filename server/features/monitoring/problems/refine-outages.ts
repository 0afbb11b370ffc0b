// Corrects the cause and next step of a host's or cluster's outage with facts that its detector does not have.

import type { Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import { withRejoin } from '../../../hosts/rejoin-command.ts';
import { mutationStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { findEngineFault } from '../../../swarm/clusters/health/host-faults.ts';
import { listManagers } from '../../../swarm/clusters/health/manager-states.ts';
import type { DetectedProblem } from './problem.ts';

type Deps = Pick<ClusterDeps, 'clusters' | 'hosts'> & { keyRotatedAt: Date | null };

/** A host that its cluster still lists may not leave by force, and may have the last copy of the swarm's state. */
const refineSwarmError = ({ clusters, hosts }: Deps, finding: DetectedProblem): DetectedProblem => {
  const { id, name } = finding.subject;
  const cluster = clusters.find(finding.clusterId ?? '');
  const host = hosts.find(id);
  const node = cluster?.nodes.get(host?.membership?.nodeId ?? '');
  // A wrong clock is repaired on the host, which stays the same node.
  if (!cluster || !host || !node || findEngineFault(host) === 'WRONG_CLOCK') return finding;
  const next =
    cluster.readError || node.managerStatus
      ? viewStep('See what its cluster needs', skep.showAdvice(cluster.name))
      : mutationStep(
          finding.next.text,
          withRejoin(skep.leaveSwarm([toHostReference({ id, name }, hosts.list())], [id]), name, node),
        );
  return { ...finding, next };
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

const listAbsentHosts = ({ clusters, hosts }: Deps, { kind, subject }: DetectedProblem): Host[] => {
  if (kind === 'AGENT_SILENT') return [hosts.find(subject.id) ?? []].flat();
  const cluster = kind === 'CLUSTER_UNREACHABLE' && clusters.find(subject.id);
  return cluster ? listManagers(cluster, hosts).flatMap(({ host }) => host ?? []) : [];
};

export const refineOutage = (deps: Deps, outage: DetectedProblem): DetectedProblem => {
  if (outage.kind === 'SWARM_ERROR') return refineSwarmError(deps, outage);
  const finding = outage.kind === 'AGENT_SILENT' ? offerForgetting(deps, outage) : outage;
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
