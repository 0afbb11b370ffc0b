// Caches recently read nodes, so that an update can use the cached version without another read.
import type { EngineNode } from './engine.ts';
import { nodeSchema } from './engine-schemas.ts';

/** Stale entries are harmless, because the engine rejects an update that names an old version. */
export type NodeCache = ReturnType<typeof createNodeCache>;

const defaultTtlMs = 1000;

/** @param keptMs - how long entries are cached; older ones have probably changed */
export function createNodeCache({ keptMs = defaultTtlMs }: { keptMs?: number } = {}) {
  let cache = new Map<string, unknown>();
  /** The version of each node that the server received in a command result. */
  const reported = new Map<string, number>();
  /** The number of events still expected for each node: each update by this agent causes one. */
  const ownEvents = new Map<string, number>();
  let timer: NodeJS.Timeout | undefined;
  const scheduleExpiry = (): void => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      cache.clear();
      reported.clear();
      ownEvents.clear();
    }, keptMs).unref();
  };
  return {
    /** Replaces the cache with a fresh list of all nodes. */
    replaceAll: (nodes: readonly { readonly ID: string }[]): void => {
      cache = new Map(nodes.map((node) => [node.ID, node]));
      scheduleExpiry();
    },
    /** Caches one node. @param isReported - the server receives it in a command result */
    cacheNode: (node: EngineNode, isReported = false): void => {
      // Adding a node must not extend the life of the other entries.
      if (cache.size + reported.size === 0) scheduleExpiry();
      cache.set(node.ID, node);
      if (isReported) reported.set(node.ID, node.Version.Index);
    },
    /** Whether the server receives this version of the node in a command result. */
    isReported: ({ ID, Version }: EngineNode): boolean => reported.get(ID) === Version.Index,
    /** Notes that the agent is about to update this node and read it back. */
    expectOwnEvent: (id: string): void => {
      if (cache.size + reported.size + ownEvents.size === 0) scheduleExpiry();
      ownEvents.set(id, (ownEvents.get(id) ?? 0) + 1);
    },
    /** Consumes one expected event. Call it once for each event of the node, and once for a failed update. */
    consumeOwnEvent: (id: string): boolean => {
      const pending = ownEvents.get(id) ?? 0;
      ownEvents.set(id, Math.max(0, pending - 1));
      return pending > 0;
    },
    /** Removes the entry, because the caller's update makes it stale. */
    take: (id: string): EngineNode | undefined => {
      const { data } = nodeSchema.safeParse(cache.get(id));
      cache.delete(id);
      return data;
    },
  };
}
