// Links findings to the problem that causes them, and marks those that a running maintenance explains.
import type { Hosts } from '../../hosts/registry.ts';
import { nextStep } from '../../operations/next-step.ts';
import type { Operation } from '../../operations/operation.ts';
import type { Cluster } from '../../swarm/clusters/cluster.ts';
import { getStackName } from '../../swarm/clusters/object-rules/stack-scope.ts';
import type { Clusters } from '../../swarm/clusters/registry.ts';
import type { SwarmState } from '../../swarm/services/state.ts';
import { type Finding, getProblemId, type Problem, type ProblemKind, type Symptom } from './problem.ts';

type LinkDeps = {
  clusters: Pick<Clusters, 'find'>;
  hosts: Pick<Hosts, 'find'>;
  state: Pick<SwarmState, 'service'>;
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

/**
 * A node that is merely drained does not count: managers are often drained for good, and a failed maintenance
 * leaves its node drained.
 */
const listNodesInMaintenance = (operations: readonly Operation[]): Set<string> =>
  new Set(
    operations
      .filter(({ action }) => action === 'rollMaintenance' || action === 'decommissionNodes')
      .flatMap(({ targets }) => targets)
      .flatMap(({ kind, id, state }) => (kind === 'NODE' && id !== null && state === 'RUNNING' ? [id] : [])),
  );

const listManagers = ({ nodes }: Cluster) => [...nodes.values()].filter(({ managerStatus }) => managerStatus);

/** Returns the nodes whose absence explains the finding. */
const listAbsentNodeIds = (finding: Finding, cluster: Cluster, { hosts }: LinkDeps): readonly string[] => {
  const { kind, severity, subject } = finding;
  if (absenceKinds.has(kind))
    return subject.kind === 'NODE' ? [subject.id] : [hosts.find(subject.id)?.membership?.nodeId ?? ''];
  if (kind === 'QUORUM_AT_RISK' && severity === 'WARNING')
    return listManagers(cluster)
      .filter(({ managerStatus }) => managerStatus?.reachability !== 'REACHABLE')
      .map(({ id }) => id);
  return finding.unavailableNodeIds ?? [];
};

const findCause = (finding: Finding, cluster: Cluster, nodeIds: readonly string[]): string | undefined => {
  const { kind, subject } = finding;
  if (!absenceKinds.has(kind)) {
    const id = nodeIds.find((nodeId) => cluster.nodes.get(nodeId)?.status.state === 'DOWN');
    return id && getProblemId({ topic: 'node', kind, subject: { ...subject, id } });
  }
  // Without a quorum no node is reported as Down, so the cluster's problem stands for its missing managers.
  const isManager = nodeIds.some((id) => cluster.nodes.get(id)?.managerStatus);
  return cluster.readError && isManager
    ? getProblemId({ topic: 'cluster', kind, subject: { ...subject, id: cluster.id } })
    : undefined;
};

/** The usual advice for a waiting task is to activate its node, which would interrupt the work on it. */
const suggestWaiting = ({ nodes }: Cluster, [id = '']: readonly string[]) =>
  nextStep(`Wait for the maintenance of ${nodes.get(id)?.hostname ?? id}`, 'skep maintenance show');

/** Sets `stack`, `causedBy` and `isPlanned` where they apply. */
export const linkCauses = (
  findings: readonly Finding[],
  operations: readonly Operation[],
  deps: LinkDeps,
): Omit<Finding, 'unavailableNodeIds'>[] => {
  const inMaintenance = listNodesInMaintenance(operations);
  return findings.map((finding) => {
    const { unavailableNodeIds: _, ...rest } = finding;
    const { kind, clusterId, subject } = finding;
    const cluster = clusterId === null ? null : deps.clusters.find(clusterId);
    if (!cluster) return rest;
    const service = subject.kind === 'SERVICE' ? deps.state.service(cluster.id, subject.id) : null;
    const stack = service && getStackName(service);
    const nodeIds = listAbsentNodeIds(finding, cluster, deps);
    const unplannedIds = nodeIds.filter((id) => !inMaintenance.has(id));
    const causedBy =
      finding.causedBy ?? findCause(finding, cluster, unplannedIds.length > 0 ? unplannedIds : nodeIds);
    // One or two managers have no quorum while one of them restarts.
    const managers = quorumKinds.has(kind) ? listManagers(cluster) : [];
    const isPlanned =
      (nodeIds.length > 0 && unplannedIds.length === 0) ||
      (managers.length <= 2 && managers.some(({ id }) => inMaintenance.has(id)));
    return {
      ...rest,
      ...(stack && { stack }),
      ...(causedBy && { causedBy }),
      ...(isPlanned && { isPlanned }),
      ...(isPlanned && service && { next: suggestWaiting(cluster, nodeIds) }),
    };
  });
};

/** Problems that explain each other in a circle stay listed on their own. */
const maxChainLength = 5;

/**
 * Lists each symptom under its cause. A problem keeps `causedBy` only if that problem is listed and has no cause
 * itself.
 * @param pending the findings that are still in their grace period, such as services whose tasks are starting.
 * @param coveredBy the problem that hides each covered problem, by id.
 */
export const groupSymptoms = (
  problems: ReadonlyMap<string, Problem>,
  pending: readonly Problem[],
  coveredBy: ReadonlyMap<string, string>,
): { grouped: Map<string, Problem>; symptoms: Map<string, Symptom[]> } => {
  const findRoot = ({ causedBy }: Problem): Problem | undefined => {
    let root = problems.get(causedBy ?? '');
    for (let depth = 0; root && depth < maxChainLength; depth += 1) {
      const parent = problems.get((root.isCovered ? coveredBy.get(root.id) : root.causedBy) ?? '');
      if (!parent) return root.isCovered ? undefined : root;
      root = parent;
    }
    return undefined;
  };
  const symptoms = new Map<string, Symptom[]>();
  for (const problem of [...problems.values(), ...pending]) {
    const root = problem.isCovered ? undefined : findRoot(problem);
    if (!root) continue;
    const list = symptoms.get(root.id) ?? [];
    symptoms.set(root.id, list);
    list.push(problem);
  }
  for (const list of symptoms.values()) list.sort((a, b) => (a.what < b.what ? -1 : 1));
  const grouped = new Map<string, Problem>();
  for (const [id, problem] of problems) {
    const { causedBy: _, symptomCount: __, ...rest } = problem;
    const [root, symptomCount] = [findRoot(problem), symptoms.get(id)?.length];
    grouped.set(id, { ...rest, ...(root && { causedBy: root.id }), ...(symptomCount && { symptomCount }) });
  }
  return { grouped, symptoms };
};
