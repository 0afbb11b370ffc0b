// Recognizes from an agent's reports that its machine or its engine has restarted.
import type { HostReport } from '../../protocol/report.ts';

/** `bootId` or `marker` changes with each restart. `restartedAt` is null until this server has seen one. */
export type EngineRun = { bootId: string; marker: string | undefined; restartedAt: Date | null };

export const isLaterRun = (before: EngineRun, after: EngineRun): boolean =>
  after.bootId !== before.bootId || (before.marker !== undefined && after.marker !== before.marker);

export const toEngineRun = ({ bootId, engineStart }: HostReport): EngineRun => ({
  bootId,
  marker: engineStart?.marker,
  restartedAt: null,
});

/** An agent leaves the marker out while its engine is away, so the last one is retained. */
export const followEngineRun = (before: EngineRun | undefined, report: HostReport, now: Date): EngineRun => {
  const run = toEngineRun(report);
  if (!before) return run;
  const after = { ...run, marker: run.marker ?? before.marker };
  return { ...after, restartedAt: isLaterRun(before, after) ? now : before.restartedAt };
};
