// Networks as the managers have them. The engine answers with its local ones alone, or with "not found", when no manager
// answers it (moby daemon/server/router/network/network_routes.go): neither may be taken for the truth.
import { setImmediate } from 'node:timers/promises';
import type * as z from 'zod/mini';
import type { Engine } from '../engine/engine.ts';
import type { networkShape } from '../engine/engine-shapes.ts';
import type { networksShape } from '../engine/network-shapes.ts';
import { CommandFailure } from './failure.ts';

/** A read that took longer may have waited for a leader in vain, although there is one again. */
const promptMs = 1_000;
const maximumReads = 5;

/**
 * All networks of the swarm.
 * @throws CommandFailure NO_LEADER and the like: they could not be read
 */
export async function swarmNetworks(engine: Engine): Promise<z.infer<typeof networksShape>> {
  let before: string | null = null;
  for (let reads = 0; reads < maximumReads; reads++) {
    const began = performance.now();
    const networks = await engine.swarmNetworks();
    const isPrompt = performance.now() - began < promptMs;
    // Tells what is wrong with the managers.
    await engine.swarm();
    const ids = networks
      .map(({ Id }) => Id)
      .sort()
      .join();
    // A slow engine says the same again.
    if (isPrompt || ids === before) return networks;
    before = ids;
  }
  throw new CommandFailure('FAILED', 'NO_LEADER', 'two reads of the networks gave different lists');
}

type Network = z.infer<typeof networkShape>;

interface Looked {
  /** Reads that begin in the next turn, by what they look for: services of a stack name the same networks at once. */
  readonly next: Map<string, Promise<Network>>;
  /** By id: it never changes. */
  readonly drivers: Map<string, string>;
}
const lookedByEngine = new WeakMap<Engine, Looked>();
const maxDrivers = 10_000;

function lookedFor(engine: Engine): Looked {
  const looked = lookedByEngine.get(engine) ?? { next: new Map(), drivers: new Map() };
  lookedByEngine.set(engine, looked);
  return looked;
}

function readNetwork(engine: Engine, ref: string): Promise<Network> {
  const { next, drivers } = lookedFor(engine);
  const shared = next.get(ref);
  if (shared) return shared;
  const read = setImmediate().then(async () => {
    next.delete(ref);
    const network = await engine.network(ref);
    if (drivers.size >= maxDrivers) drivers.clear();
    drivers.set(network.Id, network.Driver);
    return network;
  });
  next.set(ref, read);
  return read;
}

/** The driver of a network by id or name; null: the managers know none. @throws as `findNetwork` */
export async function driverOf(engine: Engine, ref: string): Promise<string | null> {
  return lookedFor(engine).drivers.get(ref) ?? (await findNetwork(engine, ref))?.Driver ?? null;
}

/**
 * A network by id, name or prefix; null: the managers know none.
 * @throws CommandFailure NO_LEADER and the like: it could not be read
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
