// `npm run test:node -- 26.0.0 [vitest arguments]`: builds and tests a copy of this checkout with another version of Node,
// on simulated engines. The copy is cached in .lab/checkouts.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { documentFolders, generatedFolder } from './build-inputs.mjs';
import { withLock } from './file-lock.mjs';
import { installNode } from './install-node.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const [version = '', ...args] = process.argv.slice(2);

/**
 * Copies the files that git tracks or does not ignore.
 *
 * @param {string} copy
 */
const copySources = (copy) => {
  /** @type {(folder: string, except: readonly string[]) => void} */
  const emptyFolder = (folder, except) => {
    for (const name of existsSync(folder) ? readdirSync(folder) : [])
      if (!except.includes(name)) rmSync(join(folder, name), { recursive: true, force: true });
  };
  // Generated files are reused. Old sources must go, or a deleted or renamed migration would still be applied.
  const generated = [generatedFolder, ...documentFolders].map((path) => path.split('/'));
  emptyFolder(copy, ['node_modules', '.lab', 'dist', ...generated.map(([folder = '']) => folder)]);
  for (const [folder = '', ...below] of generated) emptyFolder(join(copy, folder), below);
  const sourceFiles = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd: root,
    maxBuffer: 2 ** 26,
  });
  for (const path of sourceFiles.toString().split('\0')) {
    if (path === '' || !existsSync(join(root, path))) continue;
    mkdirSync(dirname(join(copy, path)), { recursive: true });
    cpSync(join(root, path), join(copy, path));
  }
};

/** @param {string} copy */
const runTests = (copy) => {
  const node = installNode(version);
  mkdirSync(copy, { recursive: true });
  copySources(copy);
  const packages = join(copy, 'node_modules');
  rmSync(packages, { recursive: true, force: true });
  symlinkSync(join(root, 'node_modules'), packages);
  const env = {
    ...process.env,
    PATH: `${dirname(node)}${delimiter}${process.env.PATH}`,
    NODE: node,
    npm_node_execpath: node,
    SKEP_ENGINES: 'simulated',
    SKEP_LAB_DIR: process.env.SKEP_LAB_DIR ?? join(root, '.lab'),
    // With CI set, missing real engines would be a failure.
    CI: '',
  };
  /** @param {string[]} command */
  const run = (...command) => spawnSync(node, command, { cwd: copy, env, stdio: 'inherit' }).status ?? 1;
  console.log(`test: Node ${execFileSync(node, ['--version'], { encoding: 'utf8' }).trim()}, in ${copy}`);
  const prepareStatus = run('scripts/prepare.mjs');
  if (prepareStatus !== 0) return prepareStatus;
  return run('--import', 'tsx', 'test/run.ts', ...args);
};

const main = () => {
  if (!/^\d+(\.\d+){0,2}$/.test(version)) throw new Error('which Node? npm run test:node -- 26, or 26.0.0');
  const copy = join(root, '.lab/checkouts', version);
  // A concurrent run would replace the files while the tests use them.
  return withLock(
    `${copy}.lock`,
    (line) => console.log(`test: ${line}`),
    async () => runTests(copy),
  );
};

try {
  process.exitCode = await main();
} catch (error) {
  console.error(`test: ${error instanceof Error ? error.message : error}`);
  console.log('\n0 passed, 1 failed');
  process.exitCode = 1;
}
