// Builds Skep's images on lab engines, which cannot pull. It uses the project's Dockerfile with a local base
// image made of the running Node and either busybox or a minimal Debian.
import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  cpSync,
  createReadStream,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { callEngine } from '../../lab/engines/engine-http.ts';
import type { LabHost } from '../../lab/engines/host.ts';
import { getLabFolder } from '../../lab/engines/lab.ts';
import { minNodeMajor } from '../../scripts/node-versions.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const applets = ['sh', 'mkdir', 'chown', 'chmod', 'ls', 'cat', 'id', 'ln'];

/** Creates a root file system with Node and a user `node`. */
const createBaseRoot = (rootDir: string): void => {
  for (const name of ['bin', 'usr/bin', 'etc', 'tmp']) mkdirSync(join(rootDir, name), { recursive: true });
  // SQLite writes its savepoint journals there.
  chmodSync(join(rootDir, 'tmp'), 0o1777);
  copyFileSync(join(getLabFolder(), 'roots/20.10/bin/busybox'), join(rootDir, 'bin/busybox'));
  chmodSync(join(rootDir, 'bin/busybox'), 0o755);
  for (const name of applets) symlinkSync('busybox', join(rootDir, 'bin', name));
  // Shebang lines need /usr/bin/env.
  symlinkSync('../../bin/busybox', join(rootDir, 'usr/bin/env'));
  copyFileSync(process.execPath, join(rootDir, 'usr/bin/node'));
  const lddOutput = execFileSync('ldd', [process.execPath], { encoding: 'utf8' });
  for (const [, path = ''] of lddOutput.matchAll(/(?:=> |^\s+)(\/\S+) \(/gm)) {
    mkdirSync(dirname(join(rootDir, path)), { recursive: true });
    copyFileSync(path, join(rootDir, path));
  }
  writeFileSync(join(rootDir, 'etc/passwd'), 'root:x:0:0::/:/bin/sh\nnode:x:1000:1000::/:/bin/sh\n');
  writeFileSync(join(rootDir, 'etc/group'), 'root:x:0:\nnode:x:1000:\n');
};

/** Adds to a Debian what Node's own image adds: Node and a user `node`. */
const createDebianBaseRoot = (rootDir: string, debianRoot: string): void => {
  execFileSync('cp', ['--archive', debianRoot, rootDir]);
  copyFileSync(process.execPath, join(rootDir, 'usr/local/bin/node'));
  execFileSync('chroot', [rootDir, '/usr/sbin/useradd', '--uid', '1000', 'node']);
};

const tar = (folder: string, file: string): void => {
  const { status, stderr } = spawnSync('tar', ['-C', folder, '--owner=0', '--group=0', '-cf', file, '.'], {
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(stderr);
};

/** Imports the base under the name in the Dockerfile's FROM, which no lab engine can pull. */
const importBaseImage = async (host: LabHost, file: string): Promise<void> => {
  const { status, text } = await callEngine(host.socketPath, {
    method: 'POST',
    path: `/images/create?fromSrc=-&repo=node&tag=${minNodeMajor}-bookworm-slim`,
    body: createReadStream(file),
    timeoutMs: 120_000,
  });
  // The engine sends the status before the import is done, so errors can appear in the body.
  if (status !== 200 || /"error/.test(text)) throw new Error(`the base: ${status} ${text.slice(-2_000)}`);
};

export type ImageBuildContext = {
  /**
   * Copies the base image and the build context to a host.
   * @returns the directory there in which to run `docker build`.
   */
  copyTo(host: LabHost): Promise<string>;
  remove(): void;
};

/**
 * Packs Skep, and creates the base image and the build context. Skep must be built first.
 * @param debianRoot from `prepareMinimalDebian`. Without it, the base has no apt, so the image gets no git.
 */
export const createImageBuildContext = (debianRoot?: string): ImageBuildContext => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-images-'));
  const [base, checkout] = [join(folder, 'base.tar'), join(folder, 'checkout')];
  if (debianRoot) createDebianBaseRoot(join(folder, 'base'), debianRoot);
  else createBaseRoot(join(folder, 'base'));
  tar(join(folder, 'base'), base);
  execFileSync(process.execPath, [join(root, 'scripts/pack.mjs'), '--to', join(checkout, 'dist/npm')], {
    stdio: 'pipe',
  });
  for (const path of ['dist/agent.cjs', 'dist/licenses', 'dist/sbom'])
    cpSync(join(root, path), join(checkout, path), { recursive: true });
  cpSync(join(root, 'packages/docker'), join(checkout, 'packages/docker'), { recursive: true });
  copyFileSync(join(root, '.dockerignore'), join(checkout, '.dockerignore'));
  return {
    copyTo: async (host) => {
      await importBaseImage(host, base);
      // The socket's directory is the only local one that a host can see.
      cpSync(checkout, join(dirname(host.socketPath), 'checkout'), { recursive: true });
      return '/run/skep/checkout';
    },
    remove: () => existsSync(folder) && rmSync(folder, { recursive: true, force: true }),
  };
};
