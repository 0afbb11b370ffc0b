// Makes `npm install --global git+…` leave a working package. Imports no packages: it runs before `npm ci`.
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join, sep } from 'node:path';

/**
 * npm builds a git package by running a second `npm install` in a temporary clone in its cache. That one inherits
 * `--global`, so it replaces the package's folder with a link to the clone. The first npm would then unpack the package
 * through the link, delete the clone and report success. This puts the empty folder back.
 *
 * The link of `npm link` or `npm install --global .` stays, because such a checkout is not in npm's cache.
 */
export const unlinkTemporaryClone = () => {
  const { npm_config_cache: cache, npm_config_global_prefix: prefix, npm_package_name: name } = process.env;
  if (!cache || !prefix || !name || !existsSync(cache)) return;
  const checkout = realpathSync('.');
  if (!checkout.startsWith(realpathSync(cache) + sep)) return;
  const installed = join(prefix, process.platform === 'win32' ? '' : 'lib', 'node_modules', name);
  if (!existsSync(installed) || !lstatSync(installed).isSymbolicLink()) return;
  if (realpathSync(installed) !== checkout) return;
  unlinkSync(installed);
  mkdirSync(installed);
};
