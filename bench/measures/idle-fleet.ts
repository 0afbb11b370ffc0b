// Measures what a swarm of 1,000 connected nodes costs while nothing changes.
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { at } from '../../test/support/at.ts';
import { recordEngineCalls, sumMegabytes } from '../../test/support/engine-calls.ts';
import { startConnectedFleet } from '../connected-fleet.ts';
import { measureCpuMs, settleMs } from '../cpu.ts';
import type { Measure, Sample } from '../measure.ts';

/** This is the agent's traffic to the server, plus a little to the engine and the disk. */
const readWrittenBytes = (pid: number): number =>
  Number(/^wchar: (\d+)$/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]);

export const idleFleet: Measure = {
  maxRounds: 3,
  rows: [
    {
      id: 'idleFleetResponses',
      what: 'Responses of the manager’s engine in an idle swarm of 1,000 connected nodes',
      unit: 'MB/min',
      compare: 'ours',
      goal: 16,
    },
    {
      id: 'idleFleetCpu',
      what: 'CPU of the server with that idle swarm',
      unit: '% of a core',
      compare: 'ours',
      goal: 2.6,
    },
    {
      id: 'agentTraffic',
      what: 'Traffic of the manager’s agent in that idle swarm',
      unit: 'kB/s',
      compare: 'ours',
      goal: 10,
    },
  ],
  run: async (context) => {
    const { system, pid } = await startConnectedFleet(context, context.short ? 5 : 1_000);
    const engine = at(system.machines.world?.engines() ?? [], 0);
    const agentPid = at(system.members, 0).agent.pid();
    const windowMs = context.short ? 1_000 : 60_000;
    if (!context.short) await delay(settleMs);
    const idleFleetResponses: Sample[] = [];
    const idleFleetCpu: Sample[] = [];
    const agentTraffic: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      const writtenBefore = readWrittenBytes(agentPid);
      const [cpuMs, calls] = await Promise.all([
        measureCpuMs(pid, () => delay(windowMs)),
        recordEngineCalls(engine, () => delay(windowMs)),
      ]);
      idleFleetResponses.push({ ours: (sumMegabytes(calls) * 60_000) / windowMs, reference: 0 });
      idleFleetCpu.push({ ours: (100 * cpuMs) / windowMs, reference: 0 });
      agentTraffic.push({ ours: (readWrittenBytes(agentPid) - writtenBefore) / windowMs, reference: 0 });
    }
    return { idleFleetResponses, idleFleetCpu, agentTraffic };
  },
};
