// Starts a server without hosts whose clock a test moves forward by hours or months.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRequester, type GraphQLRequester } from '../../lab/client.ts';
import { prepareDatabaseEnv } from '../../lab/test-database.ts';
import type { Clock } from '../../shared/clock.ts';
import { createFastClock } from '../../shared/fast-clock.ts';
import { startInProcessServer } from './in-process.ts';

export const hourMs = 3_600_000;
export const dayMs = 24 * hourMs;

export type TimeTravelServer = Awaited<ReturnType<typeof startTimeTravelServer>>;

/** Timers run a hundred times as fast, so that polling loops notice a jump soon. Dates advance in real time. */
const timerSpeed = 100;

/** @param createEnv returns the server's settings, which a test may change before `restart`. */
export const startTimeTravelServer = async (createEnv: (dir: string) => NodeJS.ProcessEnv = () => ({})) => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const env = createEnv(dir);
  let aheadMs = 0;
  const fastClock = createFastClock({ speed: timerSpeed });
  const clock: Clock = { ...fastClock, now: () => new Date(Date.now() + aheadMs) };
  const server = await startInProcessServer({ dir, env, clock });
  const graphql: GraphQLRequester = createRequester(() => server.url, server.adminKey);
  return {
    dir,
    env,
    server,
    graphql,
    clock,
    now: clock.now,
    /** The settings with which a `skep-server` command finds the data. */
    storageEnv: { SKEP_DATA_DIR: join(dir, 'data'), ...(await prepareDatabaseEnv(dir)) },
    as: (key: string): GraphQLRequester => createRequester(() => server.url, key),
    /** Moves the date, and waits until loops that poll every 10 seconds have had two turns. */
    advance: async (ms: number): Promise<void> => {
      aheadMs += ms;
      for (let turn = 0; turn < 2; turn += 1) await clock.delay(10_000);
    },
    restart: async (): Promise<void> => {
      await server.stop();
      await server.start();
    },
    stop: async (): Promise<void> => {
      await server.stop();
      rmSync(dir, { recursive: true, force: true });
    },
  };
};
