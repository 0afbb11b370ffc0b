// Attributes the holds and releases of pins. Agents decide these themselves, so no operation expects them.
import { LRUCache } from 'lru-cache';
import type { PinWrite } from '../../../../protocol/pin-writes.ts';
import { toHoldChange } from '../../../../shared/service-pins.ts';
import { protectionActor } from '../../../audit/actor.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Change } from '../../../platform/events/event.ts';
import type { Cluster } from '../cluster.ts';
import type { NodeDifference } from './compare.ts';
import type { Cause } from './history-entry.ts';

export type PinWrites = ReturnType<typeof createPinWrites>;

export const pinWriteActions = { hold: 'holdPins', release: 'releasePins' } as const;
export const pinWriteReasons = {
  hold: 'an old task may still write to the data',
  release: 'the old task has stopped',
} as const;

const maxKnownWrites = 10_000;

export const createPinWrites = (hosts: Pick<Hosts, 'findByMember'>) => {
  /** The highest version that an agent has written over, by node, service and action. */
  const versions = new LRUCache<string, number>({ max: maxKnownWrites });

  /** Such an agent reports its writes only when it is back. */
  const hasOfflineAgent = ({ nodes }: Cluster): boolean =>
    [...nodes.values()].some(({ id, role }) => {
      const host = role === 'MANAGER' ? hosts.findByMember(id) : null;
      return host?.report?.pinHoldNodeId === id && host.status !== 'CONNECTED';
    });

  return {
    /** Notes a write that an agent has announced or made. */
    note: ({ nodeId, services, action, version }: PinWrite): void => {
      for (const key of services.map((name) => `${nodeId} ${name} ${action}`))
        versions.set(key, Math.max(version, versions.get(key) ?? 0));
    },
    /** Returns null unless an agent has made the change. */
    explain: (cluster: Cluster, { before, after }: NodeDifference, change: Change): Cause | null => {
      const { serviceName, action } = toHoldChange(change) ?? {};
      if (!action || !before) return null;
      const isReported = (versions.get(`${after.id} ${serviceName} ${action}`) ?? -1) >= before.version;
      return isReported || hasOfflineAgent(cluster)
        ? {
            actor: protectionActor,
            action: pinWriteActions[action],
            reason: pinWriteReasons[action],
            operationId: null,
          }
        : null;
    },
  };
};
