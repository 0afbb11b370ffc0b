// Reads the usage of the disks that hold Docker's data. With the containerd image store, images and container
// layers are in containerd's folder regardless of Docker's data-root
// (https://github.com/moby/moby/issues/50517).
import { readFileSync, type StatsFs } from 'node:fs';
import { join } from 'node:path';
import type { HostAmounts, UnreadableDisk } from '../../protocol/usage.ts';
import type { EngineInfo } from '../engine/engine-schemas.ts';

export type Statfs = (path: string) => Promise<StatsFs>;
type Capacity = { used: number; total: number };
type DiskReading = { amounts: Partial<HostAmounts>; unreadableDisk?: UnreadableDisk };
/** `containerPath`: a path on the same disk, for an agent whose container does not see the folder. */
type DataFolder = { path: string; containerPath: string; isOptional: boolean };

/** Docker mounts this file of a container from its data-root. */
const mountedHostname = /\/containers\/[0-9a-f]{64}\/hostname \/etc\/hostname /;
/** Captures where a container mounts a local volume, such as the one with the agent's state. */
const mountedVolume = /^(?:\S+ ){3}\S+\/_data (\S+) /m;

const readText = (path: string): string => {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
};

const listDataFolders = (
  { DockerRootDir, DriverStatus, Containerd }: EngineInfo,
  hostRoot: string,
): DataFolder[] => {
  const folders = DockerRootDir
    ? [{ path: DockerRootDir, containerPath: '/etc/hostname', isOptional: false }]
    : [];
  const hasContainerdStore = DriverStatus?.some(([, value]) => value === 'io.containerd.snapshotter.v1');
  // A containerd that the engine starts itself keeps its data below data-root.
  if (!hasContainerdStore || Containerd?.Address?.includes('/docker/')) return folders;
  const [topLevel = ''] = readText(join(hostRoot, 'etc/containerd/config.toml')).split(/^\s*\[/m);
  const path = /^\s*root\s*=\s*["']([^"']+)/m.exec(topLevel)?.[1] ?? '/var/lib/containerd';
  // The root of a container is a layer in that folder. Engines before 27.0 do not report which containerd
  // they use.
  return [...folders, { path, containerPath: '/', isOptional: true }];
};

/** A total of 0 means that the file system has no limit. */
const findFullest = (capacities: readonly Capacity[]): Capacity | undefined =>
  capacities.filter(({ total }) => total > 0).sort((a, b) => b.used / b.total - a.used / a.total)[0];

/** An agent in a container does not see the folder, but a file on the same disk. */
const statDataFolder = (
  { path, containerPath }: Omit<DataFolder, 'isOptional'>,
  hostRoot: string,
  statfs: Statfs,
): Promise<StatsFs> =>
  statfs(join(hostRoot, path)).catch((error: unknown) => {
    if (mountedHostname.test(readText('/proc/self/mountinfo'))) return statfs(containerPath);
    throw error;
  });

/** Reads the disk that holds the volumes. Returns null if the agent cannot see it, or if it has no limit. */
export async function readVolumeDisk(
  { DockerRootDir }: EngineInfo,
  hostRoot: string,
  statfs: Statfs,
  mountInfo = readText('/proc/self/mountinfo'),
): Promise<StatsFs | null> {
  if (!DockerRootDir) return null;
  const volumes = join(DockerRootDir, 'volumes');
  // Only root can read the volumes folder. If that fails, measure its parent, unless the folder is a separate mount.
  const isMountPoint = mountInfo.includes(` ${join(hostRoot, volumes)} `);
  // A container does not see whether the folder is a separate mount, but its own volume is inside that folder.
  const ownVolume = mountedHostname.test(mountInfo) ? mountedVolume.exec(mountInfo)?.[1] : undefined;
  const disk = await statfs(join(hostRoot, volumes))
    .catch((error: unknown) => (ownVolume ? statfs(ownVolume) : Promise.reject(error)))
    .catch(() =>
      isMountPoint
        ? null
        : statDataFolder({ path: DockerRootDir, containerPath: '/etc/hostname' }, hostRoot, statfs),
    )
    .catch(() => null);
  return disk?.blocks ? disk : null;
}

/** Reads the free space of each disk to which a pull writes. Returns an empty list unless the agent sees them all. */
export async function readImageDisks(info: EngineInfo, hostRoot: string, statfs: Statfs): Promise<number[]> {
  const readFreeBytes = async (folder: DataFolder): Promise<number> => {
    const { blocks, bsize, bavail } = await statDataFolder(folder, hostRoot, statfs);
    return blocks > 0 ? bavail * bsize : Number.NaN;
  };
  const amounts = await Promise.all(listDataFolders(info, hostRoot).map(readFreeBytes)).catch(() => []);
  return amounts.every(Number.isFinite) ? amounts : [];
}

/** Reads space and inode usage, each from the disk where it is highest. It never rejects. */
export async function readDisks(info: EngineInfo, hostRoot: string, statfs: Statfs): Promise<DiskReading> {
  const disks: StatsFs[] = [];
  let unreadableDisk: UnreadableDisk | undefined;
  for (const { path, containerPath, isOptional } of listDataFolders(info, hostRoot))
    try {
      disks.push(await statDataFolder({ path, containerPath }, hostRoot, statfs));
    } catch (error) {
      const { code = 'UNKNOWN' } = error as NodeJS.ErrnoException;
      if (!isOptional || code !== 'ENOENT') unreadableDisk ??= { path, code };
    }
  const space = findFullest(
    disks.map(({ bsize, blocks, bfree, bavail }) => ({
      used: (blocks - bfree) * bsize,
      total: (blocks - bfree + bavail) * bsize,
    })),
  );
  const inodes = findFullest(disks.map(({ files, ffree }) => ({ used: files - ffree, total: files })));
  return {
    amounts: {
      ...(space && { diskUsedBytes: space.used, diskTotalBytes: space.total }),
      ...(inodes && { inodesUsed: inodes.used, inodesTotal: inodes.total }),
    },
    ...(unreadableDisk && { unreadableDisk }),
  };
}
