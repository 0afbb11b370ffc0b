// Measures the memory of an agent that manages a small swarm in which nothing happens.
import { setTimeout as delay } from 'node:timers/promises';
import { at } from '../../test/support/at.ts';
import { readEmptyNodeRssMb, readMemoryUsage, settleMs } from '../cpu.ts';
import type { Measure } from '../measure.ts';
import { startBenchServer } from '../server.ts';

export const idleAgent: Measure = {
  maxRounds: 1,
  rows: [
    {
      id: 'idleAgentMemory',
      what: 'Memory (RSS) of the idle agent on a manager; reference: empty Node',
      unit: 'MB',
      compare: 'ours',
      goal: 100,
    },
  ],
  run: async (context) => {
    const { system } = await startBenchServer(context, { nodes: 3 });
    if (!context.short) await delay(settleMs);
    const ours = readMemoryUsage(at(system.members, 0).agent.pid()).rssKb / 1_024;
    return { idleAgentMemory: [{ ours, reference: readEmptyNodeRssMb() }] };
  },
};
