// `npm test`, `npm run test:all`, and the parts of `.ci/run`: which test files run on which engines, and one last line that counts.
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { whyNoRealEngines } from '../lab/engines/can-run.ts';
import type { ImageStore } from '../lab/engines/image-store.ts';
import { labFolder } from '../lab/engines/lab.ts';
import { sweep } from '../lab/engines/lab-claims.ts';
import { type EngineVersion, prepareEngine, stableVersion, versionOfRoot } from '../lab/engines/packages.ts';
import { whyNoBrowser } from './support/browser.ts';

const say = (line: string): void => console.log(`test: ${line}`);

/** One call of vitest. */
type Part = {
  name: string;
  /** What SKEP_ENGINES says. */
  engines: 'simulated' | EngineVersion;
  files: readonly string[];
  exclude?: readonly string[];
  /** @default SQLite */
  database?: 'postgres';
  /** @default what SKEP_IMAGE_STORE says */
  imageStore?: ImageStore;
  /** Files that run at once. @default see vitest.config.ts */
  workers?: number;
};

const slow = '**/*.slow.test.ts';
const real = '**/*.real.test.ts';
const contract = 'test/lab/contract/**';
const mainJob = 'test/e2e/main-job.real.test.ts';
const diskAndImages = [
  'test/server/features/usage/usage.real.test.ts',
  'test/server/features/usage/images.real.test.ts',
];
const oldest = '20.10';

const quick: readonly Part[] = [
  { name: 'simulated engines', engines: 'simulated', files: [], exclude: [slow, real, contract] },
  { name: `Docker Engine ${stableVersion}`, engines: stableVersion, files: [mainJob] },
];

const containerdStore: Part = {
  name: 'newest Docker Engine, containerd image store',
  engines: 'newest',
  files: diskAndImages,
  imageStore: 'containerd',
};

/** What `.ci/run` has after `npm test`. */
const slowOnes: readonly Part[] = [
  {
    name: 'slow tests, simulated engines',
    engines: 'simulated',
    files: ['.slow.test.ts', 'test/lab/contract/'],
  },
  {
    name: 'PostgreSQL',
    engines: 'simulated',
    files: [
      'test/e2e/seed.test.ts',
      'test/server/platform/database.test.ts',
      'test/promises/recorded-first.test.ts',
      'test/server/audit/history.test.ts',
      'test/server/audit/seals.test.ts',
    ],
    database: 'postgres',
  },
];

/** What `.ci/run` has beside all that: real engines wait more than they compute. */
const realOnes: readonly Part[] = [
  {
    name: `Docker Engine ${oldest}`,
    engines: oldest,
    files: ['.real.test.ts', 'test/lab/contract/', 'test/agent/executors.test.ts'],
    workers: 3,
  },
  {
    name: 'newest Docker Engine',
    engines: 'newest',
    files: ['test/lab/contract/', mainJob, 'test/server/swarm/networks/networks.test.ts'],
    workers: 3,
  },
  containerdStore,
];

const everything: readonly Part[] = [
  { name: 'simulated engines', engines: 'simulated', files: [], exclude: [real] },
  { name: `Docker Engine ${oldest}`, engines: oldest, files: [] },
  { name: `Docker Engine ${stableVersion}`, engines: stableVersion, files: ['test/lab/contract/', mainJob] },
  {
    name: 'newest Docker Engine',
    engines: 'newest',
    files: ['.real.test.ts', 'test/lab/contract/', 'test/server/swarm/networks/'],
  },
  containerdStore,
];

/** What vitest's JSON reporter writes, as far as it is counted here. */
const reportSchema = z.object({
  testResults: z.array(
    z.object({
      status: z.string(),
      name: z.string(),
      startTime: z.number(),
      endTime: z.number(),
      assertionResults: z.array(z.object({ status: z.string() })),
    }),
  ),
});

type File = { name: string; seconds: number; passed: number; failed: number; skipped: number };

const readReport = (path: string): File[] =>
  reportSchema
    .parse(JSON.parse(readFileSync(path, 'utf8')))
    .testResults.map(({ status, name, startTime, endTime, assertionResults }) => {
      const count = (wanted: string): number =>
        assertionResults.filter((test) => test.status === wanted).length;
      const [passed, failed] = [count('passed'), count('failed')];
      return {
        name: relative(process.cwd(), name),
        seconds: (endTime - startTime) / 1000,
        passed,
        // A file can fail outside its tests: it did not load, or a hook threw.
        failed: status === 'failed' ? Math.max(failed, 1) : failed,
        skipped: assertionResults.length - passed - failed,
      };
    });

/** Runs vitest with its output in sight. Signals are passed on to it. */
const runVitest = (args: readonly string[], env: NodeJS.ProcessEnv): Promise<number> =>
  new Promise((resolve, reject) => {
    const vitest = fileURLToPath(new URL('../node_modules/vitest/vitest.mjs', import.meta.url));
    const child = spawn(process.execPath, [vitest, 'run', ...args], {
      cwd: fileURLToPath(new URL('..', import.meta.url)),
      stdio: 'inherit',
      env: { ...process.env, ...env },
    });
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal));
    child.once('error', reject).once('close', (code) => resolve(code ?? 1));
  });

const reporters = ['default', fileURLToPath(new URL('failure-reporter.ts', import.meta.url)), 'json'];

/** Stands for a failure that no test reports. */
const failureOf = (name: string): File => ({ name, seconds: 0, passed: 0, failed: 1, skipped: 0 });

/** @param options.skip loads the files and reports each of their tests as skipped. */
const runPart = async (part: Part, { skip = false } = {}): Promise<File[]> => {
  const { name, engines, files, exclude = [], database, imageStore, workers } = part;
  const folder = mkdtempSync(join(tmpdir(), 'skep-test-'));
  const report = join(folder, 'report.json');
  try {
    const code = await runVitest(
      [
        ...reporters.map((reporter) => `--reporter=${reporter}`),
        `--outputFile.json=${report}`,
        ...exclude.map((pattern) => `--exclude=${pattern}`),
        ...(workers === undefined ? [] : [`--maxWorkers=${workers}`]),
        // This pattern matches no name.
        ...(skip ? ['--testNamePattern=(?!)'] : []),
        ...files,
      ],
      {
        SKEP_ENGINES: engines,
        ...(database && { SKEP_TEST_DATABASE: database }),
        ...(imageStore && { SKEP_IMAGE_STORE: imageStore }),
        ...(skip && { SKEP_TESTS_SKIPPED: 'yes' }),
      },
    );
    const results = readReport(report);
    // Vitest also fails for errors outside of any test.
    const isLost = code !== 0 && results.every(({ failed }) => failed === 0);
    return isLost ? [...results, failureOf(name)] : results;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

/** The version of a prepared engine, or why there is none. */
type Preparation = { version: string } | { problem: string };

const prepare = async (version: EngineVersion): Promise<Preparation> => {
  const problem = whyNoRealEngines();
  if (problem !== null) return { problem };
  try {
    return { version: versionOfRoot(await prepareEngine({ dir: labFolder(), version })) };
  } catch (error) {
    return { problem: error instanceof Error ? error.message : String(error) };
  }
};

const removeAbandonedLabs = async (): Promise<void> => {
  const swept = await sweep({ dir: labFolder() });
  if (swept.length > 0) say(`removed what interrupted runs had left: ${swept.join(', ')}`);
};

const partsFor = (args: readonly string[]): readonly Part[] => {
  if (args[0] === '--all') return everything;
  if (args[0] === '--slow') return slowOnes;
  if (args[0] === '--real') return realOnes;
  if (args.length === 0) return quick;
  const wanted = process.env.SKEP_ENGINES as Part['engines'] | undefined;
  return [{ name: args.join(' '), engines: wanted ?? 'simulated', files: args }];
};

const main = async (): Promise<void> => {
  const began = performance.now();
  const parts = partsFor(process.argv.slice(2));
  const isCI = process.env.CI === 'true';
  const why = whyNoRealEngines();
  if (why !== null && isCI) throw new Error(`CI needs real engines: ${why}`);
  if (why === null) await removeAbandonedLabs();
  if (whyNoBrowser !== null) say(`tests of the console are SKIPPED: ${whyNoBrowser}`);
  // All downloads start now, so that they overlap the parts that need no engine.
  const preparations = parts.map(({ engines }) => (engines === 'simulated' ? null : prepare(engines)));
  const files: File[] = [];
  const notRun: string[] = [];
  for (const [index, part] of parts.entries()) {
    const preparation = await preparations[index];
    if (preparation && 'problem' in preparation) {
      notRun.push(
        `${isCI ? '✗' : 'test:'} ${part.name}: ${isCI ? 'FAILED' : 'SKIPPED'}. ${preparation.problem}`,
      );
      files.push(...(isCI ? [failureOf(part.name)] : await runPart(part, { skip: true })));
    } else {
      say(part.engines === 'newest' ? `${part.name} (${preparation?.version})` : part.name);
      files.push(...(await runPart(part)));
    }
  }
  console.log('\nThe slowest files:');
  for (const { name, seconds } of [...files].sort((a, b) => b.seconds - a.seconds).slice(0, 10))
    console.log(`${seconds.toFixed(1).padStart(7)} s  ${name}`);
  if (notRun.length > 0) console.log(`\n${notRun.join('\n')}`);
  const sum = (key: 'passed' | 'failed' | 'skipped'): number =>
    files.reduce((total, file) => total + file[key], 0);
  const skipped = sum('skipped');
  console.log(`\nTotal time: ${Math.round((performance.now() - began) / 1000)} s`);
  console.log(`${sum('passed')} passed, ${sum('failed')} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
  process.exitCode = sum('failed') > 0 ? 1 : 0;
};

main().catch((error: unknown) => {
  say(error instanceof Error ? error.message : String(error));
  console.log('\n0 passed, 1 failed');
  process.exitCode = 1;
});
