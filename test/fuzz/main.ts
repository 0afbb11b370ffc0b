// `npm run fuzz -- [--minutes n] [--seed n] [--only target,…]`: fuzzes the parsers in turn until the time is over.
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { startFuzzer, targets } from './fuzzer.ts';

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '1' },
    seed: { type: 'string', default: String(randomInt(1_000_000)) },
    only: { type: 'string', default: targets.join(',') },
  },
});
const [minutes, firstSeed] = [Number(values.minutes), Number(values.seed)];
const names = values.only.split(',');
const selected = targets.filter((target) => names.includes(target));
if (!(minutes > 0) || !Number.isInteger(firstSeed) || selected.length < names.length) {
  console.error(
    `fuzz: --minutes takes a number, --seed an integer, and --only some of ${targets.join(', ')}`,
  );
  process.exit(2);
}

console.log(`fuzz: seed ${firstSeed}, ${minutes} minutes`);
const fuzzer = await startFuzzer({ timeoutMs: 20_000, maxTimes: 200_000 });
const totals = selected.map((target) => ({ target, accepted: 0, refused: 0, failures: 0, ms: 0 }));
const seeds = new Map(selected.map((target) => [target, firstSeed]));
const endMs = performance.now() + minutes * 60_000;
while (performance.now() < endMs) {
  // Each parser gets the same share of the time, however fast it is.
  const total = totals.reduce((min, candidate) => (candidate.ms < min.ms ? candidate : min));
  const { target } = total;
  const seed = seeds.get(target) ?? firstSeed;
  seeds.set(target, seed + 1);
  const startedAtMs = performance.now();
  try {
    const { accepted, refused } = await fuzzer.fuzz(target, { seed, numRuns: 100 });
    total.accepted += accepted;
    total.refused += refused;
  } catch (error) {
    total.failures += 1;
    process.exitCode = 1;
    console.log(`fuzz: FAILED; repeat it with: npm run fuzz -- --only ${target} --seed ${seed}`);
    console.log(String(error).slice(0, 2_000));
  }
  total.ms += Math.ceil(performance.now() - startedAtMs);
}
await fuzzer.stop();
console.table(totals);
