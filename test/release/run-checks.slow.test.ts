// The release check runs real test files in a small checkout, is stopped, and continues.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../support/until.ts';
import { createCheckoutReader, createFingerprinter } from './fingerprint.ts';
import type { Check } from './plan.ts';
import { readResults } from './results.ts';
import { runChecks } from './run-checks.ts';
import { isOpen, listStatuses, toBatches } from './status.ts';

const tests = {
  passes: "it('a', () => expect(process.env.COLOR).toBe('red')); it.skip('b');",
  skips: "it.skip('a', () => {});",
  filters: "it.only('a', () => {}); it('b', () => {});",
  fails: "it('a', () => expect(1).toBe(2));",
  rejects: "it('a', async () => { Promise.reject(new Error('stray')); await new Promise(setImmediate); });",
  hangs: `import { writeFileSync } from 'node:fs';
    it('a', () => { writeFileSync('pid.log', String(process.pid)); return new Promise(() => {}); });`,
};

it('records each check as it ends, and continues with the others after an interruption', async () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'release-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  execFileSync('git', ['init'], { cwd: root, stdio: 'pipe' });
  write('.gitignore', '*.log\nnode_modules\n');
  write('vitest.config.ts', 'export default { test: { globals: true, testTimeout: 0 } };');
  write('results.log', '{"id": "a line that a killed run left');
  const checks: Check[] = Object.entries(tests).map(([name, text]) => {
    const entry = `test/${name}.test.ts`;
    write(entry, text);
    return { suite: 'quick', name: entry, entry, env: { COLOR: 'red' }, maxWorkers: 1 };
  });
  const toCommand = (name: string): Check => ({ suite: 'last', name, env: {}, command: ['sh', '-c', name] });
  checks.push(toCommand('true'), toCommand('exit 3'));

  const options = { root, resultsPath: join(root, 'results.log'), readCheckout: createCheckoutReader(root) };
  const readStatuses = (subset = checks) =>
    listStatuses(subset, readResults(options.resultsPath), createFingerprinter(options.readCheckout()));
  const readStates = () =>
    readStatuses()
      .map(({ state }) => state)
      .join(' ');
  const lines: string[] = [];
  const run = (subset: Check[], signal = new AbortController().signal) => {
    const batches = toBatches(
      readStatuses(subset).filter((status) => isOpen(status, false)),
      new Set(),
    );
    return runChecks(batches, { ...options, signal, log: (line) => lines.push(line), output: 'ignore' });
  };

  const controller = new AbortController();
  onTestFinished(() => controller.abort());
  const interrupted = run(checks, controller.signal);
  const pid = await until(
    () => Number(readFileSync(join(root, 'pid.log'), 'utf8')),
    'the last file runs',
    120_000,
  );
  await until(
    () => readStates() === 'passed skipped failed failed failed not-run not-run not-run',
    'five results',
  );
  controller.abort();
  await interrupted;
  expect(readStates()).toBe('passed skipped failed failed failed not-run not-run not-run');
  await until(() => expect(() => process.kill(pid, 0)).toThrow('ESRCH') ?? true, 'the worker has exited');
  expect(readStatuses()[0]?.result).toMatchObject({ skippedTests: 1, durationMs: expect.any(Number) });
  expect(readStatuses()[4]?.result?.error).toBe('stray');

  write('test/hangs.test.ts', "it('a', () => process.kill(process.pid, 'SIGKILL'));");
  write('test/fails.test.ts', "it('a', () => {});");
  lines.length = 0;
  await run(checks.filter(({ name }) => !/skips|filters|rejects/.test(name)));
  expect(readStates()).toBe('passed skipped failed passed failed failed passed failed');
  expect(lines.join('\n')).not.toContain('passes.test.ts');

  await run([toCommand('touch product.ts'), toCommand('touch never.ts')]);
  expect(lines.at(-1)).toContain('the product code has changed (product.ts)');
  expect(options.readCheckout().hashes.has('never.ts')).toBe(false);
  expect(readStates()).toBe('earlier skipped failed earlier failed failed earlier failed');
});
