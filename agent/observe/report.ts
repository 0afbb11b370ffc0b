// Sends what the agent sees of its host, whenever it changed.

import type { HostReport } from '../../protocol/report.ts';
import type { Clock } from '../../shared/clock.ts';
import { failpoint } from '../failpoints.ts';
import type { Session } from '../link/link.ts';
import type { Log } from '../log.ts';
import { engineFailureFields, type Observe } from './observe.ts';

/** Between two looks: one costs the engine 6 to 9 ms (GET /info). */
const intervalMs = 1000;
const brokeOff = engineFailureFields({
  code: 'ENGINE_UNREACHABLE',
  message: 'the engine ended its stream of events',
});
const soonMs = 250;

export function createReporter({ observe, clock, log }: { observe: Observe; clock: Clock; log: Log }) {
  let session: Session | undefined;
  let lastSent: string | undefined;
  let isBroken = false;
  let current: Promise<void> = Promise.resolve();
  let next: Promise<void> | undefined;

  const send = async (report: HostReport): Promise<void> => {
    const content = JSON.stringify(report);
    const receiver = session;
    if (receiver === undefined || content === lastSent) return;
    await failpoint('report.beforeSend');
    await receiver.ask('report', report);
    // Another connection may have begun meanwhile: it has not been told yet.
    if (receiver === session) lastSent = content;
  };

  const lookOnce = async (): Promise<void> => {
    if (session === undefined) return;
    const wasBroken = isBroken;
    isBroken = false;
    try {
      const seen = await observe();
      await send(
        wasBroken && seen.engine !== null
          ? { ...seen, engine: null, ...brokeOff, swarm: null, kernel: null }
          : seen,
      );
    } catch (error) {
      isBroken ||= wasBroken && session !== undefined;
      log.warn({ error: error instanceof Error ? error.message : String(error) }, 'the report was not taken');
    }
  };

  const look = (): Promise<void> => {
    next ??= current.then(() => {
      next = undefined;
      current = lookOnce();
      return current;
    });
    return next;
  };

  let cancelSoon: (() => void) | undefined;
  const cancel = clock.every(intervalMs, () => void look());
  return {
    /** Looks, and sends what it sees whatever was sent before. Resolves when the server has it, or could not be told. */
    attached: (next: Session): Promise<void> => {
      session = next;
      lastSent = undefined;
      return look();
    },
    detached: (): void => {
      session = undefined;
      isBroken = false;
    },
    /**
     * The engine broke off what it was telling: it stops, or is gone. The server hears that it was away even when it is back
     * before anybody can look, as with systemd's socket, which takes connections all the while. Not kept for a later
     * connection: by then nobody knows any more what it would be taken for.
     */
    broke: (): void => {
      isBroken = session !== undefined;
      void look();
    },
    /** Look now: something has just happened. Many calls at once are one look, begun after the last of them. */
    look: (): void => void look(),
    /** Look in a moment: what happened is told otherwise, and the engine is to have its time for whoever acts on it. */
    lookSoon: (): void => {
      cancelSoon ??= clock.after(soonMs, () => {
        cancelSoon = undefined;
        void look();
      });
    },
    stop: (): void => {
      cancel();
      cancelSoon?.();
    },
  };
}
