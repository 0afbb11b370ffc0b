// Reports this host's resource usage at the interval that the server requests.
import type { Clock } from '../../shared/clock.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import type { Session } from '../link/connection-loop.ts';
import type { Log } from '../log.ts';
import type { ReadUsage } from './usage.ts';

const minIntervalMs = 1_000;
const retryDelayMs = 60_000;

export function createUsageReporter({ read, clock, log }: { read: ReadUsage; clock: Clock; log: Log }): {
  attached(session: Session): void;
  detached(): void;
} {
  let connection = new AbortController();
  let loggedPath: string | undefined;

  const reportLoop = async (session: Session, { signal }: AbortController): Promise<void> => {
    while (!signal.aborted) {
      let waitMs = retryDelayMs;
      try {
        const usage = await read();
        if (usage.unreadableDisk && usage.unreadableDisk.path !== loggedPath)
          log.warn({ ...usage.unreadableDisk }, 'cannot read the usage of the disk with this folder');
        loggedPath = usage.unreadableDisk?.path;
        const { nextInMs } = await session.ask('usage', { ...usage, clockMs: clock.now().getTime() });
        if (nextInMs >= minIntervalMs) waitMs = nextInMs;
      } catch (error) {
        if (signal.aborted) return;
        log.debug({ error: getErrorMessage(error) }, 'the usage was not taken');
      }
      await clock.delay(waitMs, signal);
    }
  };

  return {
    attached: (session) => {
      connection.abort();
      connection = new AbortController();
      void reportLoop(session, connection);
    },
    detached: () => connection.abort(),
  };
}
