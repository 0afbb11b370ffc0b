// Finds a program that Debian lacks on the PATH, or installs it from conda-forge.
import { execFile, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

export const isInstalled = (program: string): boolean => spawnSync(program, ['--help']).error === undefined;

export const canInstallProgram = (name: string): boolean => isInstalled(name) || isInstalled('micromamba');

/** @returns the path of `program` in the environment `name`. Every user can read its folder. */
export const installPackages = async (
  name: string,
  packages: readonly string[],
  program: string,
): Promise<string> => {
  const prefix = `/var/tmp/skep-${name}`;
  const path = join(prefix, 'bin', program);
  const options = ['--yes', '--quiet', '--prefix', prefix, '--channel', 'conda-forge'];
  if (!existsSync(path)) await promisify(execFile)('micromamba', ['create', ...options, ...packages]);
  return path;
};

/** @returns the program's name or path. */
export const installProgram = async (name: string): Promise<string> =>
  isInstalled(name) ? name : installPackages(name, [name], name);
