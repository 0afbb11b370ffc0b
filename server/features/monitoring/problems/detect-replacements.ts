// Detects a new host that seems to replace one that is gone, and a replacement that waits for its data.

import { formatNames } from '../../../../shared/format-names.ts';
import { getHostClusterId, type Host } from '../../../hosts/host.ts';
import { toReplaceCommand } from '../../../hosts/host-reference.ts';
import { type LikelyReplacement, listLikelyReplacements } from '../../../hosts/likely-replacements.ts';
import { formatSubject } from '../../../platform/finding.ts';
import {
  listActivatedNodeIds,
  mutationStep,
  type NextStep,
  nextStep,
  stepView,
  viewStep,
} from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { listMemberships } from '../../../swarm/membership/host-memberships.ts';
import {
  createEmptyStartFinder,
  type EmptyStartDeps,
} from '../../../swarm/services/data/warnings/empty-starts.ts';
import { describeHold } from '../../../swarm/services/data/warnings/replacement-hold.ts';
import { detectGlobalEmptyStarts } from './detect-global-data.ts';
import { type DetectedProblem, getProblemId, type Problem, type ProblemKind } from './problem.ts';

type Deps = Pick<ClusterDeps, 'clusters' | 'hosts'> & EmptyStartDeps & { connectionGraceMs: number };

/** `subjectIds` are the hosts, nodes and services whose problems the finding explains. */
type Explanation = { finding: DetectedProblem; subjectIds: readonly string[] };

/** These would advise to start the old machine, or to activate the new one. */
const coveredKinds: ReadonlySet<ProblemKind> = new Set(['NODE_DOWN', 'AGENT_SILENT', 'NODE_DRAINED']);

const wasManagerBefore = ({ clusters }: Deps, old: Host): boolean =>
  listMemberships(clusters, old)[0]?.settings?.role === 'MANAGER';

const suggestReplacing = (
  { old, replacement }: LikelyReplacement,
  wasManager: boolean,
  hosts: readonly Host[],
): NextStep =>
  mutationStep(
    `If you added it for that, let it take the place of ${old.name}${wasManager ? ' as a manager' : ''}`,
    toReplaceCommand(old, replacement, hosts, wasManager ? 'MANAGER' : 'WORKER'),
  );

const suggestRemoving = ({ id, name }: Host, node: ObservedNode | undefined): NextStep =>
  node
    ? viewStep(`Start ${name} if it still exists, or else remove it for good`, skep.decommission(node.id))
    : mutationStep(`Forget ${name}, if nothing replaces it`, skep.forgetHost(id));

/** Reports nothing while the step would be refused. */
const detectLikelyReplacement = (deps: Deps, pair: LikelyReplacement): Explanation[] => {
  const { old, replacement } = pair;
  const swarm = replacement.report?.swarm;
  const lastCluster = deps.clusters.find(old.membership?.clusterId ?? '');
  const cluster = lastCluster?.dissolvedAt ? null : lastCluster;
  const node = cluster?.nodes.get(old.membership?.nodeId ?? '');
  const canJoin = swarm?.localState === 'INACTIVE' || cluster?.nodes.has(swarm?.nodeId ?? '');
  if (!swarm || (cluster && (cluster.readError || !cluster.adoptedAt || !canJoin))) return [];
  if (node ? node.status.state !== 'DOWN' : old.status !== 'DISCONNECTED') return [];
  if (node && deps.hosts.findByNode(node.id)?.status === 'CONNECTED') return [];
  const wasManager = Boolean(cluster) && wasManagerBefore(deps, old);
  const finding: DetectedProblem = {
    kind: 'HOST_REPLACED',
    severity: node ? 'ERROR' : old.retiredAt ? 'NOTE' : 'WARNING',
    clusterId: cluster?.id ?? null,
    subject: { kind: 'HOST', id: old.id, name: old.name },
    what: `${old.name} is gone, and ${replacement.name} seems to be its replacement`,
    // Without a node, it is listed as early as the silent agent, which it covers.
    since: node ? null : old.lastSeenAt,
    cause: `the new host has the same hostname, ${old.report?.hostname}, but it is another machine`,
    next: suggestReplacing(pair, wasManager, deps.hosts.list()),
    alternative: suggestRemoving(old, node),
    ...(getHostClusterId(replacement) === null && { namesOutsideHost: true }),
    graceMs: node || old.retiredAt ? 0 : deps.connectionGraceMs,
  };
  return [{ finding, subjectIds: [old.id, ...(node ? [node.id] : [])] }];
};

/** Whether a HOST_REPLACED from before the server's start waits for its new host to connect, or its cluster to be read. */
export const isReplacementUnknown = (
  { hosts, clusters }: Pick<Deps, 'hosts' | 'clusters'>,
  { subject, clusterId, next }: Problem,
  startedAt: Date,
): boolean => {
  if (!hosts.find(subject.id)) return false;
  const replacement = hosts.find(String(next.mutation?.input.replacementId));
  if (replacement?.status !== 'CONNECTED') return true;
  const cluster = clusters.find(clusterId ?? '');
  return cluster !== null && (cluster.readError !== null || (cluster.observedAt ?? startedAt) <= startedAt);
};

const detectHeldNode = (deps: Deps, host: Host, cluster: Cluster, node: ObservedNode): Explanation[] => {
  const machine = { hostId: host.id, node, predecessors: host.replaces };
  const starts = createEmptyStartFinder(deps, cluster)?.(machine) ?? [];
  if (starts.length === 0) return [];
  const hold = { name: host.name, node, availability: node.availability, nodes: [...cluster.nodes.values()] };
  const { title, subjects, restore, accept } = describeHold(hold, starts);
  const finding: DetectedProblem = {
    kind: 'REPLACEMENT_WITHOUT_DATA',
    // A global service still runs on the other nodes.
    severity: starts.every(({ isGlobal }) => isGlobal) ? 'WARNING' : 'ERROR',
    clusterId: cluster.id,
    subject: { kind: 'NODE', id: node.id, name: host.name },
    what: title,
    since: null,
    cause: `it is a new machine: ${formatNames(subjects.map(formatSubject), 3)}`,
    next: restore,
    alternative: accept,
    graceMs: 0,
  };
  return [{ finding, subjectIds: [node.id, ...starts.map(({ serviceId }) => serviceId)] }];
};

const detectHeldNodes = (deps: Deps): Explanation[] =>
  deps.hosts.list().flatMap((host) => {
    if (host.replaces.length === 0) return [];
    const cluster = deps.clusters.find(host.membership?.clusterId ?? '');
    const node = cluster?.nodes.get(host.membership?.nodeId ?? '');
    if (!cluster || cluster.dissolvedAt || cluster.readError) return [];
    return node?.status.state === 'READY' && node.availability !== 'ACTIVE'
      ? detectHeldNode(deps, host, cluster, node)
      : [];
  });

/** The managers can take a minute to list the old node as Down, and the replacement is refused until then. */
const mentionReplacement = (
  deps: Deps,
  pairs: readonly LikelyReplacement[],
  finding: DetectedProblem,
): DetectedProblem => {
  const { kind, subject, clusterId } = finding;
  // A lost leader is a problem before it is Down.
  const isLostLeader =
    kind === 'NODE_DOWN' &&
    deps.clusters.find(clusterId ?? '')?.nodes.get(subject.id)?.status.state !== 'DOWN';
  const pair = pairs.find(({ old }) =>
    isLostLeader ? old.membership?.nodeId === subject.id : kind === 'AGENT_SILENT' && old.id === subject.id,
  );
  if (pair?.replacement.report?.swarm?.localState !== 'INACTIVE') return finding;
  const wasManager = wasManagerBefore(deps, pair.old);
  const text = `If ${pair.replacement.name} is its replacement, wait until the old node is Down, then replace it`;
  return {
    ...finding,
    namesOutsideHost: true,
    alternative: { ...suggestReplacing(pair, wasManager, deps.hosts.list()), text },
  };
};

/** Skep refuses to activate a held node. The text names no service, because the finding may be shown to a team. */
const withoutActivation = (holds: readonly Explanation[], finding: DetectedProblem): DetectedProblem => {
  const held = holds.find((hold) => listActivatedNodeIds(finding.next).includes(hold.finding.subject.id));
  if (!held) return finding;
  const { id, name } = held.finding.subject;
  const next = nextStep(
    `${name} is held back since its replacement. Its own problem says how to end that`,
    skep.listProblems(),
    stepView('NODE', id),
  );
  const { stackExplanation } = finding;
  return { ...finding, next, ...(stackExplanation && { stackExplanation: { ...stackExplanation, next } }) };
};

/** Returns all findings with those about replacements, which take the place of the ones that they explain. */
export const addReplacementFindings = (deps: Deps, findings: DetectedProblem[]): DetectedProblem[] => {
  const pairs = listLikelyReplacements(deps.hosts.list());
  const holds = detectHeldNodes(deps);
  const explanations = [...pairs.flatMap((pair) => detectLikelyReplacement(deps, pair)), ...holds];
  const emptyStarts = detectGlobalEmptyStarts(deps, pairs, (pair) =>
    suggestReplacing(pair, wasManagerBefore(deps, pair.old), deps.hosts.list()),
  );
  if (explanations.length + pairs.length + emptyStarts.length === 0) return findings;
  const problemIds = new Map(
    explanations.flatMap(({ finding, subjectIds }) => subjectIds.map((id) => [id, getProblemId(finding)])),
  );
  return [
    ...explanations.map(({ finding }) => finding),
    ...emptyStarts,
    ...findings.map((original): DetectedProblem => {
      const finding = withoutActivation(holds, original);
      const problemId = problemIds.get(finding.subject.id);
      if (problemId === undefined) return mentionReplacement(deps, pairs, finding);
      if (coveredKinds.has(finding.kind)) return { ...finding, coveredBy: problemId };
      return finding.kind === 'TASKS_MISSING' ? { ...finding, causedBy: problemId } : finding;
    }),
  ];
};
