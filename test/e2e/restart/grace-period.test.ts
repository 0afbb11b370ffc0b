// How long a server that has just become active expects its agents back.
import { afterEach, expect, it, vi } from 'vitest';
import { createReconnects } from '../../../server/hosts/agents/reconnects.ts';
import { createClock } from '../../../shared/clock.ts';

afterEach(() => void vi.useRealTimers());

it.each([
  { after: 'a restart', isTakeover: false, seconds: 12 },
  { after: 'a takeover', isTakeover: true, seconds: 42 },
])('waits $seconds seconds for an absent agent after $after', ({ isTakeover, seconds }) => {
  vi.useFakeTimers();
  const host = { id: 'absent', status: 'DISCONNECTED' };
  const reconnects = createReconnects({
    hosts: { list: () => [host], find: () => host } as never,
    agentConnections: { onOpen: () => undefined } as never,
    isTakeover,
    clock: createClock(),
  });
  vi.advanceTimersByTime(seconds * 1_000 - 1);
  expect(reconnects.isPending(() => true)).toBe(true);
  vi.advanceTimersByTime(1);
  expect(reconnects.isPending(() => true)).toBe(false);
});
