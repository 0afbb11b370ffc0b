// Measures a server to which 5,000 hosts report their usage. No manager has an agent, so tasks are added up, but only
// the hosts get a history.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { startServer } from '../../lab/processes.ts';
import { queryDatabase } from '../../test/support/database.ts';
import { serializeFleetHost } from '../../test/support/fleet.ts';
import { createUsageAmounts } from '../../test/support/usage-week.ts';
import { readPeakMemoryMb } from '../cpu.ts';
import { sendFleetCommand } from '../fleet-server.ts';
import { seedWorkers } from '../large-installation.ts';
import type { Measure, MeasureContext, Sample } from '../measure.ts';
import { startOtherCaller } from '../other-caller.ts';
import { startPeer } from '../peer.ts';

/** Each round contains one flush, which writes a fifth of the hosts. */
const roundMs = 60_000;

/** Disposes of the resources of `run` when it ends, so that the other caller stops before the server does. */
const runScoped = async <Result>(
  context: MeasureContext,
  run: (scoped: MeasureContext) => Promise<Result>,
): Promise<Result> => {
  const disposers: (() => Promise<void> | void)[] = [];
  const disposeAll = async (): Promise<void> => {
    while (disposers.length > 0) await disposers.pop()?.();
  };
  await context.manage(async () => null, disposeAll);
  const result = await run({
    ...context,
    manage: async (start, dispose) => {
      const resource = await start();
      disposers.push(() => dispose(resource));
      return resource;
    },
  });
  await disposeAll();
  return result;
};

const measureServer = async (context: MeasureContext): Promise<{ waits: Sample[]; memoryMb: number }> => {
  const { short, rounds, log } = context;
  const [count, intervalMs] = short ? [50, 500] : [5_000, 10_000];
  const dir = await context.manage(
    async () => mkdtempSync(join(tmpdir(), 'skep-usage-')),
    (path) => rmSync(path, { recursive: true, force: true }),
  );
  const server = await context.manage(
    () => startServer({ dir }),
    (started) => started.stop(),
  );
  await server.stop();
  const hosts = seedWorkers(join(dir, 'data/skep.db'), count).map(serializeFleetHost);
  await server.start();
  const url = server.socketUrl.replace(/graphql$/, 'agent');
  const fleet = await startPeer(context, 'fleet', {
    url,
    hosts,
    // On a busy machine, handshakes time out if all agents connect at once. host-limit.ts measures that.
    batchSize: 100,
    usage: { intervalMs, amounts: createUsageAmounts(0.5) },
  });
  await sendFleetCommand(fleet, 'dial');
  const countReports = (): Promise<number> => sendFleetCommand<number>(fleet, 'usage-reports');
  const checkStoredHosts = async (expected: number): Promise<void> => {
    const { length } = await queryDatabase(dir, 'SELECT DISTINCT "subject" FROM "UsageBlock"');
    log(`${length} hosts are stored`);
    if (length < expected) throw new Error(`expected ${expected} stored hosts`);
  };

  const result = await runScoped(context, async (scoped) => {
    const measureWait = await startOtherCaller(scoped, { ...server, pid: server.pid() });
    // A flush writes only completed minutes, so one that comes earlier could find nothing.
    await delay(short ? intervalMs : intervalMs + roundMs - ((Date.now() + intervalMs) % roundMs));
    const waits: Sample[] = [];
    const durationMs = short ? 4 * intervalMs : roundMs;
    while (waits.length < rounds) {
      const reportsBefore = await countReports();
      const wait = await measureWait(() => delay(durationMs));
      const reports = (await countReports()) - reportsBefore;
      log(`${reports} reports, most CPU in a wait ${Math.round(wait.reference)} ms`);
      if (reports < (short ? count : (0.9 * count * durationMs) / intervalMs))
        throw new Error('too few reports were accepted');
      waits.push({ ours: wait.ours, reference: 0 });
    }
    return { waits, memoryMb: readPeakMemoryMb(server.pid()) };
  });
  // The last flush may still be running.
  if (!short) await checkStoredHosts(((rounds - 1) * count) / 5 + 1);
  await server.stop();
  await checkStoredHosts(count);
  return result;
};

export const usageFleet: Measure = {
  rows: [
    {
      id: 'usageWait5000',
      what: 'Longest wait of a caller in a minute while 5,000 hosts report 20,000 tasks',
      unit: 'ms',
      compare: 'ours',
      goal: 200,
    },
    {
      id: 'usageMemory5000',
      what: 'Peak memory (RSS) of the server while 5,000 hosts report usage',
      unit: 'MB',
      compare: 'ours',
      goal: 1_000,
    },
  ],
  maxRounds: 2,
  run: async (context) => {
    const { waits, memoryMb } = await measureServer(context);
    return { usageWait5000: waits, usageMemory5000: [{ ours: memoryMb, reference: 0 }] };
  },
};
