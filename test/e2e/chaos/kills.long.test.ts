// The first half of the short chaos run: kills at failpoints and at random.
import { describe, expect, it } from 'vitest';
import { postgresLacks } from '../../support/database.ts';
import { createRandom } from '../../support/random.ts';
import { runKills } from './run.ts';
import { engines, print, sumCounts } from './short.ts';

describe.skipIf(postgresLacks('a file to read all rows of'))(
  'chaos, on SIMULATED engines (which have named faults and record what really happened)',
  () => {
    it('kills the server and agents in the middle of mutations: nothing lost, nothing twice, no phantom success', {
      timeout: 600_000,
    }, async () => {
      const result = await runKills({ engines, random: createRandom(3), server: 10, agent: 10, print });
      expect(result.violations).toEqual([]);
      expect(sumCounts(result.faults)).toBe(20);
      expect(result.killsInFlight).toBeGreaterThan(10);
      expect(result.outcomes.get('SUCCEEDED')).toBeGreaterThan(5);
    });
  },
);
