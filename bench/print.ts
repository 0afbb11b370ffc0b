// Formats benchmark results as a table for the terminal or for bench/README.md.
import { printTable } from '../lab/print-table.ts';
import type { RowResult } from './rounds.ts';

/** Rounds to three significant digits, but keeps all integer digits: 1,234 · 56.7 · 0.123. */
const formatNumber = (value: number): string =>
  value.toLocaleString(
    'en',
    Math.abs(value) >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 },
  );

const signs = { ratio: '×', difference: '+', ours: '' } as const;

const toCells = ({ id, what, ours, reference, ratio, spread, goal, holds, unit, compare }: RowResult) => {
  const compared = { ratio, difference: ours - reference, ours }[compare];
  const formatValue = (value: number) =>
    compare === 'ratio' ? `${formatNumber(value)} ×` : formatNumber(value);
  return {
    id,
    what,
    ours: `${formatNumber(ours)} ${unit}`,
    reference: compare === 'ours' && reference === 0 ? '' : formatNumber(reference),
    compared: `${compare === 'difference' ? signs.difference : ''}${formatValue(compared)}`,
    spread: `${formatNumber(spread[0])} – ${formatNumber(spread[1])}`,
    goal: `≤ ${formatValue(goal)}`,
    holds: holds ? 'yes' : 'no',
  };
};

export const printResults = (results: readonly RowResult[], print: (line: string) => void): void =>
  printTable(
    ['measure', 'ours', 'reference', 'compared', 'spread', 'goal', 'holds'],
    results
      .map(toCells)
      .map((row) => [row.id, row.ours, row.reference, row.compared, row.spread, row.goal, row.holds]),
    print,
  );

export const formatMarkdownTable = (results: readonly RowResult[]): string =>
  [
    '| what | Skep | reference | compared | spread | goal | holds |',
    '| --- | --- | --- | --- | --- | --- | --- |',
    ...results
      .map(toCells)
      .map(
        ({ what, ours, reference, compared, spread, goal, holds }) =>
          `| ${[what, ours, reference, compared, spread, goal, holds].join(' | ')} |`,
      ),
  ].join('\n');
