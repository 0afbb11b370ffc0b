// Checks that the unit, which runs as a user of its own and without home folders, can start this program.
import { execFileSync } from 'node:child_process';
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sh } from '../../shared/shell-quote.ts';

/** The PATH that systemd gives to services. */
const systemdPath = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin'];
/** `ProtectHome` and `PrivateTmp` hide these folders. */
const hiddenFolder = /^\/(home|root|run\/user|tmp|var\/tmp)(?=\/)/;

const findProgram = (name: string): string | undefined =>
  systemdPath.map((folder) => join(folder, name)).find((path) => existsSync(path));

/** Returns null if any user can read and run the file. */
const findObstacle = (path: string): string | null => {
  const file = realpathSync(path);
  const hidden = hiddenFolder.exec(file)?.[0];
  if (hidden) return `the service cannot see ${hidden}`;
  for (let current = file; current !== '/'; current = dirname(current)) {
    const required = current === file ? 0o005 : 0o001;
    if ((statSync(current).mode & required) !== required) return `other users may not read ${current}`;
  }
  return null;
};

const checkNode = (minNodeMajor: number): void => {
  const obstacle = findObstacle(process.execPath);
  const remedy = obstacle
    ? `This command runs on ${process.execPath}, but ${obstacle}. Install Node for the whole system, not with nvm: https://nodejs.org/en/download`
    : sh`Link the Node that runs this command: ln --symbolic --force ${process.execPath} /usr/local/bin/node`;
  const node = findProgram('node');
  if (node === undefined) throw new Error(`systemd finds no Node in ${systemdPath.join(', ')}. ${remedy}`);
  const nodeObstacle = findObstacle(node);
  if (nodeObstacle)
    throw new Error(
      `systemd would use the Node in ${realpathSync(node)}, but ${nodeObstacle}. ${obstacle ? 'Install Node for the whole system, not with nvm, and let all users read it' : remedy}`,
    );
  if (realpathSync(node) === process.execPath) return;
  const version = execFileSync(node, ['--version'], { encoding: 'utf8' }).trim();
  if (Number.parseInt(version.slice(1), 10) < minNodeMajor)
    throw new Error(
      `systemd would use ${node}, which is ${version}, but the server needs Node ${minNodeMajor} or newer. ${remedy}`,
    );
};

/**
 * @param program the script of this process.
 * @throws Error that names the cause and the remedy.
 */
export const checkProgram = (program: string, minNodeMajor: number): void => {
  checkNode(minNodeMajor);
  const file = realpathSync(program);
  const obstacle = findObstacle(file);
  if (obstacle)
    throw new Error(
      `this program is ${file}, but ${obstacle}. Install its packages for the whole system, in the checkout: umask 022; npm install --global --prefix /usr/local ./dist/npm/skep-server-*.tgz ./dist/npm/skep-[0-9]*.tgz`,
    );
  const installed = findProgram('skep-server');
  if (installed !== undefined && realpathSync(installed) === file) return;
  const cause = installed
    ? `systemd would start ${installed}, which is another copy of Skep. Remove that copy, and link this one`
    : `systemd finds no skep-server in ${systemdPath.join(', ')}. Link this one`;
  throw new Error(`${cause}: ${sh`ln --symbolic ${file} /usr/local/bin/skep-server`}`);
};
