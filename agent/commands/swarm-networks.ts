// Reads networks as the managers have them. If no manager responds, the engine returns only its local
// networks or "not found" (moby daemon/server/router/network/network_routes.go), so neither result can be
// trusted by itself.
import { setImmediate } from 'node:timers/promises';
import type * as z from 'zod/mini';
import type { Engine } from '../engine/engine.ts';
import type { networkSchema } from '../engine/engine-schemas.ts';
import type { networksSchema } from '../engine/network-schemas.ts';
import { CommandFailure } from './failure.ts';

/** A slower read may have timed out waiting for a leader, even if there is one again now. */
const fastReadMs = 1_000;
const maxReads = 5;

/**
 * Returns all networks of the swarm.
 * @throws CommandFailure, such as NO_LEADER, if they could not be read
 */
export async function readSwarmNetworks(engine: Engine): Promise<z.infer<typeof networksSchema>> {
  let previousIds: string | null = null;
  for (let reads = 0; reads < maxReads; reads++) {
    const startedAt = performance.now();
    const networks = await engine.swarmNetworks();
    const isFast = performance.now() - startedAt < fastReadMs;
    // This throws if the managers have a problem.
    await engine.swarm();
    const ids = networks
      .map(({ Id }) => Id)
      .sort()
      .join();
    // If a second read has the same result, the engine is merely slow.
    if (isFast || ids === previousIds) return networks;
    previousIds = ids;
  }
  throw new CommandFailure('FAILED', 'NO_LEADER', 'two reads of the networks gave different lists');
}

type Network = z.infer<typeof networkSchema>;

interface NetworkCache {
  /**
   * Reads that start in the next event loop iteration, by reference. They are shared, because the services of
   * a stack look up the same networks at once.
   */
  readonly pendingReads: Map<string, Promise<Network>>;
  /** Drivers by network id. A network's driver never changes. */
  readonly drivers: Map<string, string>;
}
const cacheByEngine = new WeakMap<Engine, NetworkCache>();
const maxDrivers = 10_000;

function getCache(engine: Engine): NetworkCache {
  const cache = cacheByEngine.get(engine) ?? { pendingReads: new Map(), drivers: new Map() };
  cacheByEngine.set(engine, cache);
  return cache;
}

function readNetwork(engine: Engine, ref: string): Promise<Network> {
  const { pendingReads, drivers } = getCache(engine);
  const shared = pendingReads.get(ref);
  if (shared) return shared;
  const read = setImmediate().then(async () => {
    pendingReads.delete(ref);
    const network = await engine.network(ref);
    if (drivers.size >= maxDrivers) drivers.clear();
    drivers.set(network.Id, network.Driver);
    return network;
  });
  pendingReads.set(ref, read);
  return read;
}

/**
 * Returns the driver of a network by id or name, or null if the managers have no such network.
 * @throws like `findNetwork`
 */
export async function findNetworkDriver(engine: Engine, ref: string): Promise<string | null> {
  return getCache(engine).drivers.get(ref) ?? (await findNetwork(engine, ref))?.Driver ?? null;
}

/**
 * Finds a network by id, name or prefix. Returns null if the managers have none.
 * @throws CommandFailure, such as NO_LEADER, if it could not be read
 */
export async function findNetwork(engine: Engine, ref: string): Promise<Network | null> {
  const find = async () =>
    await readNetwork(engine, ref).catch((error: unknown) => {
      if (isNotFound(error)) return null;
      throw error;
    });
  const found = await find();
  if (found !== null) return found;
  await engine.swarm();
  return await find();
}

export function isNotFound(error: unknown): boolean {
  return error instanceof CommandFailure && /not found/.test(error.message);
}
