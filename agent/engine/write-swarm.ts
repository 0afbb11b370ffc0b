// Updates the swarm's spec by read-modify-write, and retries after a conflict.
import type { Engine } from './engine.ts';
import { retryOnConflict } from './retry-on-conflict.ts';

/** The response of GET /swarm. */
export type EngineSwarm = Awaited<ReturnType<Engine['swarm']>>;

/** The whole spec, and the flags of POST /swarm/update. */
export type SwarmWrite = { readonly spec: object; readonly rotate: Record<string, string> };

/**
 * Always sends the whole spec, because the engine resets omitted fields.
 *
 * @param change - returns the update, or null if none is needed
 * @returns the number of attempts, or 0 if no update was needed
 */
export async function writeSwarm(
  engine: Engine,
  change: (swarm: EngineSwarm) => SwarmWrite | null,
): Promise<number> {
  return await retryOnConflict(async (attempts) => {
    const current = await engine.swarm();
    const update = change(current);
    if (update === null) return 0;
    await engine.updateSwarm(current.Version.Index, update.spec, update.rotate);
    return attempts;
  });
}

/** `EncryptionConfig.AutoLockManagers` of a spec. */
export function isAutolocked(spec: object): boolean {
  return getSpecSection(spec, 'EncryptionConfig').AutoLockManagers === true;
}

/** A copy of a section of a spec, or an empty object if it is missing. */
export function getSpecSection(spec: object, section: string): Record<string, unknown> {
  const value: unknown = Object.entries(spec).find(([key]) => key === section)?.[1];
  return typeof value === 'object' && value !== null ? { ...value } : {};
}
