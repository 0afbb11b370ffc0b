// Decides when a broken path counts as used by services, which turns its note into an error.
import { toDirectionKey } from '../../hosts/preflight/data-path-faults.ts';
import { type AttachedNetwork, listNetworksBetween } from './attachments.ts';
import type { Path } from './blame.ts';

/** Returns the networks that use a path, or null if the tasks are unknown. */
export type ListNetworks = (path: Path) => readonly string[] | null;

type Retests = {
  request: (path: Path) => void;
  /** Whether the path has a loss that can be tested, and that no probe since that time has found again. */
  isPending: (path: Path, sinceMs: number) => boolean;
};

/** A path stays in use between two tasks of a service that keeps restarting. */
const usageLifetimeMs = 60_000;

/**
 * A path that comes into use may have just been repaired, so it counts as unused until a new probe has found the loss
 * again, within these limits. Probes can wait for other checks, and can be inconclusive.
 */
const minRetestWaitMs = 30_000;
const maxRetestWaitMs = 300_000;

/** Returns a function to call for each assessment of one cluster. */
export const createUsageTracker = (retests: Retests) => {
  const lastUsage = new Map<string, { networks: readonly string[]; atMs: number }>();
  const lastUnused = new Map<string, { atMs: number; usedSinceMs?: number }>();

  const isAwaitingRetest = (path: Path, nowMs: number): boolean => {
    const unused = lastUnused.get(toDirectionKey(path));
    if (!unused) return false;
    unused.usedSinceMs ??= nowMs;
    if (nowMs - unused.atMs < minRetestWaitMs || retests.isPending(path, unused.usedSinceMs)) return true;
    lastUnused.delete(toDirectionKey(path));
    return false;
  };

  /**
   * @param readAttached is called only if a path is broken or suspected.
   * @param suspects the paths with an unconfirmed loss. A probe from before a repair can still confirm it.
   */
  return (
    readAttached: () => AttachedNetwork[] | null,
    suspects: readonly Path[],
    nowMs: number,
  ): ListNetworks => {
    for (const [key, { atMs }] of lastUsage) if (nowMs - atMs >= usageLifetimeMs) lastUsage.delete(key);
    for (const [key, { atMs }] of lastUnused) if (nowMs - atMs >= maxRetestWaitMs) lastUnused.delete(key);
    let attached: AttachedNetwork[] | null | undefined;
    const listCurrent: ListNetworks = ({ from, to }) => {
      if (attached === undefined) attached = readAttached();
      return attached && listNetworksBetween(attached, from, to);
    };
    for (const path of suspects) {
      const key = toDirectionKey(path);
      if (!lastUsage.has(key) && listCurrent(path)?.length === 0) lastUnused.set(key, { atMs: nowMs });
    }
    return (path) => {
      const [key, networks] = [toDirectionKey(path), listCurrent(path)];
      if (networks?.length) lastUsage.set(key, { networks, atMs: nowMs });
      const recent = lastUsage.get(key)?.networks ?? networks;
      if (recent?.length === 0) {
        lastUnused.set(key, { atMs: nowMs });
        return [];
      }
      if (!isAwaitingRetest(path, nowMs)) return recent;
      retests.request(path);
      return [];
    };
  };
};
