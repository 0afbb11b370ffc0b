// The benchmarks: they run, and bench/README.md shows the figures that were measured.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { MeasureRow, Sample } from '../../bench/measure.ts';
import { measures } from '../../bench/measures.ts';
import { type BenchResults, mergeResults, readResults, replaceResultsTable } from '../../bench/results.ts';
import { runAlternating, summarizeSamples } from '../../bench/rounds.ts';

const checkout = fileURLToPath(new URL('../..', import.meta.url));
const bench = (...args: string[]) =>
  spawnSync(process.execPath, ['--import', 'tsx', 'bench/main.ts', ...args], {
    cwd: checkout,
    encoding: 'utf8',
  });
const resultsText = () =>
  existsSync(`${checkout}bench/results.json`) ? readFileSync(`${checkout}bench/results.json`, 'utf8') : null;

const row = (compare: MeasureRow['compare'], goal: number): MeasureRow => ({
  id: 'agentTraffic',
  what: 'x',
  unit: 'ms',
  compare,
  goal,
});

describe('a row', () => {
  const samples: Sample[] = [
    { ours: 10, reference: 5 },
    { ours: 30, reference: 10 },
    { ours: 20, reference: 20 },
  ];

  it('refuses an invalid measurement', () => {
    expect(() => summarizeSamples(row('ratio', 1), [])).toThrow(RangeError);
    expect(() => summarizeSamples(row('ratio', 1), [{ ours: 1, reference: 0 }])).toThrow(RangeError);
    expect(() => summarizeSamples(row('ours', 1), [{ ours: Number.NaN, reference: 0 }])).toThrow(RangeError);
  });

  it('is compared with its goal as a ratio, a difference or an absolute value', () => {
    expect(summarizeSamples(row('ratio', 2), samples)).toMatchObject({
      ours: 20,
      reference: 10,
      ratio: 2,
      spread: [1, 3],
      rounds: 3,
      holds: true,
    });
    expect(summarizeSamples(row('ratio', 1.9), samples).holds).toBe(false);
    expect(summarizeSamples(row('difference', 10), samples)).toMatchObject({ spread: [0, 20], holds: true });
    expect(summarizeSamples(row('difference', 9.9), samples).holds).toBe(false);
    expect(summarizeSamples(row('ours', 20), samples)).toMatchObject({ spread: [10, 30], holds: true });
    expect(summarizeSamples(row('ours', 19.9), samples).holds).toBe(false);
  });

  it('alternates between its sides', async () => {
    const order: string[] = [];
    const side = (name: string) => async () => order.push(name);
    await runAlternating(3, { ours: side('a'), reference: side('b') });
    expect(order.join('')).toBe('abbaab');
  });
});

describe('npm run bench', () => {
  it('has distinct measures', () => {
    const ids = measures.flatMap(({ rows }) => rows.map(({ id }) => id));
    expect(new Set(ids).size).toBe(ids.length);
    expect(ids.filter((id) => !/^[a-z][a-zA-Z0-9]*$/.test(id))).toEqual([]);
    const rows = measures.flatMap((measure) => measure.rows);
    expect(rows.filter(({ what }) => what.length > 120)).toEqual([]);
  });

  it('refuses an unknown measure', () => {
    const { status, stdout } = bench('--short', '--only', 'nothing');
    expect({ status, stdout }).toMatchObject({
      status: 1,
      stdout: expect.stringContaining('no measure nothing'),
    });
  });

  it('--short runs and writes nothing', () => {
    const before = resultsText();
    const { status, stdout, stderr } = bench('--short', '--only', 'agentUsageCpu');
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    expect(stdout).toMatch(/agentUsageCpu, agentUsageMemory: [\d.]+ s/);
    expect(resultsText()).toBe(before);
  });
});

describe('bench/README.md', () => {
  const readme = readFileSync(`${checkout}bench/README.md`, 'utf8');

  it.each([
    [1, '|  | one round'],
    [2, '| 0.5 × | 0.5 to 0.5'],
  ])('has a place for the table, and shows a ratio only of several rounds: %i', (rounds, cells) => {
    const results: BenchResults = {
      at: '2026-11-28T10:00:00.000Z',
      node: 'v20.19.0',
      cpus: 2,
      measures: [summarizeSamples(row('ratio', 2), Array(rounds).fill({ ours: 1, reference: 2 }))],
    };
    expect(replaceResultsTable(readme, results)).toContain(
      `| **Footprint** | | | | | | |\n| x | 1 ms | 2 ms ${cells} | ≤ 2 × | yes |`,
    );
  });

  it('dates the rows of a partial run, until the next full run', () => {
    const ids = ['agentTraffic', 'idleServerMemory'];
    const createRun = (day: string, measured: string[]): BenchResults => ({
      at: `${day}T10:00:00.000Z`,
      node: 'v20.19.0',
      cpus: 2,
      measures: measured.map((id) =>
        summarizeSamples({ ...row('ours', 2), id, what: id }, [{ ours: 1, reference: 0 }]),
      ),
    });
    const partial = mergeResults(
      createRun('2026-11-28', ids),
      createRun('2026-11-29', ['agentTraffic']),
      ids,
    );
    const text = replaceResultsTable(readme, partial);
    expect(text).toContain('Measured 2026-11-28');
    expect(text).toContain('| idleServerMemory | 1 ms |');
    expect(text).toContain('| agentTraffic (separate run, 2026-11-29) | 1 ms |');
    const full = createRun('2026-11-30', ids);
    expect(mergeResults(partial, full, ids)).toEqual(full);
  });

  it('matches bench/results.json (npm run bench -- --readme regenerates it)', () => {
    const results = readResults();
    if (results) expect(replaceResultsTable(readme, results)).toBe(readme);
  });
});
