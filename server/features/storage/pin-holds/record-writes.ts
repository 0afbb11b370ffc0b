// Records the holds and releases of pins that the managers' agents report from their journals.

import type { PinWrite } from '../../../../protocol/pin-writes.ts';
import { protectionActor } from '../../../audit/actor.ts';
import {
  type PinWrites,
  pinWriteActions,
  pinWriteReasons,
} from '../../../swarm/clusters/changes/pin-writes.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';

type RecordDeps = Pick<ClusterDeps, 'hosts' | 'clusters' | 'events' | 'audit'> & { pinWrites: PinWrites };

/** An agent repeats a report whose response it has missed, so each write is recorded once by its id. */
export const recordPinWrites = async (
  { hosts, clusters, events, audit, pinWrites }: RecordDeps,
  hostId: string,
  reported: readonly PinWrite[],
): Promise<void> => {
  const host = hosts.find(hostId);
  if (!host) return;
  // A host must not add records to the log of another cluster.
  const writes = reported.filter(({ cluster }) =>
    host.memberships.some(({ clusterId }) => clusterId === cluster),
  );
  for (const write of writes) pinWrites.note(write);
  const settled = writes.filter(({ outcome }) => outcome !== null);
  if (settled.length === 0) return;
  await events.transact(async (tx, emit) => {
    const recorded = await tx.auditRecord.findMany({
      where: {
        actorId: protectionActor.id,
        action: { in: Object.values(pinWriteActions) },
        requestId: { in: settled.map(({ id }) => id) },
      },
      select: { requestId: true },
    });
    for (const { id, at, cluster, action, nodeId, services, outcome } of settled) {
      if (recorded.some(({ requestId }) => requestId === id)) continue;
      await audit.append(tx, emit, {
        phase: 'OBSERVED',
        action: pinWriteActions[action],
        actor: protectionActor,
        clusterId: cluster,
        targets: [
          { kind: 'NODE', id: nodeId, name: clusters.find(cluster)?.nodes.get(nodeId)?.hostname ?? nodeId },
          { kind: 'HOST', id: host.id, name: host.name },
        ],
        reason: pinWriteReasons[action],
        input: { services, journaledAt: new Date(at).toISOString(), isConfirmed: outcome === 'DONE' },
        requestId: id,
      });
    }
  });
};
