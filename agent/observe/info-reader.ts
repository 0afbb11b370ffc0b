// Spares the engine of a worker most calls of GET /info, each of which costs it 6 to 9 ms.
import type { Clock } from '../../shared/clock.ts';
import type { Engine } from '../engine/engine.ts';
import type { EngineInfo } from '../engine/engine-schemas.ts';

/** @param isRoutine whether only the timer asks, so that nothing hints at a change. */
export type ReadInfo = (isRoutine: boolean) => Promise<EngineInfo>;

const maxAgeMs = 5_000;

/** A manager's info also shows whether the swarm has a leader, which a ping does not. */
const isActiveWorker = ({ Swarm }: EngineInfo): boolean =>
  Swarm.LocalNodeState === 'active' && !Swarm.ControlAvailable && !Swarm.Error;

/**
 * A routine read returns a worker's recent info if a ping shows that the engine is still an active worker. So a stopped
 * or hanging engine, a leave and a promotion are still noticed at the next poll.
 */
export function createInfoReader({ engine, clock }: { engine: Engine; clock: Clock }): ReadInfo {
  let cached: { info: EngineInfo; readAtMs: number } | undefined;
  /** Engines before 23.0 do not report their swarm state in a ping. */
  let versionWithoutState: string | undefined;

  return async (isRoutine) => {
    const last = cached;
    cached = undefined;
    if (isRoutine && last && clock.monotonicMs() - last.readAtMs < maxAgeMs) {
      const state = await engine.swarmState();
      if (state === undefined) versionWithoutState = last.info.ServerVersion;
      if (state === 'active/worker') {
        cached = last;
        return last.info;
      }
    }
    const readAtMs = clock.monotonicMs();
    const info = await engine.info();
    if (isActiveWorker(info) && info.ServerVersion !== versionWithoutState) cached = { info, readAtMs };
    return info;
  };
}
