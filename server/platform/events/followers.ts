// Event subscribers. Each reads at its own pace from its own position, and waits once it has caught up.
import { setImmediate } from 'node:timers/promises';
import { sliceMs } from '../time-slices.ts';
import type { EventPage, EventSubscription, FollowOptions, StoredEvent, Topic } from './event.ts';

export type Followers = {
  /** @param after the sequence number to resume from. */
  follow(options: Omit<FollowOptions, 'after'>, after: number): EventSubscription;
  /** Signals that there are new events. */
  notify(): void;
};

/** @param head returns the sequence number of the newest event. */
export const createFollowers = ({
  newestPage,
  page,
  head,
}: {
  /** Reads from memory. Returns null if only `page` can read the events. */
  newestPage: (topic: Topic, after: number, until: number) => EventPage | null;
  page: (topic: Topic, after: number, until: number) => Promise<EventPage>;
  head: () => number;
}): Followers => {
  /** The subscribers that have caught up. Each is called to check for new events. */
  const idlePollers = new Set<() => void>();
  let isScheduled = false;

  const follow: Followers['follow'] = ({ topic, matches, offer = () => false, onCaughtUp }, after) => {
    let seq = after;
    let events: readonly StoredEvent[] = [];
    let index = 0;
    let isStopped = false;
    let sliceEndMs = performance.now() + sliceMs;
    let wake = (): void => undefined;

    const setPage = (next: EventPage): void => {
      ({ events, to: seq } = next);
      index = 0;
    };
    /** Returns the next match in the current page. It is not consumed until `index` advances. */
    const nextMatch = (): StoredEvent | undefined => {
      for (; index < events.length; index += 1) {
        const event = events[index];
        if (event && matches(event)) return event;
      }
      return undefined;
    };
    /** Resolves when there is an event that `offer` did not take. */
    const wait = (): Promise<void> =>
      new Promise((resolve, reject) => {
        const poll = (): void => {
          try {
            const newest = newestPage(topic, seq, head());
            if (newest === null) {
              wake();
              return;
            }
            setPage(newest);
            for (let event = nextMatch(); event; event = nextMatch()) {
              if (!offer(event)) break;
              index += 1;
            }
            if (index < events.length || seq < head()) wake();
            else onCaughtUp?.(seq);
          } catch (error) {
            idlePollers.delete(poll);
            reject(error);
          }
        };
        wake = () => {
          idlePollers.delete(poll);
          resolve();
        };
        idlePollers.add(poll);
      });

    return {
      next: async () => {
        while (!isStopped) {
          // A subscriber that is catching up must not block the event loop. With many fields, one page takes seconds.
          const isBehind = index < events.length || seq < head();
          if (isBehind && performance.now() >= sliceEndMs) {
            await setImmediate();
            if (isStopped) break;
            sliceEndMs = performance.now() + sliceMs;
          }
          const event = nextMatch();
          index += 1;
          if (event) return event;
          if (seq < head()) setPage(newestPage(topic, seq, head()) ?? (await page(topic, seq, head())));
          else {
            await wait();
            sliceEndMs = performance.now() + sliceMs;
          }
        }
        return null;
      },
      stop: () => {
        isStopped = true;
        wake();
      },
    };
  };

  return {
    follow,
    notify: () => {
      if (isScheduled || idlePollers.size === 0) return;
      isScheduled = true;
      // Defer delivery, or the next write would wait until everything is sent.
      void setImmediate().then(() => {
        isScheduled = false;
        for (const poll of idlePollers) poll();
      });
    },
  };
};
