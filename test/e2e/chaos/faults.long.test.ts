// The second half of the short chaos run: every kind of fault, one after the other.
import { describe, expect, it } from 'vitest';
import { postgresLacks } from '../../support/database.ts';
import { createRandom } from '../../support/random.ts';
import { runFaults } from './run.ts';
import { engines, print, sumCounts } from './short.ts';

describe.skipIf(postgresLacks('a file to read all rows of'))(
  'chaos, on SIMULATED engines (which have named faults and record what really happened)',
  () => {
    it('injects random faults one after the other, and finds no violation', {
      timeout: 600_000,
    }, async () => {
      const random = createRandom();
      console.log(`SKEP_TEST_SEED=${random.seed}`);
      const result = await runFaults({
        engines,
        random,
        durationMs: 30_000,
        minFaults: 4,
        withLong: false,
        print,
      });
      expect(result.violations).toEqual([]);
      expect(sumCounts(result.faults)).toBeGreaterThan(3);
      expect(result.outcomes.get('SUCCEEDED')).toBeGreaterThan(5);
    });
  },
);
