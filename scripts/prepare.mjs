// Makes a checkout ready to run: packages, generated client, build. Straight after `git clone`, and quick when all is there.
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
import { hasPackages, npm } from './npm.mjs';

const log = '.lab/prepare.log';
const say = (line) => console.log(`prepare: ${line}`);

/** What a person is told in one line; everything else is a defect and shows its stack. */
class Refusal extends Error {}

const checkNode = () => {
  const [major, minor] = process.versions.node.split('.').map(Number);
  if (major > 20 || (major === 20 && minor >= 19)) return;
  throw new Refusal(
    `Skep needs Node 20.19 or newer; this is ${process.version} (${process.execPath}): https://nodejs.org`,
  );
};

/** Runs a program with its output in the log file. @returns whether it ended well */
const run = ([program, ...args], env = {}) =>
  new Promise((resolve, reject) => {
    appendFileSync(log, `\n$ ${[program, ...args].join(' ')}\n`);
    const child = spawn(program, args, {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => appendFileSync(log, text));
    child.once('error', reject).once('close', (code) => resolve(code === 0));
  });

/** One step that takes time: says so before, during and after. */
const step = async (what, howLong, work) => {
  say(`${what} (${howLong}) …`);
  const began = performance.now();
  const seconds = () => `${Math.round((performance.now() - began) / 1000)} s`;
  const ticker = setInterval(() => say(`  … still running, ${seconds()}`), 15_000);
  try {
    await work();
  } finally {
    clearInterval(ticker);
  }
  say(`  done in ${seconds()}`);
};

const must = async (did, what) => {
  if (await did) return;
  const tail = readFileSync(log, 'utf8').trimEnd().split('\n').slice(-15).join('\n');
  throw new Refusal(`${what} failed; the end of ${log}:\n${tail}`);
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
  // npm would empty the folder that the link leads to, under whoever uses it.
  if (lstatSync('node_modules', { throwIfNoEntry: false })?.isSymbolicLink())
    throw new Refusal(
      `node_modules is a link to ${realpathSync('node_modules')}, whose packages are not those of package-lock.json. ` +
        'Run npm ci in the checkout that it belongs to, or remove the link.',
    );
  return step('installing packages by npm ci', 'ten seconds to a minute, once', () =>
    must(run([...npm, 'ci', ...ciFlags]), 'npm ci'),
  );
};

const generate = () =>
  step('generating the database client', 'a few seconds', async () => {
    const prisma = [process.execPath, 'node_modules/prisma/build/index.js', 'generate'];
    const fingerprint = hashFiles(generateInputs);
    rmSync(generateStamp, { force: true });
    // The engine is a download that generating does without.
    const env = {
      PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false',
      CHECKPOINT_DISABLE: '1',
      PRISMA_HIDE_UPDATE_MESSAGE: '1',
    };
    await must(run(prisma, env), 'prisma generate');
    writeFileSync(generateStamp, fingerprint);
  });

const build = () =>
  step('building the server and the agent', 'a second', () =>
    must(run([process.execPath, 'scripts/build.mjs']), 'the build'),
  );

const steps = [
  { isDone: hasPackages, work: installPackages },
  {
    isDone: () => existsSync(generatedFolder) && readStamp(generateStamp) === hashFiles(generateInputs),
    work: generate,
  },
  {
    isDone: () => documentFolders.every(existsSync) && readStamp(buildStamp) === hashBuildInputs(),
    work: build,
  },
];

const prepare = async () => {
  checkNode();
  process.chdir(fileURLToPath(new URL('..', import.meta.url)));
  unlinkTemporaryClone();
  if (steps.every(({ isDone }) => isDone())) return;
  mkdirSync('.lab', { recursive: true });
  await withLock('.lab/prepare.lock', say, async () => {
    writeFileSync(log, '');
    for (const { isDone, work } of steps) if (!isDone()) await work();
  });
};

prepare().catch((error) => {
  console.error(error instanceof Refusal ? `prepare: ${error.message}` : error);
  process.exitCode = 1;
});
