// Sends binary data through a channel over simulated links, on a fake clock.
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createChannel, parseBinaryFrame } from '../../protocol/channel.ts';

const chunk = Buffer.alloc(256 * 1024);
const windowBytes = 4 * 2 ** 20;

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

/** The link buffers without limit, as a proxy can. `maxQueueMs` is how long a heartbeat would have waited in it. */
const sendFor = async (durationMs: number, link: { bytesPerMs: number; roundTripMs: number }) => {
  let [idleAt, maxQueueMs, ackedBytes, unackedBytes, maxUnackedBytes] = [0, 0, 0, 0, 0];
  const send = ({ length }: string | Buffer): void => {
    idleAt = Math.max(idleAt, performance.now()) + length / link.bytesPerMs;
    const queueMs = idleAt - performance.now();
    maxQueueMs = Math.max(maxQueueMs, queueMs);
    unackedBytes += length;
    maxUnackedBytes = Math.max(maxUnackedBytes, unackedBytes);
    setTimeout(() => {
      ackedBytes += length;
      unackedBytes -= length;
      channel.receive({ channel: 'c', took: 1 }, 0);
    }, queueMs + link.roundTripMs);
  };
  const channel = createChannel<Buffer>('c', send, windowBytes);
  const writing = (async () => {
    while (await channel.write(chunk));
  })();
  await vi.advanceTimersByTimeAsync(durationMs);
  channel.end();
  await writing;
  return { bytesPerMs: ackedBytes / durationMs, maxQueueMs, maxUnackedBytes };
};

test('the window grows to fill a fast link with a long round trip, but not beyond its limit', async () => {
  const { bytesPerMs, maxUnackedBytes } = await sendFor(1_000, { bytesPerMs: 125_000, roundTripMs: 50 });
  expect(bytesPerMs).toBeGreaterThan(40_000);
  expect(maxUnackedBytes).toBeLessThan(windowBytes + 2 * chunk.length);
});

test('on a link of 1 Mbit/s, a heartbeat waits for one chunk at most', async () => {
  const { bytesPerMs, maxQueueMs } = await sendFor(120_000, { bytesPerMs: 125, roundTripMs: 50 });
  expect(bytesPerMs).toBeGreaterThan(110);
  expect(maxQueueMs).toBeLessThan((1.1 * chunk.length) / 125);
});

test('a binary frame keeps its data until it has been sent', async () => {
  const received: string[] = [];
  const channel = createChannel<Buffer>('c', async (frame) => {
    await Promise.resolve();
    received.push(String(parseBinaryFrame(frame)?.data));
  });
  await channel.write(Buffer.from('one'));
  await Promise.all(['two', 'six'].map((text) => channel.write(Buffer.from(text))));
  await channel.write(Buffer.from('x'));
  expect(received).toEqual(['one', 'two', 'six', 'x']);
});
