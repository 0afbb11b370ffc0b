// Runs subscribers in a separate process and counts the frames that they receive.
import { until } from '../test/support/until.ts';
import type { MeasureContext } from './measure.ts';
import { startPeer } from './peer.ts';
import type { SubscriberOptions } from './peers/subscribers.ts';

type Counts = { ready: number; frames: number; sample: string };

export type SubscriberGroup = {
  /**
   * Runs `work`, then waits until `frames` more frames have arrived.
   * @returns the first frame ever received.
   */
  waitForFrames(frames: number, work: () => Promise<void>): Promise<string>;
};

/** Starts the subscribers and waits until all of them have subscribed. */
export const startSubscribers = async (
  context: MeasureContext,
  options: SubscriberOptions,
): Promise<SubscriberGroup> => {
  const { port } = await startPeer(context, 'subscribers', options);
  const fetchCounts = async (): Promise<Counts> => (await fetch(`http://127.0.0.1:${port}/`)).json();
  await until(async () => (await fetchCounts()).ready === options.count, 'all have subscribed', 120_000);
  let expectedFrames = 0;
  return {
    waitForFrames: async (frames, work) => {
      await work();
      expectedFrames += frames;
      const last = await until(
        async () => {
          const counts = await fetchCounts();
          return counts.frames >= expectedFrames ? counts : null;
        },
        'all subscribers received the event',
        60_000,
      );
      if (last.frames !== expectedFrames) throw new Error(`${last.frames} frames, and not ${expectedFrames}`);
      return last.sample;
    },
  };
};
