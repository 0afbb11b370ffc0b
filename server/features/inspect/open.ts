// Looks into running tasks and hosts: usage, logs and shells.

import type { FeatureDeps, Stop } from '../deps.ts';
import { createReadLogs } from './logs/read-logs.ts';
import { createRecordAccess } from './logs/record-access.ts';
import { createUsageHistory } from './usage/history/history.ts';
import { createUsage } from './usage/usage.ts';

export type InspectDeps = FeatureDeps & {
  config: { usageHistory: 'yes' | 'no'; clockSpeed: string | null };
};

export const openInspect = (deps: InspectDeps) => {
  const { config, hosts, events, audit, clock, log } = deps;
  const usage = createUsage({
    hosts,
    onHostSample: (...sample): void => usageHistory.recordHost(...sample),
    clock,
    isClockAccelerated: config.clockSpeed !== null,
  });
  const usageHistory = createUsageHistory({ ...deps, isEnabled: config.usageHistory === 'yes', usage });
  return {
    services: {
      usage,
      usageHistory,
      readLogs: createReadLogs(deps),
      recordAccess: createRecordAccess({ events, audit, clock, log }),
    },
    start: (): Stop => {
      const stopUsageHistory = usageHistory.start();
      return () => Promise.all([usage.stop(), stopUsageHistory()]);
    },
  };
};
