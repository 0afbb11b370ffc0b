// Provides the root folders that contain a Docker Engine. Each consists of Debian packages that are unpacked
// under the lab's folder, not installed.
import { spawn } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import engineSources from './suites.json' with { type: 'json' };

/** A version as an engine reports it, without the patch level. */
export type ExactVersion = `${number}.${number}`;

/**
 * `newest` is whichever version Debian testing has. That version can also be selected by number, for as long
 * as Debian keeps it.
 */
export type EngineVersion = ExactVersion | 'newest';

const suites: Record<string, string> = engineSources.suites;

export const isEngineVersion = (text: string): text is EngineVersion => /^(\d+\.\d+|newest)$/.test(text);

/** The versions that the lab can always download. */
export const engineVersions: readonly EngineVersion[] = Object.keys(suites).filter(isEngineVersion);

/** The engine that the demo and `npm test` share. It comes from a released suite, whose version never changes. */
export const stableVersion = engineSources.stable as ExactVersion;

/** Returns the engine version of a root that `prepareEngine` returned. */
export const getRootVersion = (root: string): ExactVersion => basename(root) as ExactVersion;

export interface PrepareEngineOptions {
  /** The lab's folder; the root becomes `<dir>/roots/<version>`. */
  dir: string;
  version: EngineVersion;
  /** Receives one line for each step that takes seconds. */
  onProgress?: (line: string) => void;
}

async function buildRoot({ dir, version, onProgress }: PrepareEngineOptions, suite: string): Promise<void> {
  const script = join(import.meta.dirname, 'build-root.sh');
  const build = spawn('sh', [script, dir, version, suite], { stdio: ['ignore', 'pipe', 'pipe'] });
  let reason = 'no reason given';
  createInterface(build.stdout).on('line', (line) => onProgress?.(line));
  createInterface(build.stderr).on('line', (line) => {
    reason = line;
  });
  const code = await new Promise<number | null>((resolve, reject) =>
    build.once('error', reject).once('close', resolve),
  );
  if (code !== 0) throw new Error(`Docker Engine ${version} could not be prepared: ${reason}`);
}

/**
 * Returns the root folder of a Docker Engine, which is built on first use and cached between runs. Many
 * processes may call this at once: one builds and the others wait. Packages are verified with Debian's keys.
 * @throws Error with one line that explains what failed, why, and what to do.
 */
export async function prepareEngine(options: PrepareEngineOptions): Promise<string> {
  const { dir, version } = options;
  const root = join(dir, 'roots', version);
  if (existsSync(join(root, 'usr/sbin/dockerd'))) return realpathSync(root);
  const suite = suites[version];
  if (suite !== undefined) {
    await buildRoot(options, suite);
    return realpathSync(root);
  }
  const newest = await prepareEngine({ ...options, version: 'newest' });
  if (getRootVersion(newest) === version) return newest;
  throw new Error(
    `The lab has no Docker Engine ${version}. Use one of ${engineVersions.join(', ')} (which is ${getRootVersion(newest)}).`,
  );
}

/** Builds the roots of all versions at once; see `prepareEngine`. */
export const prepareAllEngines = async (options: Omit<PrepareEngineOptions, 'version'>): Promise<void> => {
  await Promise.all(engineVersions.map((version) => prepareEngine({ ...options, version })));
};
