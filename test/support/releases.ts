// What earlier releases left behind (test/fixtures/make-release.ts), and a release that is later than this checkout.
import { execFileSync } from 'node:child_process';
import { copyFileSync, cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { listReleases, releaseFolder } from '../../scripts/releases.ts';
import type { About } from '../fixtures/make-release.ts';

const checkout = fileURLToPath(new URL('../..', import.meta.url));

/** The newest first. */
export const releases = listReleases(checkout);
export const newestRelease = releases[0] ?? '';

export const fileOfRelease = (name: string, file: string): string =>
  join(releaseFolder(checkout, name), file);

export const aboutRelease = (name: string): About =>
  JSON.parse(readFileSync(fileOfRelease(name, 'about.json'), 'utf8'));

/** Makes the data folder at `to`, as the release's server left it. */
export const unpackRelease = (name: string, to: string): void => {
  mkdirSync(to, { recursive: true, mode: 0o700 });
  const backup = fileOfRelease(name, 'backup.tar.gz');
  execFileSync('tar', ['xzf', backup, '--exclude=manifest.json', '-C', to]);
  copyFileSync(fileOfRelease(name, 'generation.json'), join(to, 'generation.json'));
};

const now = Date.now();
/** Settings of a process that lives a second after the release's server ended: no key and no session has expired. */
export const timeOfRelease = (name: string): NodeJS.ProcessEnv => ({
  NODE_OPTIONS: `--require ${fileURLToPath(new URL('moved-clock.cjs', import.meta.url))}`,
  TEST_CLOCK_AHEAD_MS: String(Date.parse(aboutRelease(name).endedAt) + 1_000 - now),
});

/** @returns the path of the release's program, below `dir`. */
export const programOfRelease = (
  name: string,
  program: 'agent.cjs' | 'skep.cjs' | 'client.js' | 'documents.js',
  dir: string,
): string => {
  // The client is an ES module, and `dir` has no package.json to say so.
  const path = join(dir, program.replace(/\.js$/, '.mjs'));
  writeFileSync(path, brotliDecompressSync(readFileSync(fileOfRelease(name, `${program}.br`))));
  return path;
};

/** @param entry of the server, in a folder of its own. */
export const addMigration = (entry: string, name: string, sql: string): void => {
  const migration = join(dirname(entry), 'migrations', name);
  mkdirSync(migration);
  for (const file of ['migration.sql', 'migration.postgres.sql']) writeFileSync(join(migration, file), sql);
};

/** The server as it was built, below `dir`, with one migration more: what a later release is to this one. */
export const laterRelease = (dir: string, sql: string): string => {
  const dist = join(dir, 'later');
  cpSync(join(checkout, 'dist'), dist, { recursive: true, filter: (path) => !path.endsWith('.map') });
  symlinkSync(join(checkout, 'node_modules'), join(dir, 'node_modules'));
  const entry = join(dist, 'server.cjs');
  addMigration(entry, '20990101000000_later', sql);
  return entry;
};
