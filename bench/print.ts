// Formats benchmark results as a table for the terminal or for bench/README.md.
import { printTable } from '../lab/print-table.ts';
import { measuresBySubject } from './measures.ts';
import { headlineIds, waitIds } from './page.ts';
import type { RowResult } from './rounds.ts';

/** Rounds to three significant digits, but keeps all integer digits: 1,234 · 56.7 · 0.123. */
const formatNumber = (value: number): string =>
  value.toLocaleString(
    'en',
    Math.abs(value) >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 },
  );

/** Formats the figure that the goal applies to, without its unit. */
const formatCompared = (value: number, compare: RowResult['compare']): string =>
  `${compare === 'difference' && value > 0 ? '+' : ''}${formatNumber(value)}`;

const toCells = (row: RowResult) => {
  const { id, what, ours, reference, ratio, spread, goal, holds, unit, compare } = row;
  const withUnit = (value: number): string =>
    `${formatCompared(value, compare)} ${compare === 'ratio' ? '×' : unit}`;
  return {
    id,
    what,
    ours: `${formatNumber(ours)} ${unit}`,
    reference: compare === 'ours' && reference === 0 ? '' : `${formatNumber(reference)} ${unit}`,
    // A ratio of one round can be off by a factor of two.
    compared:
      compare === 'ours' || (compare === 'ratio' && row.rounds === 1)
        ? ''
        : withUnit(compare === 'ratio' ? ratio : ours - reference),
    spread:
      row.rounds === 1 ? 'one round' : spread.map((value) => formatCompared(value, compare)).join(' to '),
    goal: goal === null ? '' : `≤ ${withUnit(goal)}`,
    holds: goal === null ? '' : holds ? 'yes' : 'missed',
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

const formatMarkdownRow = (result: RowResult): string => {
  const { what, ours, reference, compared, spread, goal, holds } = toCells(result);
  const title = result.at ? `${what} (separate run, ${result.at.slice(0, 10)})` : what;
  return `| ${[title, ours, reference, compared, spread, goal, holds].join(' | ')} |`;
};

const tableHead = [
  '| what | Skep | reference | compared | spread | goal | holds |',
  '| --- | --- | --- | --- | --- | --- | --- |',
];

const formatSection = (title: string, results: readonly RowResult[]): string[] =>
  results.length === 0 ? [] : [`| **${title}** | | | | | | |`, ...results.map(formatMarkdownRow)];

export const formatMarkdownTables = (results: readonly RowResult[]): string => {
  const select = (ids: readonly string[]): RowResult[] =>
    ids.flatMap((id) => results.filter((result) => result.id === id));
  const waits = select(waitIds).sort((a, b) => b.ours - a.ours);
  const heldCount = waits.filter(({ holds }) => holds).length;
  return [
    '## What a user feels',
    '',
    ...tableHead,
    ...select(headlineIds).map(formatMarkdownRow),
    '',
    '## Capacity and details',
    '',
    ...tableHead,
    ...Object.entries(measuresBySubject).flatMap(([subject, measures]) => {
      const ids = measures.flatMap(({ rows }) => rows.map(({ id }) => id));
      return formatSection(subject, select(ids.filter((id) => ![...headlineIds, ...waitIds].includes(id))));
    }),
    ...formatSection(
      `The worst of ${waits.length} waits, of which ${heldCount} meet their goal`,
      waits.slice(0, 1),
    ),
  ].join('\n');
};
