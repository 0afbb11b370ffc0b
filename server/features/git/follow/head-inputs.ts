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

type Entry = { options: SourceOptions | null; commit: DeployedCommit; inputs: SourceInputs | null };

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
  const entries = new Map<string, Entry>();
  const refreshes = new Map<string, Promise<void>>();
  const outdated = new Set<string>();

  const listFollowers = (repositoryId: string): GitSource[] =>
    gitSources.list().filter((source) => source.repositoryId === repositoryId);

  const collect = async (source: GitSource, reader: CommitReader): Promise<SourceInputs | null> => {
    const options = unsentFiles.completeOptions(source);
    if (!options) return null;
    const repositoryVariables = repositories.getVariables(source.repositoryId);
    const query = { reader, stack: source.stack, options, repositoryVariables };
    const cached = entries.get(source.id)?.inputs;
    const isEnough = cached && (cached.status !== 'DEPLOYED' || isDeployed(source));
    if (isEnough && (await isUnchanged(cached.fingerprint, query))) return cached;
    const inputs = await collectInputs(deps, query);
    return { ...inputs, hash: seal.digest(inputs.hash) };
  };

  const collectAll = async (repositoryId: string): Promise<void> => {
    const followers = listFollowers(repositoryId);
    if (followers.length === 0) return;
    const reader = await repositories.openHead(repositoryId);
    const commit = toDeployedCommit(reader.commit);
    const collected: [string, Entry][] = [];
    await mapInSlices(followers, async (source) => {
      collected.push([source.id, { options: source.options, commit, inputs: await collect(source, reader) }]);
    });
    await failpoint('sync.collected');
    // One transaction lets the sync loop order all stacks of the commit.
    await gitSources.save(() =>
      collected.flatMap(([id, entry]) => {
        const source = gitSources.get(id);
        if (source?.options !== entry.options) return [];
        const updated = unsentFiles.withStorableFiles(source, entry.inputs);
        entries.set(id, { ...entry, options: updated.options });
        const status = toInputStatus(deps, source, entry, clock.now());
        return [{ ...updated, status: { ...updated.status, ...status } }];
      }),
    );
  };

  /** The next fetch tries again. Only those who wait for a sync need the failure now. */
  const failRequests = async (repositoryId: string, error: unknown): Promise<void> => {
    if (!(error instanceof Failure)) log.error({ err: error, repositoryId }, 'followed stacks were not read');
    for (const { id } of listFollowers(repositoryId)) {
      entries.delete(id);
      await gitSources.updateStatus(id, (status) => dropRequest(status, toFailureInfo(error)));
    }
  };

  const refreshUntilCurrent = async (repositoryId: string): Promise<void> => {
    while (outdated.delete(repositoryId))
      await collectAll(repositoryId)
        .catch((error: unknown) => failRequests(repositoryId, error))
        .catch((err: unknown) => log.error({ err, repositoryId }, 'the state of syncs was not stored'));
    refreshes.delete(repositoryId);
    onRefreshed();
  };

  return {
    /** Returns null if the inputs are blocked, or are not known for the current head and options. */
    get: (id: string): HeadInputs | null => {
      const [source, entry] = [gitSources.get(id), entries.get(id)];
      if (!source || entry?.inputs?.status !== 'READY' || source.status.inputIssue) return null;
      const isCurrent =
        !refreshes.has(source.repositoryId) &&
        entry.options === source.options &&
        entry.commit.id === repositories.get(source.repositoryId)?.head?.id;
      return isCurrent ? { ...entry.inputs, commit: entry.commit } : null;
    },
    /** A call during a refresh causes one more. */
    refresh: (repositoryId: string): void => {
      outdated.add(repositoryId);
      if (!refreshes.has(repositoryId)) refreshes.set(repositoryId, refreshUntilCurrent(repositoryId));
    },
    /** Frees the contents of the files that need no further sync. */
    releaseDeployed: (): void => {
      for (const [id, entry] of entries) {
        const [source, { inputs }] = [gitSources.get(id), entry];
        if (!source) entries.delete(id);
        else if (inputs?.status === 'READY' && inputs.hash === source.status.inputHash && isDeployed(source))
          entry.inputs = { status: 'DEPLOYED', hash: inputs.hash, fingerprint: inputs.fingerprint };
      }
    },
    failRequests,
    waitUntilIdle: (): Promise<unknown> => Promise.all(refreshes.values()),
  };
};
