// What the release check runs, what invalidates a pass, and which state a check has.
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { createFingerprinter } from './fingerprint.ts';
import { type Check, getCheckId, listReleaseChecks } from './plan.ts';
import { type CheckResult, toFileState } from './results.ts';
import { listForeignSettings, selectChecks } from './select-checks.ts';
import { isOpen, listStatuses, toBatches } from './status.ts';

const toCheck = (name: string, suite = 'quick', env = {}): Check => ({ suite, name, env, entry: name });

describe('the plan', () => {
  const root = join(import.meta.dirname, '../..');
  const checks = listReleaseChecks(root);

  it('has every test file, and no check twice', () => {
    const files = new Set(checks.filter(({ command }) => !command).map(({ name }) => name));
    expect([...files].sort()).toEqual(globSync('test/**/*.test.ts', { cwd: root }).sort());
    expect(new Set(checks.map(getCheckId)).size).toBe(checks.length);
  });

  it('has all repetitions', () => {
    expect(checks.filter(({ env }) => 'SKEP_TEST_REPETITIONS' in env)).toEqual([]);
  });

  it.each([
    ['test/layout.test.ts', ['quick', 'postgres']],
    ['test/e2e/seed.test.ts', ['quick', 'slow']],
    ['test/lab/contract/nodes.test.ts', ['slow', 'real', 'real']],
    ['test/e2e/patching.long.real.test.ts', ['long-real']],
    ['test/e2e/restart/takeover.slow.test.ts', ['slow', 'takeovers']],
    ['npm run promises -- --only b1', ['breaks']],
  ])('runs %s in %j', (file, suites) => {
    expect(checks.filter(({ name }) => name === file).map(({ suite }) => suite)).toEqual(suites);
  });
});

describe('a fingerprint', () => {
  const files = {
    'server/app.ts': '',
    'docs/drain.md': '',
    'docs/other.md': '',
    'lab/world.ts': '',
    'test/support/system.ts': '',
    'test/fixtures/stacks/a.yml': '',
    'test/a/steps.ts': "import './rules.ts'; read(`../fixtures/stacks/$" + '{name}`);',
    'test/a/rules.ts': "import './steps.ts';",
    'test/a/a.test.ts': "import './steps.ts'; import '../support/system.ts'; check('docs/drain.md');",
    'test/a/b.test.ts': '',
    'test/lab/world.test.ts': '',
    'test/e2e/docs/links.test.ts': '',
  };
  const getFingerprint = (texts: Record<string, string>, entry?: string) =>
    createFingerprinter({ hashes: new Map(Object.entries(texts)), readText: (path) => texts[path] ?? '' })({
      ...toCheck('check'),
      entry,
    });

  it.each([
    ['test/a/a.test.ts', 'server/app.ts', ['product']],
    ['test/a/a.test.ts', 'package-lock.json', ['product']],
    ['test/a/a.test.ts', 'new-folder/main.ts', ['product']],
    ['test/a/a.test.ts', 'docs/examples/dashboard/main.ts', ['product']],
    ['test/a/a.test.ts', 'test/a/a.test.ts', ['test']],
    ['test/a/a.test.ts', 'test/a/rules.ts', ['test']],
    ['test/a/a.test.ts', 'test/fixtures/stacks/new.yml', ['test']],
    ['test/a/a.test.ts', 'docs/drain.md', ['test']],
    ['test/a/a.test.ts', 'docs/other.md', []],
    ['test/a/a.test.ts', 'server/README.md', []],
    ['test/a/a.test.ts', 'test/a/b.test.ts', []],
    ['test/a/a.test.ts', 'test/support/system.ts', []],
    ['test/a/a.test.ts', 'lab/world.ts', []],
    ['test/lab/world.test.ts', 'lab/world.ts', ['test']],
    ['test/e2e/docs/links.test.ts', 'docs/other.md', ['test']],
    [undefined, 'test/a/b.test.ts', ['test']],
  ])('of %s, after a change of %s, differs in %j', (entry, path, expected) => {
    const before = getFingerprint(files, entry);
    const after = getFingerprint(
      { ...files, [path]: `${(files as Record<string, string>)[path]} changed` },
      entry,
    );
    expect((['product', 'test'] as const).filter((part) => before[part] !== after[part])).toEqual(expected);
  });
});

it.each([
  ['passed', ['passed', 'skipped'], 'passed'],
  ['passed', ['skipped', 'skipped'], 'skipped'],
  ['skipped', [], 'skipped'],
  ['failed', ['passed', 'failed'], 'failed'],
  ['failed', ['passed'], 'failed'],
  ['passed', ['passed', 'pending'], 'failed'],
])('a file that is %s with the tests %j has %s', (moduleState, testStates, expected) => {
  expect(toFileState(moduleState, testStates)).toBe(expected);
});

describe('a status', () => {
  const current = { product: 'new', test: 'new' };
  /** @param text the state, and `product` or `test` if that code was an earlier one. */
  const toResult = (check: Check, text: string, durationMs = 0) => {
    const [state, earlier] = text.split(' ');
    const code = { ...current, ...(earlier && { [earlier]: 'old' }) };
    return { id: getCheckId(check), state, durationMs, endedAt: '', ...code } as CheckResult;
  };
  const getStatus = (check: Check, results: CheckResult[]) =>
    at(
      listStatuses([check], results, () => current),
      0,
    );
  const check = toCheck('a');

  it.each([
    [[], 'not-run', 0],
    [['passed'], 'passed', 0],
    [['skipped'], 'skipped', 0],
    [['passed product'], 'earlier', 0],
    [['passed test'], 'earlier', 0],
    [['passed product', 'failed'], 'failed', 1],
    [['passed product', 'failed product'], 'failed', 0],
    [['passed', 'failed'], 'failed', 1],
    [['failed', 'passed'], 'passed', 1],
    [['passed', 'failed product'], 'passed', 0],
  ])('after %j is %s, with %d failures', (history, state, failureCount) => {
    const results = history.map((text) => toResult(check, text));
    const status = getStatus(check, results);
    expect(status).toMatchObject({ state, failureCount });
    expect(isOpen(status, false)).toBe(state !== 'passed');
    expect(isOpen(status, true)).toBe(state !== 'passed' && state !== 'earlier');
  });

  it.each([
    ['SKEP_TEST_DATABASE', 'skipped', 'passed', 'sqlite-only'],
    ['SKEP_TEST_DATABASE', 'skipped product', 'passed', 'earlier'],
    ['SKEP_TEST_DATABASE', 'skipped', 'passed product', 'earlier'],
    ['SKEP_TEST_DATABASE', 'skipped', 'skipped', 'skipped'],
    ['SKEP_TEST_DATABASE', 'failed', 'passed', 'failed'],
    ['SKEP_IMAGE_STORE', 'skipped', 'passed', 'skipped'],
  ])('with %s after %s, and without it after %s, is %s', (name, own, plain, state) => {
    const variant = toCheck('a', 'other', { [name]: 'value' });
    expect(getStatus(variant, [toResult(variant, own), toResult(check, plain)]).state).toBe(state);
  });

  it('orders a batch, which has one suite and configuration', () => {
    const files = ['earlier', 'slow', 'fast', 'promise'].map((name) => toCheck(name));
    const others = [toCheck('real', 'quick', { SKEP_ENGINES: '26.1' }), toCheck('long', 'long')];
    const results = ['passed product', 'failed', 'failed', 'failed'].map((text, index) =>
      toResult(at(files, index), text, [1, 9, 2, 99][index]),
    );
    const batches = toBatches(
      listStatuses([...files, ...others], results, () => current),
      new Set(['promise']),
    );
    expect(batches.map((batch) => batch.map(({ name }) => name))).toEqual([
      ['promise', 'fast', 'slow', 'earlier'],
      ['real'],
      ['long'],
    ]);
  });
});

describe('a selection', () => {
  const checks = [toCheck('lint', 'static'), toCheck('a/x'), toCheck('b/x'), toCheck('a/y', 'long')];
  const select = (selection: object) =>
    selectChecks(checks, { suites: [], patterns: [], ...selection }).map(({ name }) => name);

  it.each([
    [{}, ['lint', 'a/x', 'b/x', 'a/y']],
    [{ patterns: ['a/'] }, ['a/x', 'a/y']],
    [{ patterns: ['a/'], suites: ['long'] }, ['a/y']],
    [{ affectedFiles: [] }, ['lint']],
    [{ affectedFiles: ['a/y'], patterns: ['b/'] }, ['lint', 'b/x', 'a/y']],
  ])('%j has %j', (selection, expected) => {
    expect(select(selection)).toEqual(expected);
  });

  it.each([
    [{ suites: ['quik'] }, 'No suite is named quik'],
    [{ patterns: ['a/', 'c/'] }, 'No check matches c/'],
    [{ suites: ['long'], affectedFiles: [] }, 'No check is selected'],
  ])('%j is refused', (selection, message) => {
    expect(() => select(selection)).toThrow(message);
  });
});

it('finds the settings that change what a test does', () => {
  const env = { PATH: '', SKEP_LAB_DIR: '', SKEP_WRITER_FAULTS: '1', SKEP_ENGINES: 'simulated' };
  expect(listForeignSettings(env)).toEqual(['SKEP_WRITER_FAULTS', 'SKEP_ENGINES']);
});
