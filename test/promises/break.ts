// `npm run promises`: breaks the code behind each promise in a copy of the checkout, and looks whether its test notices.
import { spawn, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { beside, pledges, type Shown } from './list.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

const reportSchema = z.object({
  testResults: z.array(
    z.object({ assertionResults: z.array(z.object({ fullName: z.string(), status: z.string() })) }),
  ),
});

/** Tracked files and new ones, as they are now. @returns the copy's folder */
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
  cpSync(join(root, 'prisma/generated'), join(copy, 'prisma/generated'), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  return copy;
};

/** `passed`, `failed`, or `not run` (a title that does not exist, or a file that cannot be loaded). */
const resultOf = async (copy: string, { test, name }: Shown): Promise<string> => {
  const run = (...args: string[]): Promise<number | null> =>
    new Promise((resolve) => {
      const env = { ...process.env, SKEP_ENGINES: 'simulated', CI: '' };
      spawn(process.execPath, args, { cwd: copy, stdio: 'ignore', timeout: 600_000, env })
        .once('error', () => resolve(null))
        .once('close', resolve);
    });
  const report = join(copy, 'report.json');
  rmSync(report, { force: true });
  if ((await run('scripts/build.mjs')) !== 0) return 'not built';
  // The whole file: many tests need those before them.
  await run('node_modules/vitest/vitest.mjs', 'run', test, '--reporter=json', `--outputFile=${report}`);
  try {
    const { testResults } = reportSchema.parse(JSON.parse(readFileSync(report, 'utf8')));
    const found = testResults.flatMap(({ assertionResults }) => assertionResults);
    return found.find(({ fullName }) => fullName.endsWith(name))?.status ?? 'not run';
  } catch {
    return 'not run';
  }
};

const { values } = parseArgs({
  options: {
    /** Numbers of promises, such as `3,b1`. */
    only: { type: 'string' },
    /** Selects the breaks whose test title, test file or broken file contains this text. */
    name: { type: 'string', default: '' },
    unbroken: { type: 'boolean', default: false },
    /** Breaks that are tried at the same time. */
    jobs: { type: 'string', default: '2' },
  },
});
const only = values.only?.split(',');
const todo = [
  ...pledges.map(({ number, shown }) => ({ what: `promise ${number}`, key: String(number), shown })),
  ...beside.map(({ shown }, index) => ({ what: `beside ${index + 1}`, key: `b${index + 1}`, shown })),
]
  .filter(({ key }) => only === undefined || only.includes(key))
  .flatMap(({ what, shown }) => shown.map((testCase) => ({ what, testCase })))
  .filter(({ testCase }) =>
    [testCase.name, testCase.test, testCase.broken.file].some((text) => text.includes(values.name)),
  );
if (todo.length === 0) {
  console.error('No break matches --only and --name. The breaks are listed in test/promises/list.ts.');
  process.exit(64);
}

let made = 0;
let wrong = 0;
const work = async (): Promise<void> => {
  const copy = copyCheckout();
  try {
    for (let next = todo.shift(); next; next = todo.shift()) {
      const { what, testCase } = next;
      const { file, find, replace } = testCase.broken;
      const path = join(copy, file);
      const text = readFileSync(path, 'utf8');
      const before = values.unbroken ? await resultOf(copy, testCase) : null;
      // A function: nothing in the replacement is a pattern.
      writeFileSync(
        path,
        text.replace(find, () => replace),
      );
      const after = await resultOf(copy, testCase);
      writeFileSync(path, text);
      const isNoticed = after === 'failed' && (before === null || before === 'passed');
      made += 1;
      if (!isNoticed) wrong += 1;
      console.log(
        `${what}: ${file} broken, ${before === null ? '' : `${before} before, `}${after} after${isNoticed ? '' : '  ← NOT NOTICED'}  (${testCase.test})`,
      );
    }
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
};

await Promise.all(Array.from({ length: Math.min(Number(values.jobs), todo.length) }, work));
console.log(`\n${made - wrong} of ${made} breaks noticed`);
process.exitCode = wrong === 0 ? 0 : 1;
