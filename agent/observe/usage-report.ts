// Tells the server how full this host is, as often as the server asks for.
import type { Clock } from '../../shared/clock.ts';
import type { Session } from '../link/link.ts';
import type { Log } from '../log.ts';
import type { ReadUsage } from './usage.ts';

const leastMs = 1_000;
const afterFailureMs = 60_000;

export function createTellUsage({ read, clock, log }: { read: ReadUsage; clock: Clock; log: Log }): {
  attached(session: Session): void;
  detached(): void;
} {
  let connection = new AbortController();
  let loggedPath: string | undefined;

  const tell = async (session: Session, { signal }: AbortController): Promise<void> => {
    while (!signal.aborted) {
      let waitMs = afterFailureMs;
      try {
        const told = await read();
        if (told.unreadableDisk && told.unreadableDisk.path !== loggedPath)
          log.warn({ ...told.unreadableDisk }, 'cannot read the usage of the disk with this folder');
        loggedPath = told.unreadableDisk?.path;
        const { nextInMs } = await session.ask('usage', { ...told, clockMs: clock.now().getTime() });
        if (nextInMs >= leastMs) waitMs = nextInMs;
      } catch (error) {
        if (signal.aborted) return;
        log.debug(
          { error: error instanceof Error ? error.message : String(error) },
          'the usage was not taken',
        );
      }
      await clock.delay(waitMs, signal);
    }
  };

  return {
    attached: (session) => {
      connection.abort();
      connection = new AbortController();
      void tell(session, connection);
    },
    detached: () => connection.abort(),
  };
}
