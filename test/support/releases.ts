// The fixtures of earlier releases (see test/fixtures/make-release.ts), and a simulated release that is newer
// than this checkout.
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { listReleases, releaseFolder } from '../../scripts/releases.ts';
import type { ReleaseInfo } from '../fixtures/make-release.ts';
import type { RecordedResponse } from '../fixtures/query-all.ts';

const checkout = fileURLToPath(new URL('../..', import.meta.url));

/** Ordered newest first. */
export const releases = listReleases(checkout);
export const newestRelease = releases[0] ?? '';

export const getReleaseFile = (name: string, file: string): string =>
  join(releaseFolder(checkout, name), file);

export const readReleaseInfo = (name: string): ReleaseInfo =>
  JSON.parse(readFileSync(getReleaseFile(name, 'about.json'), 'utf8'));

/** A shallow clone or an exported tree lacks the commits that `buildRelease` needs. */
export const hasReleaseCommit = (release: string): boolean =>
  spawnSync('git', ['cat-file', '-e', readReleaseInfo(release).revision], { cwd: checkout }).status === 0;

/** Builds a release from the git history, with its own dependencies, in the empty folder `tree`. */
export const buildRelease = (release: string, tree: string): void => {
  const run = (cwd: string, command: string, ...args: string[]) =>
    execFileSync(command, args, { cwd, stdio: 'pipe' });
  run(checkout, 'git', 'archive', '--output', join(tree, 'source.tar'), readReleaseInfo(release).revision);
  run(tree, 'tar', '-xf', 'source.tar');
  run(tree, 'npm', 'ci', '--ignore-scripts', '--no-audit', '--prefer-offline');
  for (const script of ['generate', 'build']) run(tree, 'npm', 'run', script);
};

export const readRecordedResponses = (name: string): RecordedResponse[] =>
  JSON.parse(gunzipSync(readFileSync(getReleaseFile(name, 'answers.json.gz'))).toString());

/** Returns the release's response for a field of Query, or undefined if it had no such field. */
export const readRecordedField = (name: string, field: string): any =>
  readRecordedResponses(name)
    .map(({ data }) => Object(data)[field])
    .find((value) => value !== undefined);

/** Restores the data directory as the release's server left it. */
export const unpackRelease = (name: string, dataDir: string): void => {
  mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  const backup = getReleaseFile(name, 'backup.tar.gz');
  execFileSync('tar', ['xzf', backup, '--exclude=manifest.json', '-C', dataDir]);
  copyFileSync(getReleaseFile(name, 'generation.json'), join(dataDir, 'generation.json'));
};

const now = Date.now();
const getClockAheadMs = (name: string): number => Date.parse(readReleaseInfo(name).endedAt) + 1_000 - now;

/** Returns the time in a process that has {@link getReleaseClockEnv}. */
export const getReleaseNow = (name: string): Date => new Date(Date.now() + getClockAheadMs(name));

/**
 * Returns the environment for a process whose clock starts a second after the release's server stopped, so
 * that no key, session or invitation has expired.
 */
export const getReleaseClockEnv = (name: string): NodeJS.ProcessEnv => ({
  NODE_OPTIONS: `--require ${fileURLToPath(new URL('moved-clock.cjs', import.meta.url))}`,
  TEST_CLOCK_AHEAD_MS: String(getClockAheadMs(name)),
});

/**
 * Overwrites the same program of another release, so releases that run at once each need their own `dir`.
 * @returns the path of the extracted program inside `dir`.
 */
export const extractReleaseProgram = (
  name: string,
  program: 'agent.cjs' | 'skep.cjs' | 'client.js' | 'documents.js',
  dir: string,
): string => {
  // The client is an ES module, and `dir` has no package.json that declares this.
  const path = join(dir, program.replace(/\.js$/, '.mjs'));
  writeFileSync(path, brotliDecompressSync(readFileSync(getReleaseFile(name, `${program}.br`))));
  return path;
};

/** @param entry the entry file of a server that was copied to its own directory. */
export const addMigration = (entry: string, name: string, sql: string): void => {
  const migration = join(dirname(entry), 'migrations', name);
  mkdirSync(migration);
  for (const file of ['migration.sql', 'migration.postgres.sql']) writeFileSync(join(migration, file), sql);
};

/**
 * Copies the built server into `dir` and adds a migration, to simulate a later release.
 * @returns its entry file.
 */
export const createLaterRelease = (dir: string, sql: string): string => {
  const dist = join(dir, 'later');
  cpSync(join(checkout, 'dist'), dist, { recursive: true, filter: (path) => !path.endsWith('.map') });
  symlinkSync(join(checkout, 'node_modules'), join(dir, 'node_modules'));
  const entry = join(dist, 'server.cjs');
  addMigration(entry, '20990101000000_later', sql);
  return entry;
};
