// Measures the memory of a server and an agent that manage a small swarm in which nothing happens.
import { setTimeout as delay } from 'node:timers/promises';
import { at } from '../../test/support/at.ts';
import { readMemoryUsage } from '../cpu.ts';
import type { Measure, Sample } from '../measure.ts';
import { startBenchServer } from '../server.ts';

/** V8 returns the memory of the start to the system within this time. */
const settleMs = 45_000;

const sampleMemory = (pid: number): Sample[] => [{ ours: readMemoryUsage(pid).rssKb / 1_024, reference: 0 }];

export const idleMemory: Measure = {
  maxRounds: 1,
  rows: [
    {
      id: 'idleServerMemory',
      what: 'Memory (RSS) of an idle server with a swarm of 3 nodes',
      unit: 'MB',
      compare: 'ours',
      goal: 300,
    },
    {
      id: 'idleAgentMemory',
      what: 'Memory (RSS) of the idle agent on its manager',
      unit: 'MB',
      compare: 'ours',
      goal: 100,
    },
  ],
  run: async (context) => {
    const { pid, system } = await startBenchServer(context, { nodes: 3 });
    if (!context.short) await delay(settleMs);
    return {
      idleServerMemory: sampleMemory(pid),
      idleAgentMemory: sampleMemory(at(system.members, 0).agent.pid()),
    };
  },
};
