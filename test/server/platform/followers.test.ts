import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { StoredEvent } from '../../../server/platform/events/event.ts';
import { createFollowers } from '../../../server/platform/events/followers.ts';

/** Subscribes to one page of past events, with a clock that only the test advances. */
const replay = (count: number) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const events = Array.from({ length: count }, (_, index) => ({ seq: index + 1 }) as StoredEvent);
  const page = { events, to: count };
  const followers = createFollowers({ newestPage: () => page, page: async () => page, head: () => count });
  return followers.follow({ topic: 'NODE', matches: () => true }, 0);
};

it('lets other work run within a page of expensive events, and keeps their order', async () => {
  const subscription = replay(4);
  const order: unknown[] = [];
  void setImmediate().then(() => order.push('other work'));
  for (let count = 0; count < 4; count++) {
    order.push((await subscription.next())?.seq);
    vi.advanceTimersByTime(6);
  }
  expect(order).toEqual([1, 2, 'other work', 3, 4]);
});

it('delivers nothing to a subscriber that is stopped while other work runs', async () => {
  const subscription = replay(2);
  await subscription.next();
  vi.advanceTimersByTime(100);
  const next = subscription.next();
  subscription.stop();
  expect(await next).toBeNull();
});
