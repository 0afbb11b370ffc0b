// Runs a suite of test/suites.config.ts (`--quick` by default, or another such as `--slow`), or Vitest with any other
// arguments. It adds what Vitest cannot do: it prepares real engines, reports those that are unavailable, and ends with
// the line `N passed, N failed`.
import { fileURLToPath } from 'node:url';
import { type CliOptions, parseCLI, type Reporter, startVitest } from 'vitest/node';
import { findRealEngineBlocker } from '../lab/engines/can-run.ts';
import { getLabFolder } from '../lab/engines/lab.ts';
import { removeAbandonedLabs } from '../lab/engines/lab-claims.ts';
import { getRootVersion, isEngineVersion, prepareEngine } from '../lab/engines/packages.ts';
import { planAffectedRun } from './affected/plan-run.ts';
import { createFailureReporter, failureMark } from './failure-reporter.ts';
import { checkRelease, releaseUsage } from './release/command.ts';
import { suiteDescriptions, suiteProjects } from './suites.config.ts';
import { browserSkipReason } from './support/browser.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const suitesConfig = 'test/suites.config.ts';
const isCI = process.env.CI === 'true';
const totals = { passed: 0, failed: 0, skipped: 0 };

const log = (line: string): void => console.log(`test: ${line}`);
const getErrorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** Runs Vitest and adds its results to the totals. */
const runVitest = async (
  filters: string[],
  options: CliOptions,
  ...extraReporters: Reporter[]
): Promise<void> => {
  const reporters = ['default', ...extraReporters, createFailureReporter()];
  const vitest = await startVitest('test', filters, { root, reporters, ...options, watch: false });
  const states = vitest.state.getTestModules().flatMap((file) => {
    const tests = [...file.children.allTests()].map((test) => test.result().state);
    // A file also fails if it cannot be loaded or if a hook throws.
    return file.state() === 'failed' && !tests.includes('failed') ? [...tests, 'failed'] : tests;
  });
  for (const state of states) totals[state === 'passed' || state === 'failed' ? state : 'skipped'] += 1;
  // Vitest sets the exit code for failures outside of any file, such as an unhandled rejection.
  if (process.exitCode && totals.failed === 0) totals.failed += 1;
};

/** @returns why the engine is unavailable, or null if it is ready */
const prepareEngineVersion = async (version: string): Promise<string | null> => {
  if (!isEngineVersion(version)) return null;
  const reason = findRealEngineBlocker();
  if (reason !== null) return reason;
  try {
    log(`using Docker Engine ${getRootVersion(await prepareEngine({ dir: getLabFolder(), version }))}`);
    return null;
  } catch (error) {
    return getErrorMessage(error);
  }
};

/** Tests that need the same engines. */
type Target = { name: string; engines: string };

/** Runs the targets whose engines are available. The others fail in CI, and count as skipped elsewhere. */
const runTargets = async (
  targets: readonly Target[],
  run: (names: string[], options?: CliOptions) => Promise<void>,
): Promise<void> => {
  const versions = [...new Set(targets.map(({ engines }) => engines))];
  const reasons = await Promise.all(versions.map(prepareEngineVersion));
  const prepared = targets.map(({ name, engines }) => ({ name, reason: reasons[versions.indexOf(engines)] }));
  const available = prepared.filter(({ reason }) => reason === null).map(({ name }) => name);
  const unavailable = prepared.filter(({ reason }) => reason !== null);
  if (available.length > 0) await run(available);
  if (unavailable.length === 0) return;
  if (isCI) totals.failed += unavailable.length;
  else {
    process.env.SKEP_TESTS_SKIPPED = 'yes';
    // The pattern matches no title, so Vitest loads the files and skips each test.
    await run(
      unavailable.map(({ name }) => name),
      { testNamePattern: '(?!)' },
    );
  }
  for (const { name, reason } of unavailable)
    console.log(isCI ? `${failureMark}${name}: FAILED. ${reason}` : `test: ${name}: SKIPPED. ${reason}`);
};

const runAffected = async (options: CliOptions): Promise<void> => {
  const { files, sequence, reporter } = planAffectedRun(root, log);
  if (files.length === 0) return;
  // A file that the deadline has left out has no tests.
  const suite = { config: suitesConfig, project: ['affected:simulated'], passWithNoTests: true };
  await runVitest(files, { ...options, ...suite, sequence }, reporter);
};

const formatOption = (name: string, description: string): string => `  --${name.padEnd(12)} ${description}`;
const usage = [
  'Usage: npm test -- [SUITE…] [--postgres] [FILE…] [Vitest options]',
  '',
  'Suites:',
  ...Object.entries(suiteDescriptions).map(([name, description]) => formatOption(name, description)),
  '',
  formatOption('postgres', 'uses PostgreSQL instead of SQLite'),
  formatOption('release', 'checks a release with every suite (many hours); see --release --help'),
  '',
  'Files without a suite run on SKEP_ENGINES: simulated (the default), 20.10, 26.1 or newest.',
].join('\n');

const main = async (allArgs: readonly string[]): Promise<void> => {
  if (allArgs.includes('--postgres')) process.env.SKEP_TEST_DATABASE = 'postgres';
  const args = allArgs.filter((arg) => arg !== '--postgres');
  const reason = findRealEngineBlocker();
  if (reason !== null && isCI) throw new Error(`CI needs real engines: ${reason}`);
  const removed = reason === null ? await removeAbandonedLabs({ dir: getLabFolder() }) : [];
  if (removed.length > 0) log(`removed labs of interrupted runs: ${removed.join(', ')}`);
  if (browserSkipReason !== null) log(`tests of the console are SKIPPED: ${browserSkipReason}`);

  const isSuite = (arg: string): boolean => arg.startsWith('--') && arg.slice(2) in suiteDescriptions;
  const suites = args.length === 0 ? ['--quick'] : args.filter(isSuite);
  const projects = suiteProjects.filter(({ name }) => suites.includes(`--${name.split(':')[0]}`));
  const { filter, options } = parseCLI(['vitest', 'run', ...args.filter((arg) => !isSuite(arg))]);
  if (suites.includes('--affected')) {
    if (suites.length > 1 || filter.length > 0)
      throw new Error('--affected takes no other suite and no file');
    return runAffected(options);
  }
  if (projects.length > 0)
    return runTargets(projects, (project, overrides) =>
      runVitest(filter, {
        testNamePattern: projects[0]?.testNamePattern,
        ...options,
        ...overrides,
        config: suitesConfig,
        project,
      }),
    );
  process.env.SKEP_ENGINES ??= 'simulated';
  return runTargets([{ name: args.join(' '), engines: process.env.SKEP_ENGINES }], (_, overrides) =>
    runVitest(filter, { ...options, ...overrides }),
  );
};

/** @returns whether no test has failed. */
const runTests = async (args: readonly string[]): Promise<boolean> => {
  try {
    await main(args);
  } catch (error) {
    log(getErrorMessage(error));
    totals.failed += 1;
  }
  const { passed, failed, skipped } = totals;
  console.log(`\nTotal time: ${Math.round(process.uptime())} s`);
  console.log(`${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
  return failed === 0;
};

const commandLine = process.argv.slice(2);
const isRelease = commandLine.includes('--release');
if (commandLine.includes('--help') || commandLine.includes('-h')) {
  console.log(isRelease ? releaseUsage : usage);
  process.exit(0);
}
try {
  process.exitCode = (await (isRelease ? checkRelease(root, commandLine) : runTests(commandLine))) ? 0 : 1;
} catch (error) {
  log(getErrorMessage(error));
  process.exitCode = 1;
}
