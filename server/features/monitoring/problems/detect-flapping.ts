// Detects a node that keeps dropping out. The warning has the id of the node's other problems, so all its short
// outages are one problem and one notification.
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Operation } from '../../../operations/operation.ts';
import { mutationStep, type NextStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { findEngineFault } from '../../../swarm/clusters/health/host-faults.ts';
import { parseSwarmSettings } from '../../../swarm/clusters/settings.ts';
import { findOutageManagerId, mapNodesInMaintenance } from '../../../swarm/nodes/in-maintenance.ts';
import { type DetectedProblem, getProblemId, type Problem } from './problem.ts';

const minOutages = 3;
/** A node's outages are forgotten when this long has passed without a new one. */
const resetMinutes = 30;
const suggestedHeartbeatSeconds = 20;

type Outages = { count: number; rebootCount: number; firstAt: Date; lastAt: Date };
type NodeHistory = {
  /** Whether the node was Ready since it was last Down. */
  hasRecovered: boolean;
  absentSince: Date | null;
  /** The boot id of its host before the outage that was counted last, until the host reports another. */
  bootIdBefore: string | null;
  /** The boot id of its host when the node was last Ready. */
  readyBootId: string | null;
  outages: Outages | null;
};

const recordState = (
  before: NodeHistory | undefined,
  { status: { state } }: ObservedNode,
  bootId: string | null,
  isExplained: boolean,
  now: Date,
): NodeHistory => {
  const { hasRecovered = false, absentSince = null, outages = null } = before ?? {};
  const recent = outages && now.getTime() - outages.lastAt.getTime() < resetMinutes * 60_000 ? outages : null;
  const isNewOutage = state === 'DOWN' && hasRecovered && !isExplained;
  const counted = isNewOutage
    ? { rebootCount: 0, firstAt: now, ...recent, count: (recent?.count ?? 0) + 1, lastAt: now }
    : recent;
  const bootIdBefore = (isNewOutage ? before?.readyBootId : before?.bootIdBefore) ?? null;
  const hasRebooted = bootIdBefore !== null && bootId !== null && bootId !== bootIdBefore;
  return {
    hasRecovered: state === 'READY' || (hasRecovered && state !== 'DOWN'),
    absentSince: state === 'READY' ? null : (absentSince ?? now),
    bootIdBefore: hasRebooted ? null : bootIdBefore,
    readyBootId: state === 'READY' ? bootId : (before?.readyBootId ?? null),
    outages: counted && hasRebooted ? { ...counted, rebootCount: counted.rebootCount + 1 } : counted,
  };
};

/**
 * A promoted node that the managers cannot connect to restarts until its port is open, and its host's problem says so.
 * Its engine shows the error only part of the time.
 */
const hasBlockedPromotion = ({ role, managerStatus }: ObservedNode, host: Host | null): boolean =>
  (role === 'MANAGER' && !managerStatus) ||
  (host !== null && findEngineFault(host) === 'MANAGER_PORT_BLOCKED');

/** In a tie the restarts win, because they are the more serious reason. */
const isMostlyRebooted = ({ count, rebootCount }: Outages): boolean => 2 * rebootCount >= count;

const describeOutages = (outages: Outages): string => {
  const { count, rebootCount } = outages;
  if (rebootCount === 0) return `it missed its heartbeats and was Down ${count} times`;
  const restarts = `its machine restarted ${rebootCount === 1 ? 'once' : `${rebootCount} times`}`;
  const stalls = `it missed its heartbeats ${count - rebootCount} times`;
  return `${isMostlyRebooted(outages) ? restarts : `${stalls}, and ${restarts}`}. It was Down ${count} times`;
};

/** A longer heartbeat period helps against short stalls, but not against restarts. */
const suggestFix = (cluster: Cluster, hostname: string, outages: Outages): NextStep => {
  if (isMostlyRebooted(outages))
    return nextStep(
      `Check its power and its automatic updates. On ${hostname}, read the end of the log before the last restart`,
      'journalctl --boot -1 --lines 50',
    );
  return parseSwarmSettings(cluster.swarm?.spec ?? {}).heartbeatPeriodSeconds < suggestedHeartbeatSeconds
    ? mutationStep(
        'Check its load and network. To tolerate short stalls, but notice real failures later',
        skep.updateCluster(
          cluster.name,
          { 'dispatcher-heartbeat': `${suggestedHeartbeatSeconds}s` },
          { cluster: cluster.id, heartbeatPeriodSeconds: suggestedHeartbeatSeconds },
        ),
      )
    : nextStep(
        `Check its load and network, and read the engine’s log on ${hostname}`,
        'journalctl --unit docker',
      );
};

const toFinding = (cluster: Cluster, { id, hostname }: ObservedNode, outages: Outages): DetectedProblem => {
  const { count, rebootCount } = outages;
  return {
    topic: 'node',
    kind: 'NODE_FLAPPING',
    severity: 'WARNING',
    clusterId: cluster.id,
    subject: { kind: 'NODE', id, name: hostname },
    what: `${hostname} keeps dropping out`,
    since: outages.firstAt,
    outageCount: count,
    ...(rebootCount > 0 && { rebootCount }),
    cause: `${describeOutages(outages)}, and Docker replaces its tasks each time. This warning ends ${resetMinutes} minutes after the last time`,
    next: suggestFix(cluster, hostname, outages),
    graceMs: 0,
  };
};

/** The warning replaces the node's other problem, so it has to say that the node is down and how to bring it back. */
const withCurrentOutage = (warning: DetectedProblem, down: DetectedProblem): DetectedProblem => ({
  ...warning,
  what: `${down.what}, and keeps dropping out`,
  cause: `${down.cause}. In all, ${warning.cause}`,
  next: down.next,
  alternative: warning.next,
});

/**
 * @param connectionGraceMs an outage that lasts longer is reported as usual, also for such a node.
 * @param published the problems of the previous process, whose counts continue.
 */
export const createFlappingDetector = (
  connectionGraceMs: number,
  published: Iterable<Problem>,
  startedAt: Date,
  hosts: Pick<Hosts, 'findByMember'>,
) => {
  let histories = new Map<string, NodeHistory>();
  for (const { subject, outageCount: count, rebootCount = 0, since: firstAt } of published)
    if (count !== undefined)
      histories.set(subject.id, {
        hasRecovered: false,
        absentSince: null,
        bootIdBefore: null,
        readyBootId: null,
        outages: { count, rebootCount, firstAt, lastAt: startedAt },
      });

  /** Returns the findings with these warnings in place of the short outages that they stand for. */
  return (
    findings: DetectedProblem[],
    clusters: readonly Cluster[],
    operations: readonly Operation[],
    now: Date,
  ): DetectedProblem[] => {
    const inMaintenance = mapNodesInMaintenance(operations);
    const previous = histories;
    histories = new Map();
    const warnings = new Map<string, DetectedProblem>();
    const absentIds = new Set<string>();
    for (const cluster of clusters.filter(({ dissolvedAt }) => !dissolvedAt)) {
      // After a manager outage, any node may reconnect too late.
      const hasPlannedOutage = findOutageManagerId(cluster, inMaintenance) !== undefined;
      for (const node of cluster.nodes.values()) {
        // A drained worker is being maintained by hand, whereas managers are often drained for good.
        const isPlanned =
          hasPlannedOutage ||
          inMaintenance.has(node.id) ||
          (node.availability === 'DRAIN' && !node.managerStatus);
        const host = hosts.findByMember(node.id);
        const isExplained = isPlanned || hasBlockedPromotion(node, host);
        const history = recordState(
          previous.get(node.id),
          node,
          host?.report?.bootId || null,
          isExplained,
          now,
        );
        histories.set(node.id, history);
        const { outages, absentSince } = history;
        if (!outages || outages.count < minOutages) continue;
        if (absentSince && now.getTime() - absentSince.getTime() >= connectionGraceMs) continue;
        const warning = toFinding(cluster, node, outages);
        const id = getProblemId(warning);
        const down = findings.find((finding) => finding.kind === 'NODE_DOWN' && getProblemId(finding) === id);
        warnings.set(id, down ? withCurrentOutage(warning, down) : warning);
        if (absentSince) absentIds.add(node.id);
      }
    }
    if (warnings.size === 0) return findings;
    const others = findings.flatMap((finding): DetectedProblem[] => {
      if (warnings.has(getProblemId(finding))) return [];
      const { unavailableNodeIds = [], coveredBy } = finding;
      // Errors are never listed under a warning, so the node's services wait until it counts as down.
      if (unavailableNodeIds.length > 0 && unavailableNodeIds.every((id) => absentIds.has(id)))
        return [{ ...finding, graceMs: Number.POSITIVE_INFINITY }];
      // While the node is Ready, its warning does not explain a problem of its agent or engine.
      const cover = warnings.get(coveredBy ?? '');
      return [cover && !absentIds.has(cover.subject.id) ? { ...finding, coveredBy: null } : finding];
    });
    return [...others, ...warnings.values()];
  };
};
