// Implements `npm run bench -- [--only id,…] [--rounds n] [--short] [--baseline dist] [--readme]`: runs the measures,
// then writes bench/results.json and the table in bench/README.md.
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { createLifetime, type Lifetime } from '../lab/lifetime.ts';
import type { Measure, MeasureContext } from './measure.ts';
import { measures } from './measures.ts';
import { printResults } from './print.ts';
import { readResults, updateReadme, writeResults } from './results.ts';
import { type RowResult, summarizeSamples } from './rounds.ts';

const log = (line: string): void => console.log(`bench: ${line}`);

const { values } = parseArgs({
  options: {
    /** Comma-separated row ids. Rows that share a setup always run together. */
    only: { type: 'string' },
    rounds: { type: 'string', default: '7' },
    /**
     * Runs one tiny round of each measure as a smoke test. No results are written and no goals are checked.
     */
    short: { type: 'boolean', default: false },
    /** The `dist` folder of another build. Each measure runs with that build first, and both results are printed. */
    baseline: { type: 'string' },
    /** Writes the table of bench/README.md from bench/results.json, without measuring. */
    readme: { type: 'boolean', default: false },
  },
});

const ids = measures.flatMap(({ rows }) => rows.map(({ id }) => id));

const selectMeasures = (): readonly Measure[] => {
  if (values.only === undefined) return measures;
  const only = values.only.split(',');
  const unknownIds = only.filter((id) => !ids.includes(id));
  if (unknownIds.length > 0)
    throw new Error(`no measure ${unknownIds.join(', ')}; there are ${ids.join(', ')}`);
  return measures.filter(({ rows }) => rows.some(({ id }) => only.includes(id)));
};

let currentLifetime: Lifetime | null = null;

const runMeasure = async (measure: Measure, rounds: number): Promise<RowResult[]> => {
  const measureLifetime = createLifetime();
  currentLifetime = measureLifetime;
  const context: MeasureContext = {
    rounds: Math.min(rounds, measure.maxRounds ?? rounds),
    short: values.short,
    log,
    manage: measureLifetime.manage,
  };
  try {
    const samples = await measure.run(context);
    return measure.rows.map((row) => summarizeSamples(row, samples[row.id] ?? []));
  } finally {
    await measureLifetime.end();
  }
};

/** Logs a failure, and returns no rows for it. */
const tryMeasure = async (measure: Measure, rounds: number, label = ''): Promise<RowResult[]> => {
  const name = `${label}${measure.rows.map(({ id }) => id).join(', ')}`;
  const startedAt = performance.now();
  try {
    const results = await runMeasure(measure, rounds);
    log(`${name}: ${((performance.now() - startedAt) / 1_000).toFixed(1)} s`);
    return results;
  } catch (error) {
    log(`${name}: FAILED: ${error instanceof Error ? error.stack : String(error)}`);
    process.exitCode = 1;
    return [];
  }
};

const main = async (): Promise<void> => {
  if (values.readme) {
    const results = readResults();
    if (!results) throw new Error('there is no bench/results.json: nothing was measured yet');
    return updateReadme(results);
  }
  const rounds = values.short ? 1 : Number(values.rounds);
  if (!Number.isInteger(rounds) || rounds < 1) throw new Error('--rounds is a number of at least 1');
  const results: RowResult[] = [];
  const baselineResults: RowResult[] = [];
  for (const measure of selectMeasures()) {
    if (values.baseline !== undefined) {
      process.env.SKEP_TEST_DIST = resolve(values.baseline);
      baselineResults.push(...(await tryMeasure(measure, rounds, 'baseline: ')));
      delete process.env.SKEP_TEST_DIST;
    }
    results.push(...(await tryMeasure(measure, rounds)));
  }
  if (values.short) return;
  printResults(
    [...baselineResults.map((row) => ({ ...row, id: `${row.id} (baseline)` })), ...results],
    console.log,
  );
  if (results.length > 0) updateReadme(writeResults(results, ids));
  const missed = results.filter(({ holds }) => !holds).map(({ id }) => id);
  if (missed.length > 0) log(`goals missed: ${missed.join(', ')}`);
};

for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => {
    const cleanup = currentLifetime?.end() ?? Promise.resolve();
    cleanup.finally(() => process.exit(1));
  });

main()
  .catch((error: unknown) => {
    log(error instanceof Error ? error.message : String(error));
    process.exitCode = 1;
  })
  // Exit explicitly, in case a measure left a timer or a socket open.
  .finally(() => process.exit());
