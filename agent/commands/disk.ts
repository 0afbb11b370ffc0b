// Reads and frees the engine's disk usage on this host.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { DiskContainer, DiskImage } from '../../protocol/results/disk.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';
import { isHolder, isHolderImage } from '../volumes/holders.ts';
import { CommandFailure } from './failure.ts';

type EngineImage = Awaited<ReturnType<Engine['images']>>[number];
type EngineContainer = Awaited<ReturnType<Engine['allContainers']>>[number];

/** Older engines write `<none>:<none>` for an image without a name. */
const omitUnnamed = (names: readonly string[]): string[] => names.filter((name) => !name.includes('<none>'));
const toSize = (size: number | null | undefined): number | null =>
  size === null || size === undefined || size < 0 ? null : size;

const toDiskImage = ({ Id, RepoTags, RepoDigests, Size, SharedSize }: EngineImage): DiskImage => ({
  id: Id,
  tags: omitUnnamed(RepoTags),
  digests: omitUnnamed(RepoDigests),
  bytes: toSize(Size),
  sharedBytes: toSize(SharedSize),
});

const toDiskContainer = ({ Id, Names, ImageID, State, Labels, SizeRw }: EngineContainer): DiskContainer => ({
  id: Id,
  name: (Names[0] ?? Id.slice(0, 12)).replace(/^\//, ''),
  image: ImageID,
  state: State,
  task: Labels['com.docker.swarm.task.id'] ?? null,
  service: Labels['com.docker.swarm.service.name'] ?? null,
  bytes: toSize(SizeRw),
});

// Holders are left out, so that no prune offers to remove them in the middle of a copy.
const toDiskImages = (images: readonly EngineImage[]): DiskImage[] =>
  images.filter((image) => !isHolderImage(image)).map(toDiskImage);
const toDiskContainers = (containers: readonly EngineContainer[]): DiskContainer[] =>
  containers.filter((container) => !isHolder(container)).map(toDiskContainer);

/**
 * Calls GET /system/df, sharing one call among concurrent callers. Engines before 23.0 refuse a second call,
 * and all engines scan the disk for each one.
 */
export function createDiskReader(engine: Engine): () => Promise<ResultOf<'ReadDisk'>> {
  let pendingRead: Promise<ResultOf<'ReadDisk'>> | undefined;
  const read = async (): Promise<ResultOf<'ReadDisk'>> => {
    const { LayersSize, Images, Containers, Volumes, BuildCache } = await engine.diskUsage();
    return {
      layersBytes: toSize(LayersSize),
      images: toDiskImages(Images),
      containers: toDiskContainers(Containers),
      volumes: Volumes.map(({ Name, UsageData }) => ({
        name: Name,
        bytes: toSize(UsageData?.Size),
        isUsed: (UsageData?.RefCount ?? 1) > 0,
      })),
      buildCache: BuildCache.map(({ Size, InUse, Shared }) => ({
        bytes: Size ?? 0,
        isUsed: InUse ?? false,
        isShared: Shared ?? false,
      })),
    };
  };
  return () => {
    pendingRead ??= read().finally(() => {
      pendingRead = undefined;
    });
    return pendingRead;
  };
}

/** Lists what can be removed, without scanning the disk. */
export async function readRemovable(engine: Engine): Promise<ResultOf<'ReadRemovable'>> {
  const { ApiVersion } = await engine.version();
  const [images, containers, { Volumes }, cache] = await Promise.all([
    engine.images(),
    engine.allContainers(),
    engine.unusedVolumes(),
    Number(ApiVersion.split('.')[1]) < 42 ? null : engine.buildCache(),
  ]);
  // The engine also calls the volumes of plugins and of the cluster dangling, although other hosts may use them.
  const volumes = Volumes.filter(({ Driver }) => Driver === 'local');
  return {
    images: toDiskImages(images),
    containers: toDiskContainers(containers),
    volumes: volumes.map(({ Name }) => Name),
    volumeTimes: volumes.map(({ Name, CreatedAt }) => ({ name: Name, createdAt: CreatedAt })),
    buildCacheBytes:
      cache?.BuildCache.reduce(
        (sum, { Size, InUse, Shared }) => sum + (InUse || Shared ? 0 : (Size ?? 0)),
        0,
      ) ?? null,
  };
}

/** Removes the objects one by one. Those that are in use by now stay, and the result lists them in `kept`. */
export async function freeDisk(
  engine: Engine,
  body: CommandBodyOf<'FreeDisk'>,
): Promise<ResultOf<'FreeDisk'>> {
  const retained: ResultOf<'FreeDisk'>['kept'] = [];
  let removed = 0;
  // Containers are removed first, because they use images and volumes.
  for (const kind of ['containers', 'images', 'volumes'] as const)
    for (const name of body[kind])
      try {
        await engine.removeFromDisk(kind, name);
        removed += 1;
      } catch (error) {
        if (!(error instanceof CommandFailure) || error.outcome === 'UNKNOWN') throw error;
        if (error.code !== 'NOT_FOUND') retained.push({ name, reason: error.message });
      }
  const freed = body.buildCache === 'none' ? null : await engine.pruneBuildCache(body.buildCache === 'all');
  return { removed, freedBytes: freed?.SpaceReclaimed ?? 0, kept: retained };
}
