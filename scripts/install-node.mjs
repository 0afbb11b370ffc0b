// Installs other versions of Node and npm for tests from the npm registry, in .lab/nodes. Linux only.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { npmCommand } from './npm.mjs';

const cacheFolder = fileURLToPath(new URL('../.lab/nodes', import.meta.url));

/**
 * Downloads a package that bundles its dependencies, unless it is already cached.
 *
 * @type {(name: string, version: string) => string}
 * @returns its folder
 * @throws Error with the output of npm
 */
const installPackage = (name, version) => {
  const target = join(cacheFolder, `${name}-${version}`);
  if (existsSync(target)) return target;
  mkdirSync(cacheFolder, { recursive: true });
  const temporary = `${target}.${process.pid}`;
  const [command, ...npmArgs] = npmCommand;
  const args = [
    'install',
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    '--no-save',
    '--prefix',
    temporary,
    `${name}@${version}`,
  ];
  mkdirSync(temporary);
  const { status, stderr } = spawnSync(command, [...npmArgs, ...args], { cwd: temporary, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${name} ${version} could not be fetched: ${stderr}`);
  // A concurrent run may have installed the same version meanwhile.
  if (!existsSync(target)) renameSync(join(temporary, 'node_modules', name), target);
  rmSync(temporary, { recursive: true, force: true });
  return target;
};

/**
 * @param {string} version an npm version range, such as `24` or `20.19.0`
 * @returns {string} the path of the binary
 */
export const installNode = (version) =>
  join(installPackage(`node-linux-${process.arch}`, version), 'bin/node');

/**
 * @param {string} version an npm version range, such as `12`
 * @returns {string} the path of the executable script
 */
export const installNpm = (version) => join(installPackage('npm', version), 'bin/npm-cli.js');
