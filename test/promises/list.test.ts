// Each promise has tests, and each test has a deliberate break that still applies to the source.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { suiteProjects } from '../suites.config.ts';
import { corePromises, furtherPromises } from './list.ts';

const read = (path: string): string =>
  readFileSync(fileURLToPath(new URL(`../../${path}`, import.meta.url)), 'utf8');

describe('the nine promises', () => {
  it('are nine, in order, each with a test', () => {
    expect(corePromises.map(({ number }) => number)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
    expect(corePromises.filter(({ tests }) => tests.length === 0)).toEqual([]);
  });

  it('each have a first test that CI runs', () => {
    const files = [...corePromises, ...furtherPromises].map(({ tests }) => tests[0]?.test ?? '');
    const selected = suiteProjects.find(({ name }) => name.startsWith('promises:'))?.include;
    expect(selected).toEqual(files.filter((file) => file.includes('.long.')));
    expect(read('.ci/run')).toContain('test/run.ts --promises');
  });

  it.each([...corePromises, ...furtherPromises].flatMap(({ tests }) => tests))(
    '$test has «$name», and the break applies',
    (one) => {
      const titles =
        read(one.test).match(
          /\b(?:it|test)\w*(?:\.\w+)?(?:\((?:[^()]|\([^()]*\))*\))?\(\s*(['"`])(.*?)\1/gs,
        ) ?? [];
      expect(titles.filter((title) => title.includes(one.name))).toHaveLength(1);
      expect(read(one.broken.file).split(one.broken.find)).toHaveLength(2);
      expect(one.broken.replace).not.toBe(one.broken.find);
    },
  );
});
