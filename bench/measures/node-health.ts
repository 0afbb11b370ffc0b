// Measures how long other callers wait while 1,000 connected nodes lose their only manager, and get it back.
import { at } from '../../test/support/at.ts';
import { queryDatabase } from '../../test/support/database.ts';
import { startConnectedFleet } from '../connected-fleet.ts';
import type { Measure, Sample } from '../measure.ts';
import { startOtherCaller } from '../other-caller.ts';

const healthEventsSql = `SELECT COUNT(*) AS "count" FROM "Event" WHERE "topic" = 'NODE' AND "changesJson" LIKE '%"health.state"%'`;

export const nodeHealth: Measure = {
  rows: [
    {
      id: 'healthWait',
      what: 'Longest wait of another caller while 1,000 nodes lose their manager; reference: CPU in one wait',
      unit: 'ms',
      compare: 'ours',
      goal: 200,
    },
    {
      id: 'healthReturnWait',
      what: 'Longest wait of another caller while the manager of 1,000 nodes returns; reference: CPU in one wait',
      unit: 'ms',
      compare: 'ours',
      goal: 150,
    },
  ],
  maxRounds: 3,
  run: async (context) => {
    const count = context.short ? 5 : 1_000;
    const bench = await startConnectedFleet(context, count);
    const { system, waitForHealth } = bench;
    const { dir } = system;
    const countEvents = async (): Promise<number> =>
      Number(at(await queryDatabase<{ count: number }>(dir, healthEventsSql), 0).count);
    const measureWait = await startOtherCaller(context, bench);
    const { agent } = at(system.members, 0);
    const healthWait: Sample[] = [];
    const healthReturnWait: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      const before = await countEvents();
      healthWait.push(await measureWait(() => agent.stop().then(() => waitForHealth('UNKNOWN'))));
      healthReturnWait.push(await measureWait(() => agent.start().then(() => waitForHealth('HEALTHY'))));
      const events = (await countEvents()) - before;
      if (events !== 2 * count) throw new Error(`${count} nodes failed and recovered with ${events} events`);
    }
    return { healthWait, healthReturnWait };
  },
};
