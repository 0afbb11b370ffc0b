// Finds a program that Debian lacks on the PATH, or installs it from conda-forge.
import { execFile, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

export const isInstalled = (program: string): boolean => spawnSync(program, ['--help']).error === undefined;

export const canInstallProgram = (name: string): boolean => isInstalled(name) || isInstalled('micromamba');

/** @returns the program's name or path. Every user can read its folder. */
export const installProgram = async (name: string): Promise<string> => {
  if (isInstalled(name)) return name;
  const prefix = `/var/tmp/skep-${name}`;
  const program = join(prefix, 'bin', name);
  const options = ['--yes', '--quiet', '--prefix', prefix, '--channel', 'conda-forge'];
  if (!existsSync(program)) await promisify(execFile)('micromamba', ['create', ...options, name]);
  return program;
};
