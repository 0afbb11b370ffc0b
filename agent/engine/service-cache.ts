// Caches the recently read services of a stack, so that an update can use the cached version without another read.
import type { EngineService } from './engine.ts';

/** Stale entries are harmless, because the engine rejects an update that names an old version. */
export type ServiceCache = ReturnType<typeof createServiceCache>;

const ttlMs = 1000;

export function createServiceCache() {
  const cache = new Map<string, EngineService>();
  let timer: NodeJS.Timeout | undefined;
  return {
    setAll: (services: readonly EngineService[]): void => {
      for (const service of services) cache.set(service.ID, service);
      clearTimeout(timer);
      timer = setTimeout(() => cache.clear(), ttlMs).unref();
    },
    /** Removes the entry, because the caller's update makes it stale. */
    take: (id: string): EngineService | undefined => {
      const service = cache.get(id);
      cache.delete(id);
      return service;
    },
  };
}
