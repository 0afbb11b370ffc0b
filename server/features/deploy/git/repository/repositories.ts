// Creates the service that stores repositories, polls them and opens their commits.

import { setMaxListeners } from 'node:events';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isShortCommitId } from '../../../../../shared/git-wording.ts';
import { createConcurrencyLimit } from '../../../../platform/concurrency-limit.ts';
import { Failure, invalidInput } from '../../../../platform/failure.ts';
import type { Platform } from '../../../../platform/platform.ts';
import type { Seal } from '../../../../platform/seal.ts';
import type { Clusters } from '../../../../swarm/clusters/registry.ts';
import { gitCacheFolderName } from '../../../admin/backup/data-folder.ts';
import { createCache } from './cache.ts';
import type { CommitReader } from './commit.ts';
import { FetchError } from './fetch-error.ts';
import { createPoller, repositoryRemoved, unreadableSecrets } from './poller.ts';
import { createRemote } from './remote.ts';
import type { Repositories, RepositoryChange } from './repository.ts';
import { createRepositoryStore, type StoredRepository, toConnection, toRepository } from './store.ts';
import { isCommitId, isValidRef, type RepositoryUrl, toFullRef } from './url.ts';

export type GitSettings = { dataDir: string; gitSeconds: number; gitMaxMib: number };
export type RepositoryService = Awaited<ReturnType<typeof openRepositories>>;

const maxConcurrentPolls = 8;
const maxConcurrentScans = 4;

/** Lists what a name may mean, in the order in which it is tried. */
const listRefCandidates = (ref: string): string[] => {
  if (!isValidRef(ref)) throw invalidInput('input.ref', 'the ref is not a valid name of a branch or tag');
  if (isCommitId(ref)) return [ref.toLowerCase()];
  return toFullRef(ref) === ref ? [ref] : [toFullRef(ref), `refs/tags/${ref}`];
};

export const openRepositories = async ({
  settings,
  clusters,
  seal,
  db,
  clock,
  log,
}: Pick<Platform, 'db' | 'clock' | 'log'> & {
  settings: GitSettings;
  clusters: Pick<Clusters, 'find' | 'onForgotten'>;
  seal: Seal;
}) => {
  const folder = join(settings.dataDir, gitCacheFolderName);
  const store = await createRepositoryStore({ db, seal });
  const remote = createRemote({ folder, timeoutSeconds: settings.gitSeconds, clock, log });
  const limitPolls = createConcurrencyLimit(maxConcurrentPolls);
  const limitScans = createConcurrencyLimit(maxConcurrentScans);
  const fetchListeners = new Set<Parameters<Repositories['onFetched']>[0]>();
  const changeChecks: Parameters<Repositories['addChangeCheck']>[0][] = [];
  const stopping = new AbortController();
  setMaxListeners(0, stopping.signal);

  const notifyFetched = (id: string, { commit }: CommitReader): void => {
    const stored = store.get(id);
    if (stored) for (const listener of fetchListeners) listener(toRepository(stored), commit);
  };
  const createMirror = (id: string) => {
    const options = { remote, maxMib: settings.gitMaxMib, clock };
    const headCache = createCache({ ...options, gitDir: join(folder, id) });
    // Other refs are untrusted, so they must not delay or evict the followed branch.
    const refCache = createCache({ ...options, gitDir: join(folder, `${id}.refs`) });
    const onFetched = (reader: CommitReader): void => notifyFetched(id, reader);
    const poller = createPoller({ id, store, cache: headCache, limitPolls, onFetched, clock, log });
    return { headCache, refCache, poller };
  };
  const mirrors = new Map(store.list().map(({ id }) => [id, createMirror(id)]));
  const requireMirror = (id: string) => {
    const [stored, mirror] = [store.get(id), mirrors.get(id)];
    if (!stored || !mirror) throw repositoryRemoved();
    return { stored, ...mirror };
  };

  const remove = async (id: string): Promise<void> => {
    const mirror = mirrors.get(id);
    await store.remove(id);
    mirrors.delete(id);
    await mirror?.poller.stop();
    await mirror?.headCache.remove();
    // A planned branch may still be downloading.
    void mirror?.refCache.remove().catch((err) => log.warn({ err }, 'a git cache was not removed'));
  };
  const removeOfCluster = (clusterId: string): void => {
    for (const { id } of store.list(clusterId))
      remove(id).catch((err) => log.error({ err, clusterId }, 'a repository was not removed'));
  };
  clusters.onForgotten(removeOfCluster);
  for (const { id, clusterId } of store.list()) if (!clusters.find(clusterId)) await remove(id);
  // A killed server can leave a deploy key behind.
  for (const name of await readdir(folder).catch(() => []))
    if (!mirrors.has(name))
      await rm(join(folder, name), { recursive: true, force: true }).catch(() => undefined);

  const repositories: Repositories = {
    get: (id) => {
      const stored = store.get(id);
      return stored && toRepository(stored);
    },
    list: (clusterId) => store.list(clusterId).map(toRepository),
    fetch: async (id) => (await requireMirror(id).poller.fetch()).commit,
    openHead: async (id) => {
      const { stored, headCache, poller } = requireMirror(id);
      const { head } = stored.status;
      return (head && (await headCache.open(head.id, stopping.signal))) ?? poller.fetch();
    },
    openRef: async (id, ref, knownCommitIds = []) => {
      const { stored, headCache, refCache } = requireMirror(id);
      // A git server accepts only full hashes. As in git, a branch or tag of the same name comes first.
      const commitId = isShortCommitId(ref)
        ? (knownCommitIds.find((known) => known.startsWith(ref.toLowerCase())) ??
          (await headCache.expandCommitId(ref, stopping.signal)) ??
          (await refCache.expandCommitId(ref, stopping.signal)))
        : null;
      for (const candidate of new Set([...listRefCandidates(ref), ...(commitId ? [commitId] : [])]))
        try {
          return await refCache.fetch(toConnection(stored), candidate, stopping.signal);
        } catch (error) {
          if (!(error instanceof FetchError)) throw error;
          if (error.kind !== 'REF_MISSING')
            throw new FetchError(error.kind, `cannot fetch ${ref} of ${stored.name}: ${error.message}`);
        }
      throw new Failure(
        'NOT_FOUND',
        `${stored.name} has no branch, tag or commit ${ref}`,
        'push it first; a commit that Skep has not fetched needs its full hash',
      );
    },
    openParent: async (id, commitId) => {
      const { headCache, refCache } = requireMirror(id);
      const parent = await headCache.openParent(commitId, stopping.signal);
      return parent === 'UNKNOWN' ? refCache.openParent(commitId, stopping.signal) : parent;
    },
    getVariables: (id) => {
      const { secrets } = requireMirror(id).stored;
      if (!secrets) throw unreadableSecrets();
      return Object.assign(Object.create(null), secrets.variables);
    },
    onFetched: (listener) => {
      fetchListeners.add(listener);
      return () => void fetchListeners.delete(listener);
    },
    onChange: store.onChange,
    addChangeCheck: (check) => void changeChecks.push(check),
  };

  return {
    ...repositories,
    /** These two include the secrets. */
    getStored: store.get,
    listStored: store.list,
    seal,
    /** Adds or replaces a repository. The caller must then fetch it, which also schedules the next poll. */
    save: async (repository: StoredRepository): Promise<void> => {
      await store.save(repository);
      const mirror = mirrors.get(repository.id) ?? createMirror(repository.id);
      mirrors.set(repository.id, mirror);
      mirror.poller.restartFetch();
    },
    remove,
    fetchInBackground: (id: string): void => mirrors.get(id)?.poller.fetchInBackground(),
    /** @throws Failure from the checks that other slices added. */
    checkChange: async (change: RepositoryChange): Promise<void> => {
      for (const check of changeChecks) await check(change);
    },
    /** Checks that these settings can read the branch. @throws FetchError */
    checkAccess: (repository: StoredRepository): Promise<void> =>
      remote.check(toConnection(repository), toFullRef(repository.branch), stopping.signal),
    /** Fetches and opens the branch with settings that are not saved. The head stays. @throws FetchError */
    openBranch: (repository: StoredRepository): Promise<CommitReader> =>
      requireMirror(repository.id).refCache.fetch(
        toConnection(repository),
        toFullRef(repository.branch),
        stopping.signal,
      ),
    scanHostKeys: (url: RepositoryUrl): Promise<string[]> =>
      limitScans(() => remote.scanHostKeys(url, stopping.signal)),
    /** Starts polling. Only the active server gets here. */
    start: (): void => {
      for (const { poller } of mirrors.values()) poller.poll();
    },
    stop: async (): Promise<void> => {
      stopping.abort(new FetchError('OTHER', 'the server is stopping'));
      await Promise.all(
        [...mirrors.values()].map(async ({ poller, headCache, refCache }) => {
          await poller.stop();
          await Promise.all([headCache.close(), refCache.close()]);
        }),
      );
    },
  };
};
