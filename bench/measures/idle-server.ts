// Measures what a server costs that manages a small swarm in which nothing happens, and what its start costs.
import { setTimeout as delay } from 'node:timers/promises';
import { measureCpuMs, readCpuMs, readEmptyNodeRssMb, readMemoryUsage, settleMs } from '../cpu.ts';
import type { Measure, Sample } from '../measure.ts';
import { startProtectedSwarm } from '../protected-swarm.ts';

/** The start includes the first reads, and what V8 compiles in the background after the server listens. */
const startMs = 10_000;
/** One round of probes. */
const windowMs = 60_000;

export const idleServer: Measure = {
  maxRounds: 3,
  rows: [
    {
      id: 'idleServerMemory',
      what: 'Memory (RSS) of an idle server with 3 nodes and 20 services; reference: empty Node',
      unit: 'MB',
      compare: 'ours',
      goal: 160,
    },
    { id: 'idleServerCpu', what: 'CPU of that idle server', unit: '% of a core', compare: 'ours', goal: 0.6 },
    {
      id: 'serverStartCpu',
      what: 'CPU of that server in the first 10 seconds after its start',
      unit: 's',
      compare: 'ours',
      goal: 2.5,
    },
  ],
  run: async (context) => {
    const { server } = await startProtectedSwarm(context, { hosts: 3, services: context.short ? 2 : 20 });
    const wait = (ms: number): Promise<void> => delay(context.short ? 0 : ms);
    const idleServerMemory: Sample[] = [];
    const idleServerCpu: Sample[] = [];
    const serverStartCpu: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      await server.stop();
      await Promise.all([server.start(), wait(startMs)]);
      const pid = server.pid();
      serverStartCpu.push({ ours: readCpuMs(pid) / 1_000, reference: 0 });
      await wait(settleMs - startMs);
      const cpuMs = await measureCpuMs(pid, () => wait(windowMs));
      idleServerCpu.push({ ours: (100 * cpuMs) / windowMs, reference: 0 });
      idleServerMemory.push({ ours: readMemoryUsage(pid).rssKb / 1_024, reference: readEmptyNodeRssMb() });
    }
    return { idleServerMemory, idleServerCpu, serverStartCpu };
  },
};
