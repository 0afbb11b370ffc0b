// Selects the tests that concern a change, and orders them by how closely they do.
import { posix } from 'node:path';

/** The folders whose tests do not mirror their path. */
const testFolderByPrefix: Readonly<Record<string, string>> = {
  'docs/': 'test/e2e/docs',
  'packages/': 'test/e2e/packages',
  'prisma/': 'test/e2e/upgrade',
  'protocol/': 'test/agent',
  'stack-file/': 'test/server/features/deploy/stacks',
};

const toTestFolder = (file: string): string =>
  Object.entries(testFolderByPrefix).find(([prefix]) => file.startsWith(prefix))?.[1] ??
  posix.dirname(file.startsWith('test/') ? file : `test/${file}`);

/** Returns the tests below the nearest folder that has any. A file that concerns all tests selects none. */
const listNearestTests = (folder: string, tests: readonly string[]): string[] => {
  if (folder === 'test') return [];
  const nearest = tests.filter((test) => test.startsWith(`${folder}/`));
  return nearest.length > 0 ? nearest : listNearestTests(posix.dirname(folder), tests);
};

/**
 * Changed tests come first. Each other changed file divides one point among the tests of its folder, so a small folder
 * with many changes precedes a large one with few.
 */
export const selectAffectedTests = (changedFiles: readonly string[], tests: readonly string[]): string[] => {
  const scores = new Map<string, number>();
  for (const file of changedFiles.filter((path) => !path.endsWith('.test.ts'))) {
    const nearest = listNearestTests(toTestFolder(file), tests);
    for (const test of nearest) scores.set(test, (scores.get(test) ?? 0) + 1 / nearest.length);
  }
  const byScore = [...scores].sort(([a, aScore], [b, bScore]) => bScore - aScore || (a < b ? -1 : 1));
  return [
    ...new Set([...tests.filter((test) => changedFiles.includes(test)), ...byScore.map(([test]) => test)]),
  ];
};
