// Reports which of the requested volumes, bind sources, images and networks this host has. It reads no file contents.
import { existsSync, readFileSync } from 'node:fs';
import { lstat, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import { hashVolumeOptions } from '../../protocol/volume-options.ts';
import { getBoundPath, isNetworkFileSystem, isNetworkVolume } from '../../shared/network-storage.ts';
import type { Engine } from '../engine/engine.ts';

type Result = ResultOf<'ReadLocalResources'>;
type Mount = { root: string; path: string; type: string };

const maxSymlinks = 40;
/** The install command and the manual mount the host's /proc/1/mountinfo here in an agent's container. */
const containerMountTable = '/host/proc/1/mountinfo';

/** Parses a mountinfo file of proc(5), in which later mounts cover earlier ones. */
function readMounts(file: string): Mount[] {
  const unescapePath = (text: string): string =>
    text.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)));
  try {
    return readFileSync(file, 'utf8')
      .split('\n')
      .map((line) => {
        const [, , , root = '', path = ''] = line.split(' ');
        return { root, path: unescapePath(path), type: line.split(' - ')[1]?.split(' ')[0] ?? '' };
      })
      .filter(({ path }) => path !== '');
  } catch {
    return [];
  }
}

const findMount = (mounts: readonly Mount[], path: string): Mount | undefined =>
  mounts.findLast((mount) => mount.path === '/' || path === mount.path || path.startsWith(`${mount.path}/`));

/** An agent in a container sees its own files, unless the host's are mounted at `hostRoot`. */
const seesHostFiles = (hostRoot: string): boolean =>
  hostRoot === '/'
    ? !existsSync('/.dockerenv') && !existsSync('/run/.containerenv')
    : existsSync(join(hostRoot, 'usr'));

/**
 * Returns null if the agent cannot determine it. Symbolic links are followed here, because the kernel would resolve
 * absolute ones outside `hostRoot`.
 */
async function inspectPath(
  hostRoot: string,
  mounts: readonly Mount[],
  path: string,
): Promise<Result['paths'][number]['state'] | null> {
  const pending = path.split('/');
  let resolved = '/';
  let isSpecial = false;
  let symlinks = 0;
  for (let name = pending.shift(); name !== undefined; name = pending.shift()) {
    const next = join(resolved, name);
    const mount = findMount(mounts, next);
    // systemd gives the agent its own /dev, /tmp and /var/tmp.
    if (/^\/dev\/./.test(next) || mount?.root.includes('/systemd-private-')) return null;
    // Looking into a network file system blocks a thread for as long as its server is down.
    if (mount && isNetworkFileSystem(mount.type)) return 'SHARED';
    try {
      const stats = await lstat(join(hostRoot, next));
      if (stats.isSymbolicLink()) {
        if (++symlinks > maxSymlinks) return null;
        const target = await readlink(join(hostRoot, next));
        if (target.startsWith('/')) resolved = '/';
        pending.unshift(...target.split('/'));
      } else [resolved, isSpecial] = [next, !stats.isDirectory() && !stats.isFile()];
    } catch (error) {
      const isPrivateTmp = hostRoot === '/' && process.env.INVOCATION_ID && /^\/(?:var\/)?tmp\//.test(next);
      const { code = '' } = error as NodeJS.ErrnoException;
      return ['ENOENT', 'ENOTDIR'].includes(code) && !isPrivateTmp ? 'MISSING' : null;
    }
  }
  return isSpecial ? 'SPECIAL' : 'LOCAL';
}

/**
 * Returns null unless the mount table shows the storage of the path. The table does not show whether the path exists, is
 * a socket, or leads elsewhere through a symbolic link.
 */
function findStorage(mounts: readonly Mount[], path: string): 'LOCAL' | 'SHARED' | null {
  const type = findMount(mounts, join('/', path))?.type;
  if (!type || ['autofs', 'devtmpfs'].includes(type) || /\.sock(?:et)?$/.test(path)) return null;
  return isNetworkFileSystem(type) ? 'SHARED' : 'LOCAL';
}

/** Returns an image's name as the engine lists it. */
export function toFamiliarName(image: string): string {
  const name = image.replace(/^(?:index\.)?docker\.io\//, '').replace(/^library\/(?=[^/]+$)/, '');
  return /:[^/]+$/.test(name) ? name : `${name}:latest`;
}

async function findImages(engine: Engine, names: readonly string[]): Promise<Result['images']> {
  if (names.length === 0) return [];
  const [images, { DriverStatus }] = await Promise.all([engine.imageNames(), engine.info()]);
  // The containerd image store also lists a digest for an image that was built or loaded here.
  const hasContainerdStore = DriverStatus?.some(([, value]) => value === 'io.containerd.snapshotter.v1');
  const byName = new Map(images.flatMap((image) => [image.Id, ...image.RepoTags].map((tag) => [tag, image])));
  return names.flatMap((name) => {
    const familiar = toFamiliarName(name);
    const image = byName.get(familiar) ?? byName.get(name);
    if (!image) return [];
    const repository = familiar.slice(0, familiar.lastIndexOf(':'));
    const hasDigest = image.RepoDigests.some((digest) => digest.startsWith(`${repository}@`));
    return [{ name, isFromRegistry: hasDigest && hasContainerdStore ? null : hasDigest }];
  });
}

async function findNetworks(engine: Engine, ids: readonly string[]): Promise<string[]> {
  if (ids.length === 0) return [];
  const existing = new Set((await engine.swarmNetworks()).map(({ Id }) => Id));
  return ids.filter((id) => existing.has(id));
}

/** @param hostRoot - the folder at which the agent sees the host's files */
export async function readLocalResources(
  engine: Engine,
  body: CommandBodyOf<'ReadLocalResources'>,
  hostRoot: string,
): Promise<Result> {
  const isVisible = seesHostFiles(hostRoot);
  const ownTable = isVisible ? '/proc/self/mountinfo' : containerMountTable;
  const mounts = readMounts(hostRoot === '/' ? ownTable : join(hostRoot, 'proc/1/mountinfo'));
  const inspect = async (path: string) =>
    isVisible ? inspectPath(hostRoot, mounts, path) : findStorage(mounts, path);
  const paths: Result['paths'] = [];
  const unseenLocalPaths: string[] = [];
  for (const path of body.paths) {
    const state = await inspect(path);
    if (state === 'LOCAL' && !isVisible) unseenLocalPaths.push(path);
    else if (state) paths.push({ path, state });
  }
  const names = new Set(body.volumes);
  const volumes: Result['volumes'] = [];
  for (const { Name, Driver, Options, Labels } of names.size === 0 ? [] : (await engine.volumes()).Volumes) {
    if (!names.has(Name)) continue;
    const boundPath = getBoundPath(Options);
    const isShared =
      isNetworkVolume(Driver ?? '', Options) ||
      (boundPath !== null && (await inspect(boundPath)) === 'SHARED');
    const stack = boundPath === null ? undefined : Labels?.['com.docker.stack.namespace'];
    volumes.push({
      name: Name,
      isShared,
      driver: Driver,
      optionsDigest: hashVolumeOptions(Options),
      ...(stack && { boundByStack: stack }),
    });
  }
  return {
    volumes,
    paths,
    unseenLocalPaths,
    images: await findImages(engine, body.images),
    networks: await findNetworks(engine, body.networks ?? []),
  };
}
