// Stores the diagnosis of each node once it has lasted, and publishes it as an event of that node.
import type { Host } from '../../hosts/host.ts';
import { diffValues } from '../../platform/changes.ts';
import { mapInSlices, yieldToEventLoop } from '../../platform/time-slices.ts';
import { toNodeScalars } from '../clusters/changes/record-differences.ts';
import { type Cluster, getReportedHealth, type ObservedNode } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { diagnoseNode } from '../clusters/health/diagnose-node.ts';
import {
  agentGraceMs,
  getDetectionMs,
  getHealthDelayMs,
  isSameFault,
} from '../clusters/health/health-delays.ts';
import type { Diagnosis, NodeHealth } from '../clusters/health/node-health.ts';
import { getEarliest, getElapsedMs } from './period.ts';
import type { AbsenceTracker } from './track-absences.ts';

/** A diagnosis that differs from the stored one. `differsSince` also counts the ones before it. */
type Candidate = { cause: Diagnosis['cause']; since: Date; differsSince: Date };

/** The nodes of one transaction. Each blocks other callers for about a quarter of a millisecond. */
const maxBatchSize = 50;

/** @param isAwaited whether the host's agent may still be reconnecting, or has not reported since. */
export const createHealthTracker = ({
  clusters,
  hosts,
  managers,
  absences,
  isAwaited,
  clock,
}: Pick<ClusterDeps, 'clusters' | 'hosts' | 'managers' | 'clock'> & {
  absences: AbsenceTracker;
  isAwaited: (host: Host) => boolean;
}) => {
  /** By node id. */
  let candidates = new Map<string, Candidate>();

  /** An agent that has connected to this server and gone again is not reconnecting after the server's start. */
  const isReconnecting = (host: Host | null): boolean =>
    host !== null && isAwaited(host) && (host.status === 'CONNECTED' || !absences.list().has(host.id));

  /** An agent that timed out was silent for a while before the server noticed it. */
  const findSilenceStart = (host: Host | null, now: Date): Date => {
    const absence = host?.status === 'DISCONNECTED' ? absences.list().get(host.id) : undefined;
    return absence?.hasTimedOut && !absence.end && getElapsedMs(absence.start.at, now) < agentGraceMs
      ? absence.start.at
      : now;
  };

  /**
   * People reboot a drained node, and then wait until it is healthy. An agent that has not connected to this server
   * yet keeps its delay, so that a restart of the server sends no event.
   */
  const hasLostAgentWhileDrained = ({ availability, health }: ObservedNode, host: Host | null): boolean =>
    availability === 'DRAIN' &&
    health.state === 'HEALTHY' &&
    host?.status === 'DISCONNECTED' &&
    absences.list().has(host.id);

  /**
   * After a quick reboot, the managers still list the node as Ready from before. Its engine becomes active only when it
   * has registered with them again.
   */
  const isStartingWhileDrained = ({ availability }: ObservedNode, host: Host | null): boolean =>
    availability === 'DRAIN' &&
    host !== null &&
    (!absences.isReporting(host) || host.report?.swarm?.localState !== 'ACTIVE');

  /** Returns the node's next health, or null if the stored one stays for now. */
  const findChange = (
    cluster: Cluster,
    node: ObservedNode,
    previous: ReadonlyMap<string, Candidate>,
    hasConnectedManager: boolean,
  ): NodeHealth | null => {
    if (cluster.unrecordedSince) {
      const reported = getReportedHealth(cluster, node);
      return reported === node.health ? null : reported;
    }
    const diagnosis = diagnoseNode(cluster, node, hosts);
    const { state, cause } = diagnosis;
    if (state === node.health.state && cause === node.health.cause) return null;
    const [now, host, before] = [clock.now(), hosts.findByMember(node.id), previous.get(node.id)];
    if (state === 'HEALTHY' && isStartingWhileDrained(node, host)) return null;
    const since =
      before && isSameFault(before.cause, cause)
        ? getEarliest(before.since, now)
        : findSilenceStart(host, now);
    const differsSince = getEarliest(before?.differsSince ?? since, now);
    candidates.set(node.id, { cause, since, differsSince });
    // Docker has already waited before it lists a node as Down, but the agent's connection may be outdated.
    if (state === 'DOWN' && node.status.state === 'DOWN' && node.health.state !== 'DOWN') {
      const isCauseCertain = cause !== 'NO_HEARTBEAT' && !isReconnecting(host);
      return { state, cause: isCauseCertain ? cause : 'MISSING', since: since.toISOString() };
    }
    const delayMs = hasLostAgentWhileDrained(node, host)
      ? 0
      : getHealthDelayMs(diagnosis, { cluster, node, host }, hasConnectedManager);
    const isDue = getElapsedMs(since, now) >= delayMs && !isReconnecting(host);
    // A node whose cause keeps changing must not stay healthy.
    if (!isDue && getElapsedMs(differsSince, now) < 3 * getDetectionMs(cluster)) return null;
    candidates.delete(node.id);
    return { ...diagnosis, since: state === node.health.state ? node.health.since : since.toISOString() };
  };

  const publish = (clusterId: string, changes: readonly (readonly [string, NodeHealth])[]): Promise<void> =>
    clusters.change(clusterId, async (cluster, _, emit) => {
      const nodes = new Map(cluster.nodes);
      for (const [id, health] of changes) {
        const before = nodes.get(id);
        if (!before) continue;
        const after = { ...before, health };
        const toComparable = ({ health: { state, cause } }: ObservedNode) => ({ health: { state, cause } });
        nodes.set(id, after);
        await emit({
          topic: 'NODE',
          kind: 'UPDATED',
          clusterId,
          subjectId: id,
          before: toNodeScalars(before),
          after: toNodeScalars(after),
          changes: diffValues(toComparable(before), toComparable(after)),
          operationId: null,
        });
      }
      return { nodes };
    });

  const publishInBatches = async (
    clusterId: string,
    changes: Parameters<typeof publish>[1],
  ): Promise<void> => {
    for (let start = 0; start < changes.length && clusters.find(clusterId); start += maxBatchSize) {
      await publish(clusterId, changes.slice(start, start + maxBatchSize));
      await yieldToEventLoop();
    }
  };

  return {
    /** Stores the health that a server reports while it cannot write, for each node that lacks it. */
    storeUnrecorded: async (unrecordedSince: Date): Promise<void> => {
      for (const cluster of clusters.list()) {
        const changes = [...cluster.nodes.values()].flatMap((node) => {
          const health = getReportedHealth({ ...cluster, unrecordedSince }, node);
          return health === node.health ? [] : [[node.id, health] as const];
        });
        await publishInBatches(cluster.id, changes);
      }
    },
    /** @returns whether all nodes are healthy, with no other diagnosis pending. */
    updateAll: async (): Promise<boolean> => {
      let areAllHealthy = true;
      const previous = candidates;
      candidates = new Map();
      for (const cluster of clusters.list()) {
        const hasConnectedManager = managers.listConnected(cluster).length > 0;
        const changes: [string, NodeHealth][] = [];
        await mapInSlices(cluster.nodes.values(), (node) => {
          const health = findChange(cluster, node, previous, hasConnectedManager);
          if (health) changes.push([node.id, health]);
          areAllHealthy &&= !health && node.health.state === 'HEALTHY';
        });
        await publishInBatches(cluster.id, changes);
      }
      return areAllHealthy && candidates.size === 0;
    },
  };
};
