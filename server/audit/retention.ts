// Periodically seals the audit records that are older than the retention period.
import type { Clock } from '../../shared/clock.ts';
import type { Log } from '../platform/log.ts';
import { createLoop } from '../platform/loop.ts';
import type { AuditSealer } from './sealer.ts';

const intervalMs = 6 * 3_600_000;
const dayMs = 24 * 3_600_000;

/**
 * @param days if null, nothing is sealed. Only sealed records that an interrupted process left behind are
 * deleted.
 */
export const startRetention = ({
  sealHistory,
  days,
  clock,
  log,
}: {
  sealHistory: AuditSealer;
  days: number | null;
  clock: Clock;
  log: Log;
}): { stop(): Promise<void> } => {
  const loop = createLoop({
    intervalMs,
    isFixedRate: true,
    onError: (err) => log.error({ err }, 'the history could not be sealed'),
    clock,
  });
  loop.start(async () => {
    await sealHistory.deleteSealed();
    const before = days === null ? null : new Date(clock.now().getTime() - days * dayMs);
    const last = before && (await sealHistory.findLastBefore(before));
    if (last) await sealHistory.sealUpTo(last);
  });
  return loop;
};
