// Decides from the usage that agents report whether the disk of a node is full.
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import type { DiskFault } from '../../../swarm/clusters/health/node-faults.ts';
import type { HostUsage, Usage } from '../../inspect/usage/usage.ts';

/** A disk is full below both an amount and a share, so that neither a large nor a small one is full too early. */
const minFreeBytes = 256 * 2 ** 20;
const minFreeInodes = 2_000;
const minFreeRatio = 0.02;
/** A full disk needs this many times the minimum to count as free again. */
const recoveryFactor = 2;
/** Agents report every 10 seconds, so two readings must agree. */
const confirmAfterMs = 15_000;

type DiskAmounts = Pick<HostUsage, 'diskUsedBytes' | 'diskTotalBytes' | 'inodesUsed' | 'inodesTotal'>;

export const isDiskFull = (amounts: DiskAmounts, wasFull: boolean): boolean => {
  const isExhausted = (used: number | null, total: number | null, minFree: number): boolean =>
    used !== null &&
    total !== null &&
    total - used < (wasFull ? recoveryFactor : 1) * Math.min(minFree, minFreeRatio * total);
  return (
    isExhausted(amounts.diskUsedBytes, amounts.diskTotalBytes, minFreeBytes) ||
    isExhausted(amounts.inodesUsed, amounts.inodesTotal, minFreeInodes)
  );
};

export type DiskDeps = Pick<ClusterDeps, 'hosts' | 'clock'> & {
  usage: Pick<Usage, 'getLiveHostUsage' | 'getUnreadableDisk'>;
};

export type DiskTracker = ReturnType<typeof createDiskTracker>;

/** Tracks the nodes of one cluster. */
export const createDiskTracker = ({ hosts, usage, clock }: DiskDeps) => {
  /** Since when the disk of a node has been full without a fault, by node id. */
  let fullSinceMs = new Map<string, number>();

  /** A full disk can stop the agent or the engine, so the fault stays while there is no reading. */
  const isFull = ({ id, faults }: ObservedNode): boolean => {
    const [host, wasFull] = [hosts.findByMember(id), faults?.disk !== undefined];
    if (!host || host.status === 'REVOKED') return false;
    const amounts = usage.getLiveHostUsage(host.id);
    if (!amounts || (amounts.diskTotalBytes === null && !usage.getUnreadableDisk(host.id))) return wasFull;
    return isDiskFull(amounts, wasFull);
  };

  return {
    /** Returns the faults that have started or ended, by node id. */
    update: ({ nodes }: Cluster): Map<string, DiskFault | null> => {
      const [previous, nowMs] = [fullSinceMs, clock.monotonicMs()];
      const faults = new Map<string, DiskFault | null>();
      fullSinceMs = new Map();
      for (const node of nodes.values()) {
        const hasFault = node.faults?.disk !== undefined;
        if (isFull(node) === hasFault) continue;
        if (hasFault) {
          faults.set(node.id, null);
          continue;
        }
        const sinceMs = previous.get(node.id) ?? nowMs;
        fullSinceMs.set(node.id, sinceMs);
        if (nowMs - sinceMs >= confirmAfterMs)
          faults.set(node.id, { cause: 'DISK_FULL', since: clock.now().toISOString() });
      }
      return faults;
    },
  };
};
