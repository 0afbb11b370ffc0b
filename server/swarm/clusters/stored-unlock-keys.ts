// Stores a new unlock key, encrypted, until someone with secret:reveal has read it. Only revealUnlockKey may read it.
import { createHash } from 'node:crypto';
import { createLoop } from '../../platform/loop.ts';
import type { Platform } from '../../platform/platform.ts';
import type { Seal } from '../../platform/seal.ts';
import { type Cluster, maxElectionMs, type StoredUnlockKey } from './cluster.ts';
import type { Clusters } from './registry.ts';
import { isAutolocked } from './settings.ts';

export type StoredUnlockKeys = ReturnType<typeof createStoredUnlockKeys>;

/** The key outlasts its first reveal, because that response may be lost, or saved to the wrong place. */
const retentionAfterRevealMs = 10 * 60_000;
const pruneIntervalMs = 5_000;

export const toSealContext = (clusterId: string): string => `unlock key ${clusterId}`;

/** Returns the digest by which agents report the key. */
export const hashUnlockKey = (unlockKey: string): string =>
  createHash('sha256').update(unlockKey).digest('hex');

/** Whether the last read of the cluster shows another key, or none. */
const isReplaced = ({ swarm, observedAt }: Cluster, stored: StoredUnlockKey): boolean => {
  if (!swarm || !observedAt) return false;
  if (isAutolocked(swarm.spec) && (swarm.unlockKeyDigest ?? stored.digest) === stored.digest) return false;
  // A leader that is cut off shows the previous key for a few seconds, with a lower version. If the version
  // stays lower, the swarm was restored from a copy.
  return (
    swarm.version >= stored.specVersion || observedAt.getTime() - stored.storedAt.getTime() > maxElectionMs
  );
};

const isObsolete = (cluster: Cluster, now: Date): boolean => {
  const { storedUnlockKey: stored, dissolvedAt } = cluster;
  if (!stored) return false;
  const isExpired =
    stored.revealedAt !== null && now.getTime() - stored.revealedAt.getTime() >= retentionAfterRevealMs;
  return isExpired || dissolvedAt !== null || isReplaced(cluster, stored);
};

export const createStoredUnlockKeys = ({
  db,
  clusters,
  seal,
  clock,
  log,
}: Pick<Platform, 'db' | 'clock' | 'log'> & { clusters: Clusters; seal: Seal }) => {
  /** The condition is checked in the write queue, so that a key that was stored in the meantime stays. */
  const removeIf = (clusterId: string, condition: (cluster: Cluster) => boolean): Promise<void> =>
    clusters.change(clusterId, async (cluster, tx) => {
      if (!cluster.storedUnlockKey || !condition(cluster)) return null;
      await tx.storedUnlockKey.deleteMany({ where: { clusterId } });
      return { storedUnlockKey: null };
    });

  const isObsoleteNow = (cluster: Cluster): boolean => isObsolete(cluster, clock.now());
  const loop = createLoop({
    intervalMs: pruneIntervalMs,
    onError: (err) => log.warn({ err }, 'a stored unlock key was not deleted'),
    clock,
  });
  loop.start(async () => {
    for (const { id } of clusters.list().filter(isObsoleteNow)) await removeIf(id, isObsoleteNow);
  });
  clusters.onChange((cluster) => {
    if (isObsoleteNow(cluster)) loop.wake();
  });

  const has = (clusterId: string): boolean => {
    const cluster = clusters.find(clusterId);
    return Boolean(cluster?.storedUnlockKey && !isObsoleteNow(cluster));
  };

  return {
    has,
    /** @param specVersion the version of the swarm in a read that showed this key. */
    save: (clusterId: string, unlockKey: string, specVersion: number): Promise<void> =>
      clusters.change(clusterId, async (_, tx) => {
        const stored = {
          digest: hashUnlockKey(unlockKey),
          specVersion,
          storedAt: clock.now(),
          revealedAt: null,
        };
        const keySealed = seal.encrypt(unlockKey, toSealContext(clusterId));
        await tx.storedUnlockKey.deleteMany({ where: { clusterId } });
        await tx.storedUnlockKey.create({ data: { clusterId, keySealed, ...stored } });
        return { storedUnlockKey: stored };
      }),
    /** Returns null if no key is stored, it is due for deletion, or another server key encrypted it. */
    read: async (clusterId: string): Promise<string | null> => {
      const row = await db.read.storedUnlockKey.findUnique({ where: { clusterId } });
      return row && has(clusterId) ? seal.decrypt(row.keySealed, toSealContext(clusterId)) : null;
    },
    /** Starts the time until deletion, if this is the stored key and its first reveal. */
    markRevealed: (clusterId: string, unlockKey: string): Promise<void> =>
      clusters.change(clusterId, async ({ storedUnlockKey: stored }, tx) => {
        if (stored?.digest !== hashUnlockKey(unlockKey) || stored.revealedAt !== null) return null;
        const revealedAt = clock.now();
        await tx.storedUnlockKey.updateMany({ where: { clusterId }, data: { revealedAt } });
        return { storedUnlockKey: { ...stored, revealedAt } };
      }),
    stop: loop.stop,
  };
};
