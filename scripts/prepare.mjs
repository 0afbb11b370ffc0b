// Makes a checkout ready to run: installs packages, generates the Prisma client and builds, skipping what is up to date.
// It runs right after `git clone`, so it imports no packages.

import { spawn } from 'node:child_process';
import {
  appendFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { fileURLToPath } from 'node:url';
import {
  buildStamp,
  documentFolders,
  generatedFolder,
  generateInputs,
  generateStamp,
  hashBuildInputs,
} from './build-inputs.mjs';
import { withLock } from './file-lock.mjs';
import { unlinkTemporaryClone } from './git-install.mjs';
import { hashFiles, readStamp } from './hash-files.mjs';
import { minNodeMajor } from './node-versions.mjs';
import { arePackagesInstalled, npmCommand } from './npm.mjs';

const logPath = '.lab/prepare.log';
/** @param {string} line */
const print = (line) => console.log(`prepare: ${line}`);

/** An expected failure, which is printed without a stack trace. */
class PrepareError extends Error {}

/** The npm scripts and the lab need a POSIX shell and Unix sockets. */
const checkPlatform = () => {
  if (process.platform !== 'win32') return;
  throw new PrepareError(
    "Skep's demo, tests and build do not run on Windows itself. They need WSL, with Node and a checkout inside it: " +
      'https://learn.microsoft.com/windows/wsl/install',
  );
};

const checkNode = () => {
  if (Number.parseInt(process.versions.node, 10) >= minNodeMajor) return;
  throw new PrepareError(
    `Skep needs Node ${minNodeMajor} or newer; this is ${process.version} (${process.execPath}): https://nodejs.org`,
  );
};

/**
 * Runs a program and appends its output to the log file.
 *
 * @type {(command: [string, ...string[]], env?: NodeJS.ProcessEnv) => Promise<boolean>}
 */
const runLogged = ([program, ...args], env = {}) =>
  new Promise((resolve, reject) => {
    appendFileSync(logPath, `\n$ ${[program, ...args].join(' ')}\n`);
    const child = spawn(program, args, {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => appendFileSync(logPath, text));
    child.once('error', reject).once('close', (code) => resolve(code === 0));
  });

/** @type {(title: string, estimate: string, task: () => Promise<void>) => Promise<void>} */
const withProgress = async (title, estimate, task) => {
  print(`${title} (${estimate}) …`);
  const startedAt = performance.now();
  const seconds = () => `${Math.round((performance.now() - startedAt) / 1000)} s`;
  const ticker = setInterval(() => print(`  … still running, ${seconds()}`), 15_000);
  try {
    await task();
  } finally {
    clearInterval(ticker);
  }
  print(`  done in ${seconds()}`);
};

/** @type {(name: string, ...args: Parameters<typeof runLogged>) => Promise<void>} */
const runOrThrow = async (name, ...args) => {
  if (await runLogged(...args)) return;
  const tail = readFileSync(logPath, 'utf8').trimEnd().split('\n').slice(-15).join('\n');
  throw new PrepareError(`${name} failed; the end of ${logPath}:\n${tail}`);
};

// No package needs its install scripts. The other flags override what `npm install --global git+…` or
// NODE_ENV=production pass down through the environment: the build needs the development packages, in this folder.
const ciFlags = [
  '--ignore-scripts',
  '--no-audit',
  '--no-fund',
  '--global=false',
  '--location=project',
  '--prefix=.',
  '--include=dev',
  '--include=optional',
];

const installPackages = () => {
  // `npm ci` would empty the target of the link, which another checkout uses.
  if (lstatSync('node_modules', { throwIfNoEntry: false })?.isSymbolicLink())
    throw new PrepareError(
      `node_modules is a link to ${realpathSync('node_modules')}, whose packages are not those of package-lock.json. ` +
        'Run npm ci in the checkout that it belongs to, or remove the link.',
    );
  return withProgress('installing packages by npm ci', 'ten seconds to a minute, once', () =>
    runOrThrow('npm ci', [...npmCommand, 'ci', ...ciFlags]),
  );
};

const generate = () =>
  withProgress('generating the database client', 'a few seconds', async () => {
    const inputHash = hashFiles(generateInputs);
    rmSync(generateStamp, { force: true });
    // Prisma would download its schema engine, which `generate` does not use, unless the variable names a program.
    const env = {
      PRISMA_SCHEMA_ENGINE_BINARY: process.execPath,
      CHECKPOINT_DISABLE: '1',
      PRISMA_HIDE_UPDATE_MESSAGE: '1',
    };
    await runOrThrow(
      'prisma generate',
      [process.execPath, 'node_modules/prisma/build/index.js', 'generate'],
      env,
    );
    writeFileSync(generateStamp, inputHash);
  });

const build = () =>
  withProgress('building the server and the agent', 'a few seconds', () =>
    runOrThrow('the build', [process.execPath, 'scripts/build.mjs']),
  );

const steps = [
  { isUpToDate: arePackagesInstalled, run: installPackages },
  {
    isUpToDate: () => existsSync(generatedFolder) && readStamp(generateStamp) === hashFiles(generateInputs),
    run: generate,
  },
  {
    isUpToDate: () => documentFolders.every(existsSync) && readStamp(buildStamp) === hashBuildInputs(),
    run: build,
  },
];

const prepare = async () => {
  checkPlatform();
  checkNode();
  process.chdir(fileURLToPath(new URL('..', import.meta.url)));
  unlinkTemporaryClone();
  if (steps.every(({ isUpToDate }) => isUpToDate())) return;
  mkdirSync('.lab', { recursive: true });
  await withLock('.lab/prepare.lock', print, async () => {
    writeFileSync(logPath, '');
    for (const { isUpToDate, run } of steps) if (!isUpToDate()) await run();
  });
};

prepare().catch((error) => {
  console.error(error instanceof PrepareError ? `prepare: ${error.message}` : error);
  process.exitCode = 1;
});
