// Runs the detectors of a swarm's network, and links the problems of nodes and services to them.

import type { Operation } from '../../../operations/operation.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { mapNodesInMaintenance } from '../../../swarm/nodes/in-maintenance.ts';
import type { NetworkWatcher } from '../../../swarm/overlay/watch.ts';
import { createAddressUsageCache } from '../../../swarm/services/full-subnet.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import { type AddressSources, coverByAddressFault, detectAddressFaults } from './detect-addresses.ts';
import { createManagerAddressDetector } from './detect-manager-address.ts';
import { detectBrokenGossip } from './detect-network-gossip.ts';
import { detectDataPathProblems, isGossipAlsoBroken } from './detect-network-paths.ts';
import { detectFullSubnets } from './detect-network-subnets.ts';
import { type DetectedProblem, getProblemId, type Problem, type ProblemKind } from './problem.ts';

type Sources = Pick<ClusterDeps, 'clusters' | 'hosts'> &
  AddressSources & {
    state: SwarmState;
    networkWatcher: NetworkWatcher;
  };

/** The problems of a service that a lack of addresses causes. Rejected tasks count as crashes. */
const starvedKinds: ReadonlySet<ProblemKind> = new Set([
  'TASKS_MISSING',
  'CRASH_LOOP',
  'UPDATE_STUCK',
  'RUN_OVERDUE',
  'RUN_FAILED',
]);

export const createNetworkDetector = (sources: Sources) => {
  const { clusters, hosts, state, networkWatcher } = sources;
  const addMovedManagers = createManagerAddressDetector(hosts);
  const getAddressUsage = createAddressUsageCache(state, clusters);

  const detectBrokenPaths = (cluster: Cluster, operations: readonly Operation[]): DetectedProblem[] => {
    const assessment = networkWatcher.getAssessment(cluster.id);
    if (!assessment) return [];
    const context = { cluster, hosts, inMaintenance: mapNodesInMaintenance(operations) };
    const paths = detectDataPathProblems(context, assessment);
    // The problem of a blocked port then names all ports. A firewall also drops gossip from a wrong source address.
    const cover = paths.find(
      ({ kind, severity }) =>
        severity === 'ERROR' &&
        (kind === 'DATA_PATH_BLOCKED' || kind === 'SOURCE_ADDRESS_MISMATCH') &&
        isGossipAlsoBroken(assessment, kind),
    );
    const gossip = detectBrokenGossip(context, assessment.GOSSIP_BROKEN, state);
    return [
      ...paths,
      ...gossip.map((finding) => ({ ...finding, coveredBy: cover ? getProblemId(cover) : null })),
    ];
  };

  return {
    /** Returns the findings of all other detectors, with those of the network. */
    addFindings: (
      others: readonly DetectedProblem[],
      operations: readonly Operation[],
      now: Date,
    ): DetectedProblem[] => {
      const findings: DetectedProblem[] = [];
      const causes = new Map<string, string>();
      const live = clusters.list().filter(({ dissolvedAt }) => !dissolvedAt);
      for (const cluster of live) {
        if (cluster.readError) continue;
        const subnets = detectFullSubnets(cluster, getAddressUsage(cluster), now);
        findings.push(
          ...detectAddressFaults(sources, cluster),
          ...detectBrokenPaths(cluster, operations),
          ...subnets.findings,
        );
        for (const [serviceId, problemId] of subnets.causes) causes.set(serviceId, problemId);
      }
      const linked = others.map((finding) => {
        const causedBy = starvedKinds.has(finding.kind) ? causes.get(finding.subject.id) : undefined;
        return causedBy === undefined ? coverByAddressFault(clusters, finding) : { ...finding, causedBy };
      });
      return [...findings, ...addMovedManagers(live, linked, now)];
    },
    /**
     * Whether a problem may persist although it is not found.
     * @param isSettling whether agents are still reconnecting after the server's start.
     */
    isUnobservable: (
      { kind, clusterId }: Pick<Problem, 'kind' | 'clusterId'>,
      isSettling: boolean,
    ): boolean => {
      const cluster = clusterId === null ? null : clusters.find(clusterId);
      if (!cluster || cluster.dissolvedAt) return false;
      if (kind === 'MANAGER_ADDRESS_CHANGED') return isSettling;
      const isNetworkUnknown =
        cluster.readError !== null || networkWatcher.getAssessment(cluster.id) === null;
      if (kind === 'GOSSIP_BROKEN') return isSettling || isNetworkUnknown;
      if (kind === 'DATA_PATH_BLOCKED' || kind === 'PATH_MTU_LOW' || kind === 'SOURCE_ADDRESS_MISMATCH')
        return isNetworkUnknown;
      if (kind !== 'SUBNET_FULL') return false;
      const isRead = state.networks(cluster.id) !== null && state.readAt(cluster.id).tasks !== null;
      return !isRead || cluster.readError !== null;
    },
  };
};
