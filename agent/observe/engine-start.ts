// Identifies the current start of the engine, so that the server can tell a restart from a network outage.
import { randomUUID } from 'node:crypto';
import { stat } from 'node:fs/promises';
import type { EngineStartReport } from '../../protocol/report.ts';
import type { Clock } from '../../shared/clock.ts';
import type { Engine } from '../engine/engine.ts';

const retryMs = 5_000;

/**
 * The engine replaces its default bridge network at each start, except with live restore, which a swarm rules out
 * (moby daemon/daemon_unix.go, initNetworkController). It also replaces its socket, unless systemd owns that.
 */
async function readMarker(engine: Engine, socketPath: string): Promise<Omit<EngineStartReport, 'streamId'>> {
  const networks = await engine.builtinNetworks();
  const bridge = networks.find(({ Name, Scope }) => Name === 'bridge' && Scope === 'local');
  if (bridge) return { marker: bridge.Id, isReliable: true };
  const { ino, mtimeMs } = await stat(socketPath);
  return { marker: `${ino}:${mtimeMs}`, isReliable: false };
}

export function createEngineStartObserver({
  engine,
  socketPath,
  clock,
}: {
  engine: Engine;
  socketPath: string;
  clock: Clock;
}) {
  let latest: { report: EngineStartReport; streamEnded: AbortSignal } | undefined;
  return {
    /** Reads the marker once per event stream, because no stream outlives the engine. Never rejects. */
    onEventStreamOpen: async (streamEnded: AbortSignal): Promise<void> => {
      while (!streamEnded.aborted) {
        const marker = await readMarker(engine, socketPath).catch(() => null);
        if (marker && !streamEnded.aborted) {
          latest = { report: { ...marker, streamId: randomUUID() }, streamEnded };
          return;
        }
        await clock.delay(retryMs, streamEnded);
      }
    },
    /** Never waits for the engine: a manager without a leader takes 20 s to list networks. */
    observe: (): EngineStartReport | undefined => (latest?.streamEnded.aborted ? undefined : latest?.report),
  };
}
