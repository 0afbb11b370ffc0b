// What lies on this host's disk for the engine, and its removal.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { DiskContainer, DiskImage } from '../../protocol/results/disk.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';
import { CommandFailure } from './failure.ts';

type EngineImage = Awaited<ReturnType<Engine['images']>>[number];
type EngineContainer = Awaited<ReturnType<Engine['allContainers']>>[number];

/** `<none>:<none>` is how older engines write that there is no name. */
const namesOf = (names: readonly string[]): string[] => names.filter((name) => !name.includes('<none>'));
const sizeOf = (size: number | null | undefined): number | null =>
  size === null || size === undefined || size < 0 ? null : size;

const toldImage = ({ Id, RepoTags, RepoDigests, Size, SharedSize }: EngineImage): DiskImage => ({
  id: Id,
  tags: namesOf(RepoTags),
  digests: namesOf(RepoDigests),
  bytes: sizeOf(Size),
  sharedBytes: sizeOf(SharedSize),
});

const toldContainer = ({ Id, Names, ImageID, State, Labels, SizeRw }: EngineContainer): DiskContainer => ({
  id: Id,
  name: (Names[0] ?? Id.slice(0, 12)).replace(/^\//, ''),
  image: ImageID,
  state: State,
  task: Labels['com.docker.swarm.task.id'] ?? null,
  bytes: sizeOf(SizeRw),
});

/**
 * GET /system/df, once at a time: who asks meanwhile gets the same answer. Engines before 23.0 refuse a second one, and all
 * walk the disk for each.
 */
export function readDisk(engine: Engine): () => Promise<ResultOf<'ReadDisk'>> {
  let reading: Promise<ResultOf<'ReadDisk'>> | undefined;
  const read = async (): Promise<ResultOf<'ReadDisk'>> => {
    const { LayersSize, Images, Containers, Volumes, BuildCache } = await engine.diskUsage();
    return {
      layersBytes: sizeOf(LayersSize),
      images: Images.map(toldImage),
      containers: Containers.map(toldContainer),
      volumes: Volumes.map(({ Name, UsageData }) => ({
        name: Name,
        bytes: sizeOf(UsageData?.Size),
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
    reading ??= read().finally(() => {
      reading = undefined;
    });
    return reading;
  };
}

/** What can be removed, without a walk over the disk. */
export async function readRemovable(engine: Engine): Promise<ResultOf<'ReadRemovable'>> {
  const { ApiVersion } = await engine.version();
  const [images, containers, { Volumes }, cache] = await Promise.all([
    engine.images(),
    engine.allContainers(),
    engine.unusedVolumes(),
    Number(ApiVersion.split('.')[1]) < 42 ? null : engine.buildCache(),
  ]);
  return {
    images: images.map(toldImage),
    containers: containers.map(toldContainer),
    volumes: Volumes.map(({ Name }) => Name),
    buildCacheBytes:
      cache?.BuildCache.reduce(
        (sum, { Size, InUse, Shared }) => sum + (InUse || Shared ? 0 : (Size ?? 0)),
        0,
      ) ?? null,
  };
}

/** Removes one after the other. What is in use by now stays, and the answer lists it. */
export async function freeDisk(
  engine: Engine,
  body: CommandBodyOf<'FreeDisk'>,
): Promise<ResultOf<'FreeDisk'>> {
  const kept: ResultOf<'FreeDisk'>['kept'] = [];
  let removed = 0;
  // Containers first: they use images and volumes.
  for (const kind of ['containers', 'images', 'volumes'] as const)
    for (const name of body[kind])
      try {
        await engine.removeFromDisk(kind, name);
        removed += 1;
      } catch (error) {
        if (!(error instanceof CommandFailure) || error.outcome === 'UNKNOWN') throw error;
        if (error.code !== 'NOT_FOUND') kept.push({ name, reason: error.message });
      }
  const freed = body.buildCache === 'none' ? null : await engine.pruneBuildCache(body.buildCache === 'all');
  return { removed, freedBytes: freed?.SpaceReclaimed ?? 0, kept };
}
