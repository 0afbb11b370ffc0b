// Finds the test files that start no server, engine, database or process, by what they and their helpers import.
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));

const starters =
  /^(node:(child_process|dgram|https?|net|tls|worker_threads)|ws|smtp-server|playwright-core|server\/app\.ts|server\/platform\/database\/.*)$/;

/** Returns package names, and paths from the root of the checkout. */
const listValueImports = (file: string): string[] =>
  [...readFileSync(join(root, file), 'utf8').matchAll(/^import (?!type )[^']*'([^']+)';$/gm)].map(
    ([, target = '']) => (target.startsWith('.') ? join(dirname(file), target) : target),
  );

const startsSomething = (file: string): boolean => {
  const modules = new Set([file]);
  for (const name of modules) {
    if (starters.test(name)) return true;
    if (/^(test|lab)\//.test(name)) for (const target of listValueImports(name)) modules.add(target);
  }
  return false;
};

export const listUnitFiles = (): string[] =>
  readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .map((path) => join('test', path))
    .filter((path) => path.endsWith('.test.ts') && !startsSomething(path));
