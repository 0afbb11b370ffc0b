// Runs the first steps of the npm scripts in a copy of the checkout, in which npm and Prisma are stand-ins.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { getOtherPlatformEnv, needsLinux } from '../support/linux.ts';

const checkout = fileURLToPath(new URL('../..', import.meta.url));
const { scripts } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
let copy: string;

const writeProgram = (path: string, source: string): void => {
  mkdirSync(dirname(join(copy, path)), { recursive: true });
  writeFileSync(join(copy, path), `#!/usr/bin/env node\n${source}`, { mode: 0o755 });
};

/** Runs the line of a script with the variables that npm sets. */
const runScript = (name: string, env: NodeJS.ProcessEnv = {}) =>
  spawnSync('sh', ['-c', scripts[name]], {
    cwd: copy,
    encoding: 'utf8',
    env: {
      PATH: `${join(copy, 'bin')}:${dirname(process.execPath)}:${process.env.PATH}`,
      npm_node_execpath: process.execPath,
      ...env,
    },
  });

beforeEach(() => {
  copy = mkdtempSync(join(tmpdir(), 'skep-prepare-'));
  for (const path of ['scripts', 'lab/engines/prefetch.mjs', 'lab/engines/suites.json'])
    cpSync(join(checkout, path), join(copy, path), { recursive: true });
  writeProgram('bin/npm', "require('node:fs').writeFileSync('installed', ''); process.exit(1);");
});
afterEach(() => rmSync(copy, { recursive: true, force: true }));

// Prisma fails if the path does not exist, and no other path is the same on every system.
it.each(['prepare', 'generate'])('%s gives Prisma the path of Node as its schema engine', (name) => {
  for (const path of ['bin/prisma', 'node_modules/prisma/build/index.js'])
    writeProgram(
      path,
      "require('node:fs').writeFileSync('engine', process.env.PRISMA_SCHEMA_ENGINE_BINARY); process.exit(1);",
    );
  writeFileSync(join(copy, 'node_modules/.package-lock.json'), '{ "packages": {} }');
  runScript(name);
  expect(readFileSync(join(copy, 'engine'), 'utf8')).toBe(process.execPath);
});

describe.skipIf(needsLinux('Linux to imitate Windows'))('on Windows', () => {
  it.each(['demo', 'test', 'pack'])('%s points to WSL before it installs or downloads anything', (name) => {
    const { status, stderr } = runScript(name, getOtherPlatformEnv('win32'));
    expect(stderr).toMatch(/WSL.*https:\/\/learn\.microsoft\.com\/windows\/wsl\/install\n$/s);
    expect(status).toBe(1);
    expect(['installed', '.lab'].filter((path) => existsSync(join(copy, path)))).toEqual([]);
    // npm runs the line with cmd.exe, which knows `&&`, but neither `exec` nor variables before a command.
    expect(scripts[name]).toMatch(/^(node [\w/.]+ && )*node scripts\/prepare\.mjs && /);
  });
});
