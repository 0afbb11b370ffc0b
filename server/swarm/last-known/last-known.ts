// Provides the last known state of a cluster whose managers cannot be read. Guards, changes and problems never
// use it.
import type { Network } from '../../../protocol/results/networks.ts';
import type { AnnotatedService } from '../../../protocol/results/services.ts';
import { Failure } from '../../platform/failure.ts';
import type { SwarmState } from '../services/state.ts';
import {
  loadState,
  networksKey,
  parseKey,
  readContents,
  readMarks,
  toServiceKey,
  valuesSuffix,
} from './rows.ts';
import { createSaver, type SaveDeps } from './save.ts';

export type LastKnown = Awaited<ReturnType<typeof createLastKnown>>;

export const createLastKnown = async (deps: SaveDeps) => {
  const { db, clusters, state, withValues } = deps;
  const { noteService, noteNetworks, findNotedNetworks, findUnsaved, stop } = await createSaver(deps);
  /** A stored state is loaded when it is first needed, and dropped when the cluster was read again. */
  const loaded = new Map<string, Promise<SwarmState | null>>();
  const isInMemory = (clusterId: string): boolean => state.readAt(clusterId).tasks !== null;
  state.onChange((clusterId) => {
    if (!state.hasFailed(clusterId)) loaded.delete(clusterId);
  });
  clusters.onForgotten((clusterId) => void loaded.delete(clusterId));

  const getState = async (clusterId: string): Promise<SwarmState | null> => {
    if (isInMemory(clusterId)) return state;
    const loading =
      loaded.get(clusterId) ??
      loadState(deps, clusterId).catch((error: unknown) => {
        loaded.delete(clusterId);
        throw error;
      });
    loaded.set(clusterId, loading);
    return (await loading) ?? (state.readAt(clusterId).services ? state : null);
  };

  return {
    noteService,
    noteNetworks,
    stop,
    /** Whether the values of environment variables and driver options are known. The setting may have changed. */
    hasValues: async (clusterId: string): Promise<boolean> =>
      withValues &&
      [...(await readMarks(deps, clusterId))].every(([key, mark]) => {
        const { kind, serviceId } = parseKey(key);
        return kind !== 'service' || mark.endsWith(valuesSuffix) || findUnsaved(clusterId, serviceId);
      }),
    /** Returns the state in memory, or after a restart the stored one. Null if the cluster was never read. */
    getState,
    /**
     * Returns the result of `readLive`, or of `readStale` if the managers cannot be read.
     * @throws Failure of `readLive` if no state is known, or if the agents do not allow the read.
     */
    readWithFallback: async <Result>(
      clusterId: string,
      readLive: () => Promise<Result>,
      readStale: (known: SwarmState) => Result | Promise<Result>,
    ): Promise<Result> => {
      // A manager without a leader needs 20 seconds to fail.
      const early = clusters.find(clusterId)?.readError ? await getState(clusterId) : null;
      if (early) return readStale(early);
      try {
        return await readLive();
      } catch (error) {
        const known = error instanceof Failure && error.code !== 'NOT_ALLOWED' && (await getState(clusterId));
        if (!known) throw error;
        return readStale(known);
      }
    },
    /** Returns services as the engine last did. It checks no permission. */
    readEngineServices: async (clusterId: string, ids: readonly string[]): Promise<AnnotatedService[]> => {
      const unsaved = ids.map((id) => findUnsaved(clusterId, id)).filter((service) => !!service);
      const keys = ids.filter((id) => !findUnsaved(clusterId, id)).map(toServiceKey);
      const stored = await readContents<AnnotatedService>(deps, clusterId, keys);
      return [...unsaved, ...stored.map(({ content }) => content)];
    },
    /** Returns the networks with their driver options, or null if none are stored. It checks no permission. */
    readNetworks: async (clusterId: string): Promise<Network[] | null> =>
      findNotedNetworks(clusterId) ??
      (await readContents<Network[]>(deps, clusterId, [networksKey]))[0]?.content ??
      null,
    /** Returns the networks, secrets or configs as the watcher last stored them, which is without values. */
    listObjects: async <Item>(clusterId: string, kind: 'NETWORK' | 'SECRET' | 'CONFIG'): Promise<Item[]> =>
      (await db.read.swarmObject.findMany({ where: { clusterId, kind } })).map(({ seenJson }) =>
        JSON.parse(seenJson),
      ),
  };
};
