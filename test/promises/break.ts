// `npm run promises`: breaks the code behind each promise in a copy of the checkout, and checks that its test
// fails.
import { spawn, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { documentFolders, generatedFolder } from '../../scripts/build-inputs.mjs';
import { corePromises, furtherPromises, type PromiseTest } from './list.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const builtFolders = ['dist', generatedFolder, ...documentFolders];

const reportSchema = z.object({
  testResults: z.array(
    z.object({ assertionResults: z.array(z.object({ fullName: z.string(), status: z.string() })) }),
  ),
});

/**
 * Copies the tracked and untracked files in their current state, and what was built from them.
 * @returns the folder of the copy.
 */
const copyCheckout = (): string => {
  const copy = mkdtempSync(join(tmpdir(), 'skep-broken-'));
  const listed = spawnSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd: root,
    maxBuffer: 2 ** 26,
  });
  for (const path of listed.stdout.toString().split('\0').filter(Boolean)) {
    mkdirSync(join(copy, dirname(path)), { recursive: true });
    cpSync(join(root, path), join(copy, path));
  }
  for (const folder of builtFolders) cpSync(join(root, folder), join(copy, folder), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  return copy;
};

/**
 * Builds the programs of the copy and runs a test. No break is in the console, which takes longest to build.
 * @returns `passed`, `failed`, `not built`, or `not run` if the title does not exist or the file cannot be
 * loaded.
 */
const runTest = async (copy: string, { test, name }: PromiseTest): Promise<string> => {
  const run = (...args: string[]): Promise<number | null> =>
    new Promise((resolve) => {
      const env = { ...process.env, SKEP_ENGINES: 'simulated', CI: '' };
      spawn(process.execPath, args, { cwd: copy, stdio: 'ignore', timeout: 600_000, env })
        .once('error', () => resolve(null))
        .once('close', resolve);
    });
  const report = join(copy, 'report.json');
  rmSync(report, { force: true });
  if ((await run('scripts/build-programs.mjs')) !== 0) return 'not built';
  // The entire file runs, because many tests depend on the ones before them.
  await run('node_modules/vitest/vitest.mjs', 'run', test, '--reporter=json', `--outputFile=${report}`);
  try {
    const { testResults } = reportSchema.parse(JSON.parse(readFileSync(report, 'utf8')));
    const assertions = testResults.flatMap(({ assertionResults }) => assertionResults);
    return assertions.find(({ fullName }) => fullName.endsWith(name))?.status ?? 'not run';
  } catch {
    return 'not run';
  }
};

const { values } = parseArgs({
  options: {
    /** Selects promises by number, such as `3,b1`. */
    only: { type: 'string' },
    /** Selects the breaks whose test title, test file or broken file contains this text. */
    name: { type: 'string', default: '' },
    unbroken: { type: 'boolean', default: false },
    /** The number of breaks to test in parallel. */
    jobs: { type: 'string', default: '2' },
  },
});
const only = values.only?.split(',');
const queue = [
  ...corePromises.map(({ number, tests }) => ({ label: `promise ${number}`, key: String(number), tests })),
  ...furtherPromises.map(({ tests }, index) => ({
    label: `further promise ${index + 1}`,
    key: `b${index + 1}`,
    tests,
  })),
]
  .filter(({ key }) => only === undefined || only.includes(key))
  .flatMap(({ label, tests }) => tests.map((testCase) => ({ label, testCase })))
  .filter(({ testCase }) =>
    [testCase.name, testCase.test, testCase.broken.file].some((text) => text.includes(values.name)),
  );
if (queue.length === 0) {
  console.error('No break matches --only and --name. The breaks are listed in test/promises/list.ts.');
  process.exit(64);
}

let total = 0;
let undetected = 0;
const runWorker = async (): Promise<void> => {
  const copy = copyCheckout();
  try {
    for (let next = queue.shift(); next; next = queue.shift()) {
      const { label, testCase } = next;
      const { file, find, replace } = testCase.broken;
      const path = join(copy, file);
      const text = readFileSync(path, 'utf8');
      const before = values.unbroken ? await runTest(copy, testCase) : null;
      // A replacer function keeps `$` patterns in the replacement from being expanded.
      writeFileSync(
        path,
        text.replace(find, () => replace),
      );
      const after = await runTest(copy, testCase);
      writeFileSync(path, text);
      const isDetected = after === 'failed' && (before === null || before === 'passed');
      total += 1;
      if (!isDetected) undetected += 1;
      console.log(
        `${label}: ${file} broken, ${before === null ? '' : `${before} before, `}${after} after${isDetected ? '' : '  ← NOT NOTICED'}  (${testCase.test})`,
      );
    }
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
};

await Promise.all(Array.from({ length: Math.min(Number(values.jobs), queue.length) }, runWorker));
console.log(`\n${total - undetected} of ${total} breaks noticed`);
process.exitCode = undetected === 0 ? 0 : 1;
