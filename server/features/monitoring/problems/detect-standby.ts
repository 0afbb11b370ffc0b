// Detects that the second server of a shared PostgreSQL has gone.

import { readSetting, writeSetting } from '../../../platform/database/metadata.ts';
import { createLoop } from '../../../platform/loop.ts';
import { nextStep } from '../../../platform/next-step.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { DetectedProblem } from './problem.ts';

export type StandbyDetector = Awaited<ReturnType<typeof createStandbyDetector>>;

const settingKey = 'hasStandby';
const pollIntervalMs = 5_000;
/** An update of a single server can overlap the old process with the new one for a moment. */
const minPresenceMs = 20_000;

/** @param agentUrls the addresses of all servers. Behind a load balancer there is one, so a standby is also remembered. */
export const createStandbyDetector = async ({
  db,
  settings: { expectStandby, agentUrls },
  graceMs,
  clock,
  log,
}: Pick<Platform, 'db' | 'clock' | 'log'> & {
  settings: { expectStandby: 'auto' | 'no'; agentUrls: readonly string[] };
  graceMs: number;
}) => {
  const { hasStandby } = db;
  let isRemembered = (await readSetting(db, settingKey)) === 'yes';
  let presentSinceMs: number | null = null;
  let isMissing = false;
  const isWatched = hasStandby !== undefined && expectStandby === 'auto';

  const poll = async (): Promise<void> => {
    isMissing = !(await hasStandby?.());
    presentSinceMs = isMissing ? null : (presentSinceMs ?? clock.monotonicMs());
    if (isRemembered || presentSinceMs === null || clock.monotonicMs() - presentSinceMs < minPresenceMs)
      return;
    await db.write(async (tx) => writeSetting(tx.$sql, settingKey, 'yes'));
    isRemembered = true;
  };

  const loop = createLoop({
    intervalMs: pollIntervalMs,
    onError: (err) => log.warn({ err }, 'the standby server could not be looked for'),
    clock,
  });
  if (isWatched) await poll();
  else if (isRemembered) await db.write(async (tx) => writeSetting(tx.$sql, settingKey, 'no'));
  if (isWatched) loop.start(poll, { delayMs: pollIntervalMs });

  return {
    detect: (): DetectedProblem[] =>
      isMissing && (isRemembered || agentUrls.length > 1)
        ? [
            {
              kind: 'STANDBY_MISSING',
              severity: 'WARNING',
              clusterId: null,
              subject: { kind: 'SERVER', id: 'standby', name: 'standby' },
              what: 'no server can take over from this one',
              since: null,
              cause: 'the other server has stopped, or does not reach PostgreSQL',
              next: nextStep(
                'If it is gone for good, set SKEP_EXPECT_STANDBY=no. Otherwise start it on its machine',
                'systemctl restart skep-server',
              ),
              graceMs,
            },
          ]
        : [],
    stop: loop.stop,
  };
};
