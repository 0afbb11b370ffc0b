// Polls the host and sends its report whenever it changes.

import type { HostReport } from '../../protocol/report.ts';
import type { Clock } from '../../shared/clock.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import { failpoint } from '../failpoints.ts';
import type { Session } from '../link/connection-loop.ts';
import type { Log } from '../log.ts';
import { engineFailureFields, type ObserveHost } from './observe.ts';

const intervalMs = 1000;
/** A fast clock does not make a poll cheaper, so this much real time stays between two polls. */
const minRealIntervalMs = 250;
const streamEndedFields = engineFailureFields({
  code: 'ENGINE_UNREACHABLE',
  message: 'the engine ended its stream of events',
});
const pollSoonDelayMs = 250;

export function createReporter({ observe, clock, log }: { observe: ObserveHost; clock: Clock; log: Log }) {
  let session: Session | undefined;
  let lastSent: string | undefined;
  let isBroken = false;
  let current: Promise<void> = Promise.resolve();
  let next: Promise<void> | undefined;
  /** Whether only the timer has asked for the next poll. */
  let isNextRoutine = true;

  const send = async (report: HostReport): Promise<void> => {
    const content = JSON.stringify(report);
    const receiver = session;
    if (receiver === undefined || content === lastSent) return;
    await failpoint('report.beforeSend');
    await receiver.ask('report', report);
    // A new connection may have opened meanwhile, and it has not received this report.
    if (receiver === session) lastSent = content;
  };

  const pollOnce = async (isRoutine: boolean): Promise<void> => {
    if (session === undefined) return;
    const wasBroken = isBroken;
    isBroken = false;
    try {
      const report = await observe({ isRoutine });
      await send(
        wasBroken && report.engine !== null
          ? { ...report, engine: null, ...streamEndedFields, swarm: null, kernel: null }
          : report,
      );
    } catch (error) {
      isBroken ||= wasBroken && session !== undefined;
      log.warn({ error: getErrorMessage(error) }, 'the report was not taken');
    }
  };

  const poll = ({ isRoutine = false } = {}): Promise<void> => {
    isNextRoutine = isRoutine && (next === undefined || isNextRoutine);
    next ??= current.then(() => {
      next = undefined;
      current = pollOnce(isNextRoutine);
      return current;
    });
    return next;
  };

  let cancelSoon: (() => void) | undefined;
  const cancel = clock.every(
    clock.workTimeoutMs(intervalMs, minRealIntervalMs),
    () => void poll({ isRoutine: true }),
  );
  return {
    /**
     * Polls and sends a report even if it is unchanged. Resolves when the server has received it or sending
     * has failed.
     */
    attached: (next: Session): Promise<void> => {
      session = next;
      lastSent = undefined;
      return poll();
    },
    detached: (): void => {
      session = undefined;
      isBroken = false;
    },
    /**
     * Called when the engine ends its event stream, because it is stopping or gone. The outage is reported
     * even if the engine is back before the next poll, as with systemd's socket, which accepts connections
     * throughout. It is not carried over to a later connection, where it could be misinterpreted.
     */
    onEventStreamEnd: (): void => {
      isBroken = session !== undefined;
      void poll();
    },
    /** Polls now. Concurrent calls share one poll, which starts after the last of them. */
    poll: (): void => void poll(),
    /** Polls now, and resolves when the server has received any change. */
    flush: (): Promise<void> => poll(),
    /**
     * Polls after a short delay. The change is already reported another way, and the engine should first
     * serve the requests that react to it.
     */
    pollSoon: (): void => {
      cancelSoon ??= clock.after(pollSoonDelayMs, () => {
        cancelSoon = undefined;
        void poll();
      });
    },
    stop: (): void => {
      cancel();
      cancelSoon?.();
    },
  };
}
