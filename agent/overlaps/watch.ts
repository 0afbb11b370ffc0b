// Looks for overlaps whenever a task's container starts or ends, and sends each one until the server has it.
import { uptime } from 'node:os';
import { maxOverlapsPerRequest } from '../../protocol/overlaps.ts';
import type { Clock } from '../../shared/clock.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import type { EngineEvent } from '../engine/engine-schemas.ts';
import type { Session } from '../link/connection-loop.ts';
import type { Log } from '../log.ts';
import { type ScanDeps, scanOverlaps } from './scan.ts';

/** The events of this time share one scan. */
const scanPauseMs = 250;
const retryMs = 5_000;
/** A server of an earlier version refuses every report. */
const refusalRetryMs = 60_000;

export function createOverlapWatcher({
  clock,
  log,
  signal,
  readBootTimeMs = () => Date.now() - Math.round(uptime() * 1_000),
  ...deps
}: Omit<ScanDeps, 'readBootTimeMs'> & Partial<ScanDeps> & { clock: Clock; log: Log }) {
  const { store } = deps;
  /** The services with unhandled events. Null stands for all. */
  let dueNames: Set<string> | null = null;
  const exitTimesMs = new Map<string, number>();
  let isScanning = false;
  let session: Session | undefined;
  let isSending = false;
  let cancelRetry = (): void => {};

  const send = async (): Promise<void> => {
    const receiver = session;
    const unsent = store.get()?.overlaps.filter(({ isSent }) => !isSent) ?? [];
    if (!receiver || isSending || unsent.length === 0 || signal.aborted) return;
    cancelRetry();
    isSending = true;
    let delayMs = 0;
    try {
      for (let start = 0; start < unsent.length; start += maxOverlapsPerRequest) {
        const batch = unsent.slice(start, start + maxOverlapsPerRequest);
        const overlaps = batch.map(({ containerIds: _, isSent: __, ...overlap }) => overlap);
        const { deferredIds } = await receiver.ask('overlaps', { overlaps });
        if (deferredIds.length > 0) delayMs = retryMs;
        const state = store.get();
        if (!state || signal.aborted) return;
        // An overlap that has ended meanwhile is another object, and is sent again.
        const accepted = new Set(batch.filter(({ id }) => !deferredIds.includes(id)));
        store.save({
          ...state,
          overlaps: state.overlaps.map((overlap) =>
            accepted.has(overlap) ? { ...overlap, isSent: true } : overlap,
          ),
        });
      }
    } catch (error) {
      log.debug({ error: getErrorMessage(error) }, 'the overlaps were not taken');
      delayMs = receiver === session ? refusalRetryMs : 0;
    } finally {
      isSending = false;
    }
    if (session && !signal.aborted) cancelRetry = clock.after(delayMs, () => void send());
  };

  const scanWhileDue = async (): Promise<void> => {
    while (dueNames?.size !== 0 && !signal.aborted) {
      const names = dueNames;
      dueNames = new Set();
      const exitedIds = [...exitTimesMs.keys()];
      try {
        await scanOverlaps({ ...deps, readBootTimeMs, signal }, names, exitTimesMs);
        for (const id of exitedIds) exitTimesMs.delete(id);
        void send();
        await clock.delay(scanPauseMs, signal);
      } catch (error) {
        log.debug({ error: getErrorMessage(error) }, 'the containers were not checked for overlaps');
        dueNames = null;
        await clock.delay(retryMs, signal);
      }
    }
    isScanning = false;
  };
  const scanSoon = (): void => {
    if (isScanning) return;
    isScanning = true;
    void scanWhileDue();
  };

  return {
    /** Events may have been lost before a stream opens, so all services are scanned. */
    onEventStreamOpen: (): void => {
      dueNames = null;
      scanSoon();
    },
    onEvent: ({ Action, Actor, timeNano }: EngineEvent): void => {
      const name = Actor.Attributes['com.docker.swarm.service.name'];
      const isWriter = (): boolean =>
        isScanning || !!store.get()?.containers.some(({ id }) => id === Actor.ID);
      if (!name || !(Action === 'start' || (Action === 'die' && isWriter()))) return;
      if (Action === 'die' && timeNano) exitTimesMs.set(Actor.ID, Math.floor(timeNano / 1e6));
      dueNames?.add(name);
      scanSoon();
    },
    attached: (next: Session): void => {
      session = next;
      void send();
    },
    detached: (): void => {
      session = undefined;
      cancelRetry();
    },
  };
}
