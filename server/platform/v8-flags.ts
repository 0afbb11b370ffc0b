// The V8 flags of the server. Node cannot take them from NODE_OPTIONS, so they are set at run time.
import { setFlagsFromString } from 'node:v8';

/**
 * V8 would spend a second of CPU and 100 MB on optimizing Prisma's query compiler. It runs only once for each kind of
 * query, because Prisma caches its plans.
 */
export const startupFlags: readonly string[] = ['--no-wasm-tier-up', '--no-wasm-dynamic-tiering'];

export const heapGrowthFlag = '--heap-growing-percent=30';

/** Call it before the database opens. */
export const setStartupFlags = (): void => {
  for (const flag of startupFlags) setFlagsFromString(flag);
};

/**
 * On a machine with much memory, V8 lets the heap grow to four times its live size between collections, so the
 * copies of finished large requests pile up. This costs CPU for the rest of the process, so a server calls it only
 * once it receives a large request or fleet document.
 */
export const limitHeapGrowth = (): void => setFlagsFromString(heapGrowthFlag);
