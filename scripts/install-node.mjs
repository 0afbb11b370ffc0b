// Installs other versions of Node for tests from the npm registry, as .lab/nodes/<version>/bin/node. Linux only.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { npmCommand } from './npm.mjs';

const cacheFolder = fileURLToPath(new URL('../.lab/nodes', import.meta.url));

/**
 * Downloads a version of Node unless it is already cached.
 *
 * @param {string} version an npm version range, such as `24` or `20.19.0`
 * @returns {string} the path of the binary
 * @throws Error with the output of npm
 */
export const installNode = (version) => {
  const target = join(cacheFolder, version);
  const binary = join(target, 'bin/node');
  if (existsSync(binary)) return binary;
  mkdirSync(cacheFolder, { recursive: true });
  const temporary = `${target}.${process.pid}`;
  const name = `node-linux-${process.arch}`;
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
  if (status !== 0) throw new Error(`Node ${version} could not be fetched: ${stderr}`);
  // A concurrent run may have installed the same version meanwhile.
  if (!existsSync(target)) renameSync(join(temporary, 'node_modules', name), target);
  rmSync(temporary, { recursive: true, force: true });
  return binary;
};
