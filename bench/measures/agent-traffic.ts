// Measures how much a manager's agent writes while nothing changes. This is its traffic to the server, plus a
// little to the engine and the disk.
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { Measure, Sample } from '../measure.ts';
import { startBenchServer } from '../server.ts';

const readWrittenBytes = (pid: number): number =>
  Number(/^wchar: (\d+)$/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]);

export const agentTraffic: Measure = {
  maxRounds: 3,
  rows: [
    {
      id: 'agentTraffic',
      what: 'Traffic of the reporting agent of an idle cluster with 1,000 nodes',
      unit: 'kB/s',
      compare: 'ours',
      goal: 10,
    },
  ],
  run: async (context) => {
    const { system } = await startBenchServer(context, {
      nodes: context.short ? 10 : 1_000,
      // This is the default interval.
      env: { SKEP_WATCH_INTERVAL_MS: '2000' },
    });
    const pid = system.members[0]?.agent.pid() ?? 0;
    const samples: Sample[] = [];
    const seconds = context.short ? 1 : 10;
    for (let round = 0; round < context.rounds; round += 1) {
      const before = readWrittenBytes(pid);
      await delay(1_000 * seconds);
      samples.push({ ours: (readWrittenBytes(pid) - before) / 1_000 / seconds, reference: 0 });
    }
    return { agentTraffic: samples };
  },
};
