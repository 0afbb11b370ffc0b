// Collects the inputs of each source at the head of its branch, and stores their hash or what blocks them. A stack
// whose files have the same object ids as before is not read.

import { failpoint } from '../../../../platform/failpoints.ts';
import { Failure, toFailureInfo } from '../../../../platform/failure.ts';
import type { Platform } from '../../../../platform/platform.ts';
import type { Seal } from '../../../../platform/seal.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { DeployedCommit } from '../../../../swarm/versions/version.ts';
import { collectInputs, hasSameFiles, isUnchanged } from '../inputs/collect-inputs.ts';
import { createParentOpener, isChangedByCommit, withoutMessage } from '../inputs/commit-changes.ts';
import type { ReadyInputs } from '../inputs/inputs.ts';
import type { CollectSource } from '../inputs/request.ts';
import type { SourceOptions } from '../inputs/source-options.ts';
import type { CommitReader, ParentCommit } from '../repository/commit.ts';
import { withoutFetchDetails } from '../repository/fetch-error.ts';
import type { Repositories } from '../repository/repository.ts';
import { toInputStatus } from './input-status.ts';
import { dropRequest, type GitSource, type SourceInputs, toDeployedCommit } from './source.ts';
import type { GitSources } from './store.ts';
import { isDeployed } from './sync-state.ts';
import type { UnsentFiles } from './unsent-files.ts';

/** The hash is keyed, because it is stored without encryption. */
export type HeadInputs = ReadyInputs & Pick<CacheEntry, 'commit' | 'lastChange'>;

export type HeadInputsCache = ReturnType<typeof createHeadInputs>;

/** The inputs of a source, with the options and the commit from which they were collected. */
type CacheEntry = {
  repositoryId: string;
  options: SourceOptions | null;
  /** The head of the branch. Its subject may be about another stack, so syncs record `lastChange`. */
  commit: DeployedCommit;
  /** The last commit that changed the stack's files. If that is not known, a later one without subject and author. */
  lastChange: DeployedCommit;
  inputs: SourceInputs | null;
};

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
  /** By source, the last head whose result is stored in its status. */
  const storedHeadIds = new Map<string, string>();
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

  /** The cache has only the commits that were a head, so a push of several commits leaves the last change unknown. */
  const findLastChange = async (
    { id, repositoryId, status: { attempt } }: GitSource,
    inputs: SourceInputs | null,
    reader: CommitReader,
    openParent: () => Promise<ParentCommit>,
  ): Promise<DeployedCommit> => {
    const [head, previous] = [toDeployedCommit(reader.commit), entriesBySource.get(id)];
    if (!inputs) return withoutMessage(head);
    if (previous?.inputs && previous.repositoryId === repositoryId) {
      const { fingerprint } = previous.inputs;
      const paths = new Set(fingerprint.objectIds.map(([path]) => path));
      const hasSamePaths = inputs.fingerprint.objectIds.every(([path]) => paths.has(path));
      if (hasSamePaths && (await hasSameFiles(fingerprint, reader))) return previous.lastChange;
    }
    if (!previous && attempt?.inputHash === inputs.hash) return attempt.commit;
    return (await isChangedByCommit(inputs.fingerprint, await openParent())) ? head : withoutMessage(head);
  };

  /** Returns the source with its new status, or null if it was removed or got other options during the collection. */
  const cacheEntry = (sourceId: string, entry: CacheEntry): GitSource | null => {
    const source = gitSources.get(sourceId);
    if (!source || source.options !== entry.options) return null;
    const updated = unsentFiles.withStorableFiles(source, entry.inputs);
    entriesBySource.set(sourceId, { ...entry, options: updated.options });
    const status = toInputStatus(
      deps,
      source,
      { commit: entry.lastChange, inputs: entry.inputs },
      clock.now(),
    );
    return { ...updated, status: { ...updated.status, ...status } };
  };

  const collectAll = async (repositoryId: string): Promise<void> => {
    const followers = listFollowers(repositoryId);
    if (followers.length === 0) return;
    const reader = await repositories.openHead(repositoryId);
    const commit = toDeployedCommit(reader.commit);
    const openParent = createParentOpener((id) => repositories.openParent(repositoryId, id), reader);
    const collected: [string, CacheEntry][] = [];
    await mapInSlices(followers, async (source) => {
      const inputs = await collectOrReuse(source, reader);
      const lastChange = await findLastChange(source, inputs, reader, openParent);
      collected.push([source.id, { repositoryId, options: source.options, commit, lastChange, inputs }]);
    });
    await failpoint('sync.collected');
    // All sources are saved in one transaction, so that the sync loop sees every stack of the commit and can order them.
    await gitSources.save(() => collected.flatMap(([id, entry]) => cacheEntry(id, entry) ?? []));
    for (const [id] of collected) storedHeadIds.set(id, commit.id);
  };

  /** Fails only the syncs that users have requested. Automatic syncs need no failure, because the next fetch tries again. */
  const failRequests = async (repositoryId: string, error: unknown): Promise<void> => {
    if (!(error instanceof Failure)) log.error({ err: error, repositoryId }, 'followed stacks were not read');
    const failure = toFailureInfo(
      withoutFetchDetails(error, repositories.get(repositoryId)?.name ?? repositoryId),
    );
    for (const { id } of listFollowers(repositoryId)) {
      entriesBySource.delete(id);
      storedHeadIds.delete(id);
      await gitSources.updateStatus(id, (status) => dropRequest(status, failure));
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
      return isCurrent ? { ...entry.inputs, commit: entry.commit, lastChange: entry.lastChange } : null;
    },
    /** False until the branch has been fetched and read in this process, and while its new head is being read. */
    hasReadHead: ({ id, repositoryId }: GitSource): boolean =>
      storedHeadIds.has(id) && storedHeadIds.get(id) === repositories.get(repositoryId)?.head?.id,
    isRefreshing: (repositoryId: string): boolean => refreshesByRepository.has(repositoryId),
    getLastChange: (id: string): DeployedCommit | null => entriesBySource.get(id)?.lastChange ?? null,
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
          storedHeadIds.delete(id);
          continue;
        }
        const { inputs } = entry;
        const isCurrent = inputs?.status === 'READY' && inputs.hash === source.status.inputHash;
        if (!isCurrent || !isDeployed(source)) continue;
        const { hash, fingerprint, services, mountedFiles } = inputs;
        entry.inputs = { status: 'DEPLOYED', hash, fingerprint, services, mountedFiles };
      }
    },
    failRequests,
    waitUntilIdle: (): Promise<unknown> => Promise.all(refreshesByRepository.values()),
  };
};
