// An ephemeral host that vanishes is no problem. If Skep keeps it, its ordinary problems say why.

import { formatNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { plural } from '../../../../shared/wording.ts';
import { getLineNodeId } from '../../../hosts/auto-join.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { type NextStep, viewStep, withCalls } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { agentDetectionMs } from '../../machines/ephemeral/absence.ts';
import type { SharedOutage } from '../../machines/ephemeral/shared-outage.ts';
import type { EphemeralHosts } from '../../machines/ephemeral/watch.ts';
import type { DetectedProblem, ProblemKind } from './problem.ts';

const absenceKinds: ReadonlySet<ProblemKind> = new Set([
  'NODE_DOWN',
  'NODE_DISCONNECTED',
  'NODE_CERTIFICATE_EXPIRES',
  'AGENT_SILENT',
  'HOST_REPLACED',
]);

const describeSharedOutage = ({ cluster, node }: SharedOutage, hosts: readonly Host[]): DetectedProblem => ({
  kind: 'EPHEMERAL_REMOVAL_PAUSED',
  severity: 'WARNING',
  clusterId: cluster.id,
  subject: { kind: 'CLUSTER', id: cluster.id, name: cluster.name },
  what: `${plural(hosts.length, 'ephemeral host')} vanished together with ${node.hostname}`,
  since: null,
  cause: `this looks like an outage, because ${node.hostname} is not ephemeral. So Skep does not remove ${formatNames(hosts.map(({ name }) => name).sort())}`,
  next: viewStep(`Check the power and the network of ${node.hostname}`, skep.listNodes()),
  alternative: viewStep(
    `If ${node.hostname} is gone for good, remove it. Skep then removes the others`,
    skep.decommission(node.id),
  ),
  graceMs: 0,
});

/** A decommission alone would leave a host that is gone in the list, with its name and a use of its line. */
const withForget = (host: Host, step: NextStep): NextStep => {
  const nodeId = getLineNodeId(host) ?? '';
  const [call, second] = step.calls ?? [];
  const isDecommission = call?.mutation === 'decommissionNodes' && call.target === nodeId && !second;
  return host.status !== 'CONNECTED' && isDecommission
    ? withCalls(step, skep.decommission(nodeId, { forget: true }).calls)
    : step;
};

type Sources = { hosts: Hosts; clusters: Clusters; ephemeralHosts: EphemeralHosts };

/**
 * The detectors run in slices, so Skep can remove a host after they have found it absent.
 * @param earlierHosts the ephemeral hosts before the detectors ran.
 */
export const dropRemovedSubjects = (
  { hosts, clusters }: Sources,
  earlierHosts: readonly Host[],
  findings: DetectedProblem[],
): DetectedProblem[] => {
  const removedIds = new Set<string>();
  for (const host of earlierHosts.filter(({ id }) => !hosts.find(id))) {
    const nodeId = getLineNodeId(host);
    removedIds.add(host.id);
    if (nodeId !== null && !clusters.findByNode(nodeId)) removedIds.add(nodeId);
  }
  return findings.filter(({ subject }) => !removedIds.has(subject.id));
};

export const refineForEphemeralHosts = (
  { hosts, ephemeralHosts }: Sources,
  findings: DetectedProblem[],
): DetectedProblem[] => {
  // A host that merely reports the id of a node must not hide that node's problems.
  const bySubjectId = new Map<string | null, Host>();
  for (const host of hosts.list())
    if (host.isEphemeral) bySubjectId.set(host.id, host).set(getLineNodeId(host), host);
  if (bySubjectId.size === 0) return findings;
  const refined = findings.flatMap((finding): DetectedProblem[] => {
    const host = bySubjectId.get(finding.subject.id);
    if (!host) return [finding];
    const isRemovable = ephemeralHosts.isRemovable(host);
    // A machine that shuts down stops its engine first.
    if (finding.kind === 'ENGINE_DOWN' && isRemovable)
      return [{ ...finding, graceMs: Math.max(finding.graceMs, agentDetectionMs) }];
    if (!absenceKinds.has(finding.kind)) return [finding];
    if (isRemovable) return [];
    const reason = ephemeralHosts.findKeepReason(host.id);
    if (reason === null) return [finding];
    const note = `. It is ephemeral, but Skep keeps it, because ${reason}`;
    const causes = {
      cause: `${finding.cause}${note}`,
      ...(finding.briefCause && { briefCause: `${finding.briefCause}${note}` }),
    };
    const alternative = finding.alternative && { alternative: withForget(host, finding.alternative) };
    return [{ ...finding, ...causes, next: withForget(host, finding.next), ...alternative }];
  });
  const byCluster = groupBy(ephemeralHosts.listSharedOutages(), ({ cluster }) => cluster.id);
  for (const outages of byCluster.values()) {
    const waiting = outages.flatMap((outage) => outage.hosts);
    if (outages[0]) refined.push(describeSharedOutage(outages[0], waiting));
  }
  return refined;
};
