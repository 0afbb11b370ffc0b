// Maintains the list of problems. It is refreshed when one of its sources changes, and when a grace period
// ends.

import type { RejectedAgents } from '../../hosts/agents/rejected-agents.ts';
import type { DataPathFaults } from '../../hosts/preflight/data-path-faults.ts';
import type { Operation } from '../../operations/operation.ts';
import type { Platform } from '../../platform/platform.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { createLatchedWakeSignal } from '../../platform/wake-signal.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import type { NodeChangeHistory } from '../../swarm/nodes/change-history.ts';
import type { DataTracker } from '../../swarm/services/data-tracker.ts';
import type { SwarmState } from '../../swarm/services/state.ts';
import type { TaskExplainer } from '../../swarm/services/task-explainer.ts';
import type { Declarations } from '../fleet/declarations.ts';
import type { Usage } from '../usage/usage.ts';
import {
  createServerCertificateDetector,
  detectNodeCertificates,
  type GetServerCertificate,
} from './detect-certificates.ts';
import { detectClusterProblems } from './detect-clusters.ts';
import { detectContainerProblems } from './detect-containers.ts';
import { detectDataProblems } from './detect-data.ts';
import { createDiskDetector, type DiagnoseDisk } from './detect-disks.ts';
import { detectFailoverProblems } from './detect-failover.ts';
import { detectHostProblems, detectNodeProblems } from './detect-hosts.ts';
import { createDrainedNodeDetector, deferToMaintenance, detectTemporaryChanges } from './detect-leftovers.ts';
import { createNetworkDetector } from './detect-network.ts';
import { createRiskDetector } from './detect-risks.ts';
import { detectServerProblems } from './detect-server.ts';
import { detectServiceProblems } from './detect-services.ts';
import { groupSymptoms, linkCauses } from './link-causes.ts';
import { compareProblems, type Finding, getProblemId, type Problem, type Symptom } from './problem.ts';
import { createProblemPublisher, loadPublishedProblems } from './publish.ts';
import type { Silences } from './silences.ts';

export type ProblemSources = Pick<ClusterDeps, 'clusters' | 'hosts'> & {
  state: SwarmState;
  explainTask: TaskExplainer;
  usage: Usage;
  declarations: Declarations;
  rejectedAgents: RejectedAgents;
  dataPathFaults: DataPathFaults;
  dataTracker: DataTracker;
  nodeChanges: NodeChangeHistory;
  silences: Silences;
  diagnoseDisk: DiagnoseDisk;
  getServerCertificate: GetServerCertificate;
};

export type Problems = Awaited<ReturnType<typeof createProblems>>;

const minIntervalMs = 100;
/** Changes that depend only on time are detected within this interval. */
const maxIntervalMs = 10_000;
/** Agents need this long to reconnect after a start. Until then, earlier problems are assumed to persist. */
const settleMs = 30_000;

export const createProblems = async ({
  db,
  events,
  clock,
  log,
  connectionGraceMs,
  agentUrls,
  ...sources
}: ProblemSources &
  Platform & {
    /** How long a lost connection is tolerated. */
    connectionGraceMs: number;
    agentUrls: readonly string[];
  }) => {
  const { clusters, hosts, state, explainTask, usage, declarations, rejectedAgents, dataTracker } = sources;
  /** The time from which agents can connect. */
  let startedAt = clock.now();
  const { wake, wait } = createLatchedWakeSignal(clock);
  const stopping = new AbortController();
  let open: ReadonlyMap<string, Problem> = await loadPublishedProblems(db);
  const publishChanges = createProblemPublisher(events, open);
  let sorted: readonly Problem[] = [...open.values()].sort(compareProblems);
  let symptoms: ReadonlyMap<string, readonly Symptom[]> = new Map();
  let transientIds: ReadonlySet<string> = new Set();
  const firstObservedAt = new Map<string, Date>();
  /** When each problem was last covered by another one. */
  const coveredAt = new Map<string, number>();
  const listeners: (() => void)[] = [];
  let auditUnavailableSince: Date | null = null;
  let listOpenOperations = (): readonly Operation[] => [];
  const risks = createRiskDetector({ state, clock, log, wake });
  const network = createNetworkDetector(sources);
  const detectDrainedNodes = createDrainedNodeDetector(sources.nodeChanges);
  const disks = createDiskDetector({ diagnoseDisk: sources.diagnoseDisk, usage, wake, clock, log });
  const detectServerCertificate = createServerCertificateDetector(sources.getServerCertificate);

  const collectFindings = async (now: Date): Promise<Finding[]> => {
    const findings = detectServerProblems(rejectedAgents.list(), auditUnavailableSince);
    findings.push(...detectServerCertificate(now));
    for (const cluster of clusters.list()) {
      if (cluster.dissolvedAt) continue;
      findings.push(
        ...detectClusterProblems(cluster, hosts, declarations.find(cluster.id), now, connectionGraceMs),
      );
      // There is no newer data for a cluster that cannot be read.
      if (cluster.readError) continue;
      for (const node of cluster.nodes.values())
        findings.push(...detectNodeProblems(cluster, node, hosts, connectionGraceMs));
      for (const [id, homes] of dataTracker.list(cluster.id))
        findings.push(...detectDataProblems(cluster, state.service(cluster.id, id), homes));
      findings.push(
        ...(await detectDrainedNodes(cluster, listOpenOperations())),
        ...detectTemporaryChanges(cluster, state.services(cluster.id), listOpenOperations()),
        ...risks.detect(cluster),
        ...detectNodeCertificates(cluster, now),
      );
      const context = { clusterId: cluster.id, explainTask, now, nodes: cluster.nodes };
      findings.push(
        ...(
          await detectServiceProblems(
            state.services(cluster.id),
            (id) => state.tasks(cluster.id, id),
            context,
          )
        ).map((finding) => deferToMaintenance(finding, listOpenOperations())),
      );
    }
    const getServiceTasks = (clusterId: string, service: string) =>
      !clusters.find(clusterId)?.readError && state.knowsTasks(clusterId, service)
        ? state.tasks(clusterId, service)
        : null;
    await mapInSlices(hosts.list(), (host) => {
      const hostUsage = {
        usage: usage.getHostUsage(host.id),
        clockAheadMs: usage.clockAheadMs(host.id),
        unreadableDisk: usage.getUnreadableDisk(host.id),
      };
      findings.push(
        ...detectHostProblems(host, hostUsage, connectionGraceMs),
        ...detectFailoverProblems(host, agentUrls),
        ...disks.detect(host),
      );
      findings.push(
        ...detectContainerProblems(host, usage.getHostTasks(host.id), getServiceTasks, connectionGraceMs),
      );
    });
    return network.addFindings(findings, now);
  };

  /**
   * Whether it is unknown if an earlier problem has ended, because its source is unreadable or has not been
   * read since the server started.
   */
  const isUnknown = ({ kind, clusterId, subject }: Problem, now: Date): boolean => {
    if (network.isUnknown({ kind, clusterId }, now.getTime() - startedAt.getTime() < settleMs)) return true;
    // This kind is derived from the stored report.
    if (kind === 'NO_FAILOVER') return false;
    // Agents reconnect gradually, and only then report their engines and disks.
    if (kind === 'TASK_PAUSED' || kind === 'TASK_LEFT_RUNNING')
      return now.getTime() - startedAt.getTime() < settleMs;
    if (subject.kind === 'HOST')
      return kind !== 'AGENT_SILENT' && now.getTime() - startedAt.getTime() < settleMs;
    const cluster = clusterId === null ? null : clusters.find(clusterId);
    if (!cluster || cluster.dissolvedAt) return false;
    if (kind === 'LOW_SPARE_CAPACITY' || kind === 'REPLICAS_ON_ONE_NODE')
      return cluster.readError !== null || !risks.hasResult(cluster.id);
    const wasRead = cluster.observedAt !== null && cluster.observedAt > startedAt;
    if (subject.kind === 'CLUSTER') return !wasRead && !cluster.readError;
    if (!wasRead || cluster.readError) return true;
    return subject.kind === 'SERVICE' && state.readAt(cluster.id).tasks === null;
  };

  /**
   * Recomputes the problems.
   * @returns the milliseconds until the next grace period ends.
   */
  const refresh = async (): Promise<number> => {
    const now = clock.now();
    const found = new Map<string, Problem>();
    const observedIds = new Set<string>();
    const covers: { id: string; by: string; graceMs: number }[] = [];
    let nextMs = maxIntervalMs;
    const pending: Problem[] = [];
    const transient = new Set<string>();
    const findings = linkCauses(await collectFindings(now), listOpenOperations(), sources);
    await mapInSlices(findings, ({ graceMs, topic, since, coveredBy, ...finding }) => {
      const id = getProblemId({ topic, ...finding });
      observedIds.add(id);
      if (coveredBy) covers.push({ id, by: coveredBy, graceMs });
      const before = open.get(id);
      const firstObserved = firstObservedAt.get(id) ?? now;
      firstObservedAt.set(id, firstObserved);
      // `since` comes from a manager's clock, which may be ahead of the server's.
      const sinceAt = since && since < firstObserved ? since : firstObserved;
      const dueMs = Math.max(sinceAt.getTime(), startedAt.getTime()) + graceMs - now.getTime();
      if (before && before.kind !== finding.kind && isUnknown(before, now)) found.set(id, before);
      else if (before || dueMs <= 0) found.set(id, { id, ...finding, since: before?.since ?? sinceAt });
      else {
        pending.push({ id, ...finding, since: sinceAt });
        nextMs = Math.min(nextMs, dueMs);
      }
      if (
        finding.kind === 'TASKS_MISSING' &&
        since &&
        since.getTime() + graceMs > now.getTime() &&
        graceMs > 0
      )
        transient.add(id);
    });
    for (const id of firstObservedAt.keys()) if (!observedIds.has(id)) firstObservedAt.delete(id);
    for (const [id, problem] of open)
      if (!observedIds.has(id) && isUnknown(problem, now)) found.set(id, problem);
    // A problem whose state is unknown can also cover another. Coverage lasts for one more grace period,
    // because an agent reports its engine later than the managers notice it.
    for (const { id, by, graceMs } of covers) {
      const problem = found.get(id);
      if (found.has(by)) coveredAt.set(id, now.getTime());
      const coveredForMs = (coveredAt.get(id) ?? Number.NEGATIVE_INFINITY) + graceMs - now.getTime();
      if (problem && (found.has(by) || coveredForMs > 0)) found.set(id, { ...problem, isCovered: true });
      if (coveredForMs > 0) nextMs = Math.min(nextMs, coveredForMs);
    }
    for (const id of coveredAt.keys()) if (!found.has(id)) coveredAt.delete(id);
    for (const [id, { silencedUntil: _, ...problem }] of found) {
      const until = sources.silences.findEnd(problem);
      found.set(id, until ? { ...problem, silencedUntil: until.toISOString() } : problem);
    }
    ({ grouped: open, symptoms } = groupSymptoms(
      found,
      pending,
      new Map(covers.map(({ id, by }) => [id, by])),
    ));
    transientIds = transient;
    sorted = [...open.values()].filter(({ isCovered }) => !isCovered).sort(compareProblems);
    for (const listener of listeners) listener();
    await publishChanges(sorted);
    return nextMs;
  };

  clusters.onChange(wake);
  events.reader.onCommitted((rows) => {
    if (rows.some(({ topic }) => topic === 'FLEET')) wake();
  });
  clusters.onForgotten(wake);
  clusters.onForgotten(risks.forget);
  dataTracker.onChange(wake);
  sources.silences.onChange(wake);
  hosts.onChange(wake);
  hosts.onRemove(wake);
  hosts.onRemove(disks.forget);
  rejectedAgents.onChange(wake);
  sources.dataPathFaults.onChange(wake);
  const unsubscribe = state.onChange(wake);
  let loop = Promise.resolve();
  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      const startMs = clock.monotonicMs();
      const nextMs = await refresh().catch((error: unknown) => {
        if (!stopping.signal.aborted) log.error({ err: error }, 'problems could not be looked for');
        return maxIntervalMs;
      });
      // A large cluster changes constantly, so refreshing is limited to a tenth of the time.
      const elapsedMs = clock.monotonicMs() - startMs;
      await clock.delay(Math.max(minIntervalMs, 10 * elapsedMs), stopping.signal);
      await wait(nextMs, stopping.signal);
    }
  };

  return {
    /** Returns the problems, most severe first. */
    list: (): readonly Problem[] => sorted,
    /** Also includes the problems that another one covers. */
    listAll: (): readonly Problem[] => [...open.values()],
    listSymptoms: (id: string): readonly Symptom[] => symptoms.get(id) ?? [],
    /** Whether a service is listed only until its new tasks, which are still on time, have started. */
    isTransient: (id: string): boolean => transientIds.has(id),
    onChange: (listener: () => void): void => void listeners.push(listener),
    /** Reports whether the latest change could be written to the audit log. */
    onAuditWrite: (succeeded: boolean): void => {
      auditUnavailableSince = succeeded ? null : (auditUnavailableSince ?? clock.now());
      wake();
    },
    /** Starts watching. Until then, the list is the one from the previous process. */
    start: (listOpen: typeof listOpenOperations): void => {
      listOpenOperations = listOpen;
      startedAt = clock.now();
      loop = run();
    },
    stop: async (): Promise<void> => {
      unsubscribe();
      stopping.abort();
      await loop;
    },
  };
};
