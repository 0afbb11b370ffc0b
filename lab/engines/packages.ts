// Provides the root folders that contain a Docker Engine. Each consists of Debian packages that are unpacked
// under the lab's folder, not installed.
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import engineSources from './suites.json' with { type: 'json' };

/** A version as an engine reports it, without the patch level. */
export type ExactVersion = `${number}.${number}`;

/**
 * `newest` is whichever version Debian testing has, or the engine in the folder that SKEP_ENGINE_FOLDER names.
 * That version can also be selected by number.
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

async function runBuildScript(
  script: string,
  args: readonly string[],
  { engine, onProgress }: { engine: string } & Pick<PrepareEngineOptions, 'onProgress'>,
): Promise<void> {
  const build = spawn('sh', [join(import.meta.dirname, script), ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let reason = 'no reason given';
  createInterface(build.stdout).on('line', (line) => onProgress?.(line));
  createInterface(build.stderr).on('line', (line) => {
    reason = line;
  });
  const code = await new Promise<number | null>((resolve, reject) =>
    build.once('error', reject).once('close', resolve),
  );
  if (code !== 0) throw new Error(`Docker Engine ${engine} could not be prepared: ${reason}`);
}

const hasEngine = (root: string): boolean =>
  ['usr/sbin/dockerd', 'usr/bin/docker'].every((program) => existsSync(join(root, program)));

async function prepareDebianRoot({ dir, version, onProgress }: PrepareEngineOptions): Promise<string> {
  const root = join(dir, 'roots', version);
  if (!hasEngine(root))
    await runBuildScript('build-root.sh', [dir, version, suites[version] ?? ''], {
      engine: version,
      onProgress,
    });
  return realpathSync(root);
}

/** Programs that the folder lacks, and the rest of the system, come from Debian's newest root. */
async function prepareFolderRoot(options: PrepareEngineOptions, folder: string): Promise<string> {
  if (!existsSync(join(folder, 'dockerd')))
    throw new Error(`${folder} has no dockerd. Name a folder of programs, such as Docker's static release.`);
  // A new release that is unpacked into the same folder must get a new root.
  const hash = createHash('sha256').update(folder);
  for (const name of readdirSync(folder).sort()) {
    const file = statSync(join(folder, name), { throwIfNoEntry: false });
    hash.update(`\0${name} ${file?.size} ${file?.mtimeMs}`);
  }
  const target = join(options.dir, 'roots', `folder-${hash.digest('hex').slice(0, 12)}`);
  const root = join(target, 'newest');
  if (!hasEngine(root)) {
    const base = await prepareDebianRoot({ ...options, version: 'newest' });
    await runBuildScript('add-programs.sh', [base, folder, target], {
      engine: `of ${folder}`,
      onProgress: options.onProgress,
    });
  }
  return realpathSync(root);
}

/**
 * Returns the root folder of a Docker Engine, which is built on first use and cached between runs. Many
 * processes may call this at once: one builds and the others wait. Packages are verified with Debian's keys.
 * @throws Error with one line that explains what failed, why, and what to do.
 */
export async function prepareEngine(options: PrepareEngineOptions): Promise<string> {
  const { dir, version } = options;
  const folder = process.env.SKEP_ENGINE_FOLDER;
  if (folder && version === 'newest') return prepareFolderRoot(options, resolve(folder));
  if (Object.hasOwn(suites, version)) return prepareDebianRoot(options);
  // Debian's engine must not stand in for the folder's engine of the same version.
  if (!folder && hasEngine(join(dir, 'roots', version))) return prepareDebianRoot(options);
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
