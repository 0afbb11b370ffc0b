// Limits how often a transfer reports its progress.
import type { Channel } from '../../protocol/channel.ts';
import type { Clock } from '../../shared/clock.ts';

const intervalMs = 500;

export function createProgressReporter(
  clock: Clock,
  channel: Pick<Channel<{ doneBytes: number }>, 'write'>,
): (doneBytes: number) => Promise<void> {
  let reportedAt = Number.NEGATIVE_INFINITY;
  return async (doneBytes) => {
    if (clock.monotonicMs() - reportedAt < intervalMs) return;
    reportedAt = clock.monotonicMs();
    await channel.write({ doneBytes });
  };
}
