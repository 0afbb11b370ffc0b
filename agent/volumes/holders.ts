// A holder is a container that mounts a volume and never starts. The engine reads and writes archives only through
// containers. Each holder has an empty image of its own, so nothing is pulled and nothing stays behind.
import { randomUUID } from 'node:crypto';
import type { Clock } from '../../shared/clock.ts';
import { CommandFailure, hasCode, removeIfExists } from '../commands/failure.ts';
import type { Engine } from '../engine/engine.ts';

export type EngineContainer = Awaited<ReturnType<Engine['allContainers']>>[number];

/** The folder in a holder's root at which it mounts the volume. All entries of an archive are below it. */
export const volumeFolder = 'v';

const repository = 'skep-holder';
/** Its value is the holder's id. */
const holderLabel = 'skep.holder';
/** Its value is the id of a move. Such a holder also outlasts a restart of the agent, until it is released. */
const operationLabel = 'skep.holder.operation';
const retryRemovalMs = 30_000;

const toName = (id: string): string => `${repository}-${id}`;

/** The name counts too, because any service can give its containers the label. */
export const isHolder = ({ Names, Labels }: EngineContainer): boolean =>
  Names.includes(`/${toName(Labels[holderLabel] ?? '')}`);

/** Returns the operation for which a container holds its volume, or null. */
export const getHoldOperation = (container: EngineContainer): string | null =>
  isHolder(container) ? (container.Labels[operationLabel] ?? null) : null;

export const listMounts = ({ Mounts }: EngineContainer, volume: string) =>
  (Mounts ?? []).filter(({ Name }) => Name === volume);

const findImageId = (tags: readonly string[]): string | undefined =>
  tags.find((tag) => tag.startsWith(`${repository}:`))?.slice(repository.length + 1);

export const isHolderImage = ({ RepoTags }: { RepoTags: readonly string[] }): boolean =>
  findImageId(RepoTags) !== undefined;

/** Lists the running and stopped containers, without holders. */
export const listContainers = async (engine: Engine): Promise<EngineContainer[]> =>
  (await engine.allContainers()).filter((container) => !isHolder(container));

export type Holders = ReturnType<typeof createHolders>;

export function createHolders({ engine, clock }: { engine: Engine; clock: Clock }) {
  const activeIds = new Set<string>();
  const queues = new Map<string, Promise<unknown>>();
  let lastSweep: Promise<unknown> = Promise.resolve();

  const create = async (
    id: string,
    volume: string,
    isReadOnly: boolean,
    labels: Record<string, string> = {},
  ): Promise<void> => {
    await engine.importEmptyImage(repository, id);
    const mount = {
      Type: 'volume',
      Source: volume,
      Target: `/${volumeFolder}`,
      ReadOnly: isReadOnly,
      VolumeOptions: { NoCopy: true },
    };
    await engine.createContainer(toName(id), {
      Image: `${repository}:${id}`,
      Cmd: ['/none'],
      Labels: { ...labels, [holderLabel]: id },
      NetworkDisabled: true,
      HostConfig: { NetworkMode: 'none', LogConfig: { Type: 'none' }, Mounts: [mount] },
    });
  };

  const remove = async (id: string): Promise<void> => {
    await removeIfExists('NOT_FOUND', () => engine.removeHolder(toName(id)));
    await removeIfExists('NOT_FOUND', () => engine.removeHolderImage(`${repository}:${id}`));
  };

  const sweep = async (isReleased: (holder: EngineContainer) => boolean): Promise<void> => {
    const wasActive = new Set(activeIds);
    const [containers, images] = await Promise.all([engine.allContainers(), engine.imageNames()]);
    const ids = new Set([
      ...containers.filter(isHolder).map(({ Labels }) => Labels[holderLabel]),
      ...images.map(({ RepoTags }) => findImageId(RepoTags)),
    ]);
    for (const container of containers)
      if (getHoldOperation(container) !== null && !isReleased(container))
        ids.delete(container.Labels[holderLabel]);
    for (const id of ids)
      if (id && /^[\w-]+$/.test(id) && !wasActive.has(id) && !activeIds.has(id)) await remove(id);
  };

  /** Ends the selected holds, and removes orphans. The engine refuses two removals of one container at a time. */
  const release = (isReleased: (holder: EngineContainer) => boolean): Promise<void> => {
    const done = lastSweep.then(() => sweep(isReleased));
    lastSweep = done.catch(() => {});
    return done;
  };

  /** Removes the holders that a crash has left. */
  const removeOrphans = (): Promise<void> => release(() => false);

  return {
    removeOrphans,
    release,
    /** Creates a holder that stays until it is released. The caller must check that the volume exists. */
    hold: async (volume: string, operation: string): Promise<void> => {
      const id = randomUUID();
      activeIds.add(id);
      await create(id, volume, true, { [operationLabel]: operation }).finally(() => activeIds.delete(id));
    },
    /** Runs `work` after all earlier work on this volume, such as the cleanup of a copy that was just cancelled. */
    withLock: <T>(volume: string, work: () => Promise<T>): Promise<T> => {
      const result = (queues.get(volume) ?? Promise.resolve()).then(work);
      const done = result
        .catch(() => {})
        .then(() => {
          if (queues.get(volume) === done) queues.delete(volume);
        });
      queues.set(volume, done);
      return result;
    },
    /** The engine creates a volume that does not exist, so the caller must check that first. */
    withHolder: async <T>(
      volume: string,
      { isReadOnly }: { isReadOnly: boolean },
      work: (container: string) => Promise<T>,
    ): Promise<T> => {
      const id = randomUUID();
      activeIds.add(id);
      try {
        await create(id, volume, isReadOnly);
        return await work(toName(id));
      } catch (error) {
        if (!hasCode(error, 'NOT_FOUND')) throw error;
        throw new CommandFailure(
          'FAILED',
          'INTERRUPTED',
          'Skep’s helper container was removed, perhaps by a prune',
        );
      } finally {
        await remove(id).catch(() => clock.after(retryRemovalMs, () => void removeOrphans().catch(() => {})));
        activeIds.delete(id);
      }
    },
  };
}
