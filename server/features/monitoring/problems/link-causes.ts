// Links findings to the problem that causes them, and marks those that a running maintenance explains.
import type { Hosts } from '../../../hosts/registry.ts';
import type { Operation } from '../../../operations/operation.ts';
import { listActivatedNodeIds } from '../../../platform/next-step.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import { type Cluster, maxElectionMs } from '../../../swarm/clusters/cluster.ts';
import { getDetectionMs } from '../../../swarm/clusters/health/health-delays.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { findOutageManagerId, mapNodesInMaintenance } from '../../../swarm/nodes/in-maintenance.ts';
import { toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import {
  findHostAccessPermission,
  type HostAccessSources,
} from '../../../swarm/services/host-access-permission.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { getRequiredLabel, matchesConstraint } from '../../../swarm/tasks/constraints.ts';
import type { Onsets } from './onsets.ts';
import { explainPinnedStop, suggestContinuing, suggestWaiting } from './planned-stops.ts';
import { type DetectedProblem, getTopicProblemId, type ProblemKind } from './problem.ts';
import { toStackExplanation } from './stack-view.ts';

export type LinkedFinding = Omit<DetectedProblem, 'unavailableNodeIds' | 'earliestOnset'>;

type LinkDeps = HostAccessSources & {
  clusters: Pick<Clusters, 'find' | 'list'>;
  hosts: Pick<Hosts, 'find' | 'findByMember'>;
};

/** What a machine shows while it restarts. */
const absenceKinds: ReadonlySet<ProblemKind> = new Set([
  'NODE_DOWN',
  'NODE_DISCONNECTED',
  'AGENT_SILENT',
  'ENGINE_DOWN',
]);
const quorumKinds: ReadonlySet<ProblemKind> = new Set([
  'QUORUM_AT_RISK',
  'QUORUM_LOST',
  'CLUSTER_UNREACHABLE',
]);
/** What a service shows while its new tasks wait for a node. */
const waitingKinds: ReadonlySet<ProblemKind> = new Set(['TASKS_MISSING', 'UPDATE_STUCK', 'RUN_OVERDUE']);

const listManagers = ({ nodes }: Cluster) => [...nodes.values()].filter(({ managerStatus }) => managerStatus);

/** A node that lacks a label of the service would not run it if it were back. */
const lacksLabel = ({ nodes }: Cluster, nodeId: string, service: Service | null): boolean => {
  const node = nodes.get(nodeId);
  const constraints = service?.constraints ?? [];
  return (
    node !== undefined && constraints.some((text) => getRequiredLabel(text) && !matchesConstraint(text, node))
  );
};

/** Returns the nodes whose absence explains the finding. */
const listAbsentNodeIds = (
  finding: DetectedProblem,
  cluster: Cluster,
  service: Service | null,
  { hosts }: LinkDeps,
): readonly string[] => {
  const { kind, severity, subject } = finding;
  if (absenceKinds.has(kind))
    return subject.kind === 'NODE' ? [subject.id] : [hosts.find(subject.id)?.membership?.nodeId ?? ''];
  if (kind === 'QUORUM_AT_RISK' && severity === 'WARNING')
    return listManagers(cluster)
      .filter(({ managerStatus }) => managerStatus?.reachability !== 'REACHABLE')
      .map(({ id }) => id);
  const nodeIds =
    finding.unavailableNodeIds ?? (waitingKinds.has(kind) ? listActivatedNodeIds(finding.next) : []);
  return nodeIds.filter((id) => !lacksLabel(cluster, id, service));
};

/** Whether no agent of a cluster is connected, as when its site has lost power or its connection. */
const isCutOff = ({ nodes }: Cluster, { hosts }: LinkDeps): boolean =>
  ![...nodes.keys()].some((id) => hosts.findByMember(id)?.status === 'CONNECTED');

/** Returns the ids of the problems that would explain the finding, whenever they began. */
const listAbsenceCauseIds = (
  { kind }: DetectedProblem,
  cluster: Cluster,
  nodeIds: readonly string[],
  cutOffIds: ReadonlySet<string>,
): string[] => {
  if (!absenceKinds.has(kind))
    return nodeIds
      .filter((id) => cluster.nodes.get(id)?.status.state === 'DOWN')
      .map((id) => getTopicProblemId('node', id));
  // Without a quorum no node is reported as Down, so the cluster's problem stands for its missing managers.
  const isManager = nodeIds.some((id) => cluster.nodes.get(id)?.managerStatus);
  return cluster.readError && (isManager || cutOffIds.has(cluster.id))
    ? [getTopicProblemId('cluster', cluster.id)]
    : [];
};

/** Tasks end and agents fall silent before the managers miss a node, which they can only do after an election. */
const getMaxLeadMs = (cluster: Cluster): number => getDetectionMs(cluster) + maxElectionMs;

/** A rolling maintenance reaches a node long after its own start. */
const getWorkStartMs = ({ steps, startedAt }: Operation, nodeId: string): number =>
  new Date(steps.find(({ target }) => target === nodeId)?.startedAt ?? startedAt).getTime();

const listDownHostnames = ({ nodes }: Cluster, nodeIds: readonly string[]): string[] =>
  nodeIds.flatMap((id) => {
    const node = nodes.get(id);
    return node?.status.state === 'DOWN' ? [node.hostname] : [];
  });

/**
 * Sets `stack`, `stackExplanation`, `causedBy` and `isPlanned` where they apply. A planned stop is no error. Neither
 * another problem nor a maintenance explains what began before it.
 */
export const linkCauses = (
  findings: readonly DetectedProblem[],
  operations: readonly Operation[],
  onsets: Onsets,
  deps: LinkDeps,
): Promise<LinkedFinding[]> => {
  const inMaintenance = mapNodesInMaintenance(operations);
  const cutOffIds = new Set(
    deps.clusters
      .list()
      .flatMap((cluster) => (cluster.readError && isCutOff(cluster, deps) ? [cluster.id] : [])),
  );
  return mapInSlices(findings, (finding) => {
    const { unavailableNodeIds: _, earliestOnset: __, causedBy: detectedCauseId, ...withoutLinks } = finding;
    const { destinationNodeIds, stackExplanation, alternative, ...rest } = withoutLinks;
    const { kind, clusterId, subject, next } = finding;
    const cluster = clusterId === null ? null : deps.clusters.find(clusterId);
    if (!cluster)
      return {
        ...rest,
        ...(detectedCauseId && { causedBy: detectedCauseId }),
        ...(alternative && { alternative }),
      };
    const service = subject.kind === 'SERVICE' ? deps.state.service(cluster.id, subject.id) : null;
    const stack = service ? getStackName(service) : finding.stack;
    const nodeIds = listAbsentNodeIds(finding, cluster, service, deps);
    const unplannedIds = nodeIds.filter((id) => !inMaintenance.has(id));
    const canExplain = (onsetMs: number | null): boolean =>
      onsetMs !== null && !onsets.precedes(finding, onsetMs, getMaxLeadMs(cluster));
    const causedBy = [
      ...(detectedCauseId ? [detectedCauseId] : []),
      ...listAbsenceCauseIds(finding, cluster, unplannedIds.length > 0 ? unplannedIds : nodeIds, cutOffIds),
    ].find((id) => canExplain(onsets.findOnsetMs(id)));
    const wentDownEarlier = (id: string): boolean =>
      canExplain(onsets.findOnsetMs(getTopicProblemId('node', id)) ?? 0);
    // The problem of a node that is already down is planned as soon as an operation takes care of that node.
    const isStoppedByWork = (id: string): boolean => {
      const operation = inMaintenance.get(id);
      return operation !== undefined && (!service || canExplain(getWorkStartMs(operation, id)));
    };
    // A single node restarts with its tasks.
    const isOutageSymptom = quorumKinds.has(kind) || (cluster.nodes.size === 1 && waitingKinds.has(kind));
    const managerId = isOutageSymptom ? findOutageManagerId(cluster, inMaintenance) : undefined;
    const outageId = managerId !== undefined && isStoppedByWork(managerId) ? managerId : undefined;
    const isPlanned = (nodeIds.length > 0 && nodeIds.every(isStoppedByWork)) || outageId !== undefined;
    if (causedBy || isPlanned) onsets.markExplained(finding);
    const activatedIds = next.mutation ? listActivatedNodeIds(next) : [];
    const awaitedId =
      outageId ??
      destinationNodeIds?.find((id) => inMaintenance.get(id)?.traits?.outOfService?.isSequential) ??
      (isPlanned ? nodeIds : activatedIds).find((id) => inMaintenance.has(id)) ??
      '';
    const operation = service || outageId ? inMaintenance.get(awaitedId) : undefined;
    const hostname = cluster.nodes.get(awaitedId)?.hostname ?? awaitedId;
    const node = { id: awaitedId, hostname };
    const awaited = operation && { ...node, reference: toNodeReference(node, cluster.nodes), operation };
    const pinned =
      awaited && service && isPlanned && kind === 'TASKS_MISSING' && explainPinnedStop(service, awaited);
    const waiting = awaited && { next: suggestWaiting(awaited), ...pinned };
    // A team cannot continue a maintenance, so its explanation keeps the advice to wait.
    const continuing = awaited && suggestContinuing(awaited);
    return {
      ...rest,
      // The alternative for a node that is down is to remove it, and this one is expected back.
      ...(alternative && !(isPlanned && (kind === 'NODE_DOWN' || quorumKinds.has(kind))) && { alternative }),
      ...(stack && {
        stack,
        stackExplanation: toStackExplanation(
          { ...(stackExplanation ?? finding), ...waiting },
          listDownHostnames(cluster, nodeIds.filter(wentDownEarlier)),
          (name) => findHostAccessPermission(deps, cluster.id, name),
        ),
      }),
      ...(finding.followers && stackExplanation && { stackExplanation }),
      ...(causedBy && { causedBy }),
      ...(isPlanned && { isPlanned }),
      ...(isPlanned && service && finding.severity === 'ERROR' && { severity: 'WARNING' as const }),
      ...waiting,
      ...(continuing && { next: continuing }),
    };
  });
};
