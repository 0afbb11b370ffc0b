// Records the changes that the first read after a gap finds in an engine's events, in place of the comparison's.
import type { NodeEventBuffer } from '../../../../protocol/results/cluster.ts';
import { externalActor } from '../../../audit/actor.ts';
import { diffValues } from '../../../platform/changes.ts';
import type { Transaction } from '../../../platform/database/database.ts';
import type { Change, Emit } from '../../../platform/events/event.ts';
import type { Cluster } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import type { Observation } from '../observe/observation.ts';
import { isSuperseded } from '../superseded.ts';
import { externalCause, toSetting } from './history-entry.ts';
import { dateLeaveBeforeJoin } from './leave-time.ts';
import { findMissedChanges, type MissedChange, type MissedChanges } from './missed-changes.ts';
import { recordNodeChanges } from './node-changes.ts';

/** `hostId` is the host whose engine had the events. */
export type GapFindings = MissedChanges & { clusterId: string; hostId: string; buffer: NodeEventBuffer };

const toAuditContent = ({ change, details }: MissedChange): { action: string; changes: Change[] } => {
  if (change === 'REMOVED') return { action: 'nodeRemoved', changes: [] };
  if (typeof change !== 'string') return { action: 'nodeChanged', changes: [change] };
  return {
    action: 'nodeAdded',
    changes: diffValues(null, { role: details?.role, availability: details?.availability }),
  };
};

export type GapRecovery = ReturnType<typeof createGapRecovery>;

/** @param onRecorded is called once the changes are committed. */
export const createGapRecovery = ({
  hosts,
  audit,
  onRecorded,
  clock,
}: Pick<ClusterDeps, 'hosts' | 'audit' | 'clock'> & {
  onRecorded: (findings: GapFindings) => Promise<void>;
}) => {
  const uncommitted = new WeakMap<Observation, GapFindings>();
  return {
    /**
     * Returns null unless the read ends a gap and has events.
     * @param nodes the cluster's nodes after this read.
     */
    record: async (
      tx: Transaction,
      emit: Emit,
      cluster: Cluster,
      nodes: Cluster['nodes'],
      { observation, ended, hostId }: { observation: Observation; ended: Date; hostId: string },
    ): Promise<MissedChanges | null> => {
      const { nodeEvents: buffer } = observation;
      if (!buffer || !cluster.swarm || !cluster.readError) return null;
      const missed = await findMissedChanges(tx.$sql, cluster, nodes, buffer.events, clock.now());
      for (const missedChange of missed.changes) {
        const { node, at, change, details } = missedChange;
        const cached = cluster.nodes.get(node.id);
        const isOld = cached !== undefined && isSuperseded(cached, nodes, at);
        recordNodeChanges(tx.$sql, hosts, { clusterId: cluster.id, node, at, isSuperseded: isOld }, [
          { change, details, cause: externalCause },
        ]);
        const host = change === 'JOINED' && hosts.findByNode(node.id);
        if (host) await dateLeaveBeforeJoin(tx.$sql, host);
        await audit.append(tx, emit, {
          ...toAuditContent(missedChange),
          phase: 'OBSERVED',
          actor: externalActor,
          clusterId: cluster.id,
          targets: [{ kind: 'NODE', id: node.id, name: node.hostname, ...(isOld && { isSuperseded: true }) }],
          input: {
            observedBetween: { from: cluster.observedAt, to: ended },
            versions: { from: cluster.nodes.get(node.id)?.version ?? null, to: node.version },
            // No event says when a label was set.
            ...((typeof change === 'string' || toSetting(change) !== 'LABELS') && { occurredAt: at }),
          },
        });
      }
      uncommitted.set(observation, { ...missed, clusterId: cluster.id, hostId, buffer });
      return missed;
    },
    /** Call it when the transaction of `record` is committed. */
    finish: async (observation: Observation): Promise<void> => {
      const findings = uncommitted.get(observation);
      if (findings) await onRecorded(findings);
    },
  };
};
