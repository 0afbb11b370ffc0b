// Reads and writes bench/results.json, and generates the table in bench/README.md from it.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { formatMarkdownTables } from './print.ts';
import type { RowResult } from './rounds.ts';

/** The latest results, as stored in results.json. */
export type BenchResults = {
  /** The time of the last full run, in ISO 8601. */
  at: string;
  /** The Node.js version. */
  node: string;
  /** The number of processors. */
  cpus: number;
  measures: readonly RowResult[];
};

const resultsPath = fileURLToPath(new URL('./results.json', import.meta.url));
const readmePath = fileURLToPath(new URL('./README.md', import.meta.url));

/** Returns null if nothing has been measured yet. */
export const readResults = (): BenchResults | null =>
  existsSync(resultsPath) ? JSON.parse(readFileSync(resultsPath, 'utf8')) : null;

/**
 * Replaces the stored rows that have the same id as a new result, and keeps the others.
 * @param ids the ids of all existing rows, in order. Rows with other ids are dropped.
 */
export const mergeResults = (
  stored: BenchResults | null,
  run: BenchResults,
  ids: readonly string[],
): BenchResults => {
  const newResults = new Map(run.measures.map((result) => [result.id, result]));
  if (!stored || ids.every((id) => newResults.has(id))) return run;
  const findResult = (id: string): RowResult | undefined => {
    const result = newResults.get(id);
    return result ? { ...result, at: run.at } : stored.measures.find((other) => other.id === id);
  };
  return { ...stored, measures: ids.flatMap((id) => findResult(id) ?? []) };
};

export const writeResults = (measures: readonly RowResult[], ids: readonly string[]): BenchResults => {
  const run = { at: new Date().toISOString(), node: process.version, cpus: availableParallelism(), measures };
  const results = mergeResults(readResults(), run, ids);
  writeFileSync(resultsPath, `${JSON.stringify(results, null, 2)}\n`);
  return results;
};

const tablePattern = /(<!-- bench: .*? -->\n).*?(<!-- bench end -->)/s;

/**
 * Returns the text of bench/README.md with a table of these results.
 * @throws Error if the table markers are missing.
 */
export const replaceResultsTable = (text: string, { at, node, cpus, measures }: BenchResults): string => {
  if (!tablePattern.test(text)) throw new Error('bench/README.md has no markers for the table');
  const caption = `Measured ${at.slice(0, 10)}, Node ${node}, ${cpus} processors.`;
  return text.replace(
    tablePattern,
    (_, startMarker: string, endMarker: string) =>
      `${startMarker}${caption}\n\n${formatMarkdownTables(measures)}\n${endMarker}`,
  );
};

/** Writes the table into bench/README.md. */
export const updateReadme = (results: BenchResults): void =>
  writeFileSync(readmePath, replaceResultsTable(readFileSync(readmePath, 'utf8'), results));
