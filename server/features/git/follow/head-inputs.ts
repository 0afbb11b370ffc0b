// Collects the inputs of each source at the head of its branch, and stores their hash or what blocks them. A stack
// whose files have the same object ids as before is not read.

import { failpoint } from '../../../platform/failpoints.ts';
import { Failure, toFailureInfo } from '../../../platform/failure.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { Seal } from '../../../platform/seal.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { DeployedCommit } from '../../../swarm/versions/version.ts';
import { collectInputs, isUnchanged } from '../inputs/collect-inputs.ts';
import type { ReadyInputs } from '../inputs/inputs.ts';
import type { CollectSource } from '../inputs/request.ts';
import type { SourceOptions } from '../inputs/source-options.ts';
import type { CommitReader } from '../repository/commit.ts';
import type { Repositories } from '../repository/repository.ts';
import { toInputStatus } from './input-status.ts';
import { dropRequest, type GitSource, type SourceInputs, toDeployedCommit } from './source.ts';
import type { GitSources } from './store.ts';
import { isDeployed } from './sync-state.ts';
import type { UnsentFiles } from './unsent-files.ts';

/** The hash is keyed, because it is stored without encryption. */
export type HeadInputs = ReadyInputs & { commit: DeployedCommit };

export type HeadInputsCache = ReturnType<typeof createHeadInputs>;

/** The inputs of a source, with the options and the commit from which they were collected. */
type CacheEntry = { options: SourceOptions | null; commit: DeployedCommit; inputs: SourceInputs | null };

export const createHeadInputs = (
  deps: Pick<Platform, 'clock' | 'log'> & {
    gitSources: GitSources;
    repositories: Repositories;
    unsentFiles: UnsentFiles;
    collectSource: CollectSource;
    seal: Seal;
  },
  onRefreshed: () => void,
) => {
  const { gitSources, repositories, unsentFiles, seal, clock, log } = deps;
  const entriesBySource = new Map<string, CacheEntry>();
  const refreshesByRepository = new Map<string, Promise<void>>();
  const outdatedRepositoryIds = new Set<string>();

  const listFollowers = (repositoryId: string): GitSource[] =>
    gitSources.list().filter((source) => source.repositoryId === repositoryId);

  /** Returns null if the source's options cannot be decrypted. */
  const collectOrReuse = async (source: GitSource, reader: CommitReader): Promise<SourceInputs | null> => {
    const options = unsentFiles.completeOptions(source);
    if (!options) return null;
    const repositoryVariables = repositories.getVariables(source.repositoryId);
    const query = { reader, stack: source.stack, options, repositoryVariables };
    const cached = entriesBySource.get(source.id)?.inputs;
    // `releaseDeployed` has dropped the contents of the files, and another sync needs them.
    const lacksContents = cached?.status === 'DEPLOYED' && !isDeployed(source);
    if (cached && !lacksContents && (await isUnchanged(cached.fingerprint, query))) return cached;
    const inputs = await collectInputs(deps, query);
    return { ...inputs, hash: seal.digest(inputs.hash) };
  };

  /** Returns the source with its new status, or null if it was removed or got other options during the collection. */
  const cacheEntry = (sourceId: string, entry: CacheEntry): GitSource | null => {
    const source = gitSources.get(sourceId);
    if (!source || source.options !== entry.options) return null;
    const updated = unsentFiles.withStorableFiles(source, entry.inputs);
    entriesBySource.set(sourceId, { ...entry, options: updated.options });
    const status = toInputStatus(deps, source, entry, clock.now());
    return { ...updated, status: { ...updated.status, ...status } };
  };

  const collectAll = async (repositoryId: string): Promise<void> => {
    const followers = listFollowers(repositoryId);
    if (followers.length === 0) return;
    const reader = await repositories.openHead(repositoryId);
    const commit = toDeployedCommit(reader.commit);
    const collected: [string, CacheEntry][] = [];
    await mapInSlices(followers, async (source) => {
      const entry = { options: source.options, commit, inputs: await collectOrReuse(source, reader) };
      collected.push([source.id, entry]);
    });
    await failpoint('sync.collected');
    // All sources are saved in one transaction, so that the sync loop sees every stack of the commit and can order them.
    await gitSources.save(() => collected.flatMap(([id, entry]) => cacheEntry(id, entry) ?? []));
  };

  /** Fails only the syncs that users have requested. Automatic syncs need no failure, because the next fetch tries again. */
  const failRequests = async (repositoryId: string, error: unknown): Promise<void> => {
    if (!(error instanceof Failure)) log.error({ err: error, repositoryId }, 'followed stacks were not read');
    for (const { id } of listFollowers(repositoryId)) {
      entriesBySource.delete(id);
      await gitSources.updateStatus(id, (status) => dropRequest(status, toFailureInfo(error)));
    }
  };

  const refreshUntilCurrent = async (repositoryId: string): Promise<void> => {
    while (outdatedRepositoryIds.delete(repositoryId))
      await collectAll(repositoryId)
        .catch((error: unknown) => failRequests(repositoryId, error))
        .catch((err: unknown) => log.error({ err, repositoryId }, 'the state of syncs was not stored'));
    refreshesByRepository.delete(repositoryId);
    onRefreshed();
  };

  return {
    /** Returns null if the inputs are blocked, or are not known for the current head and options. */
    get: (id: string): HeadInputs | null => {
      const source = gitSources.get(id);
      const entry = entriesBySource.get(id);
      if (!source || entry?.inputs?.status !== 'READY' || source.status.inputIssue) return null;
      const isCurrent =
        !refreshesByRepository.has(source.repositoryId) &&
        entry.options === source.options &&
        entry.commit.id === repositories.get(source.repositoryId)?.head?.id;
      return isCurrent ? { ...entry.inputs, commit: entry.commit } : null;
    },
    /** Starts a refresh in the background. If one is in progress, another follows it. */
    refresh: (repositoryId: string): void => {
      outdatedRepositoryIds.add(repositoryId);
      if (!refreshesByRepository.has(repositoryId))
        refreshesByRepository.set(repositoryId, refreshUntilCurrent(repositoryId));
    },
    /** Frees the contents of the files that need no further sync. */
    releaseDeployed: (): void => {
      for (const [id, entry] of entriesBySource) {
        const source = gitSources.get(id);
        if (!source) {
          entriesBySource.delete(id);
          continue;
        }
        const { inputs } = entry;
        const isCurrent = inputs?.status === 'READY' && inputs.hash === source.status.inputHash;
        if (isCurrent && isDeployed(source))
          entry.inputs = { status: 'DEPLOYED', hash: inputs.hash, fingerprint: inputs.fingerprint };
      }
    },
    failRequests,
    waitUntilIdle: (): Promise<unknown> => Promise.all(refreshesByRepository.values()),
  };
};
