// Fetches one repository, on a timer and on request, and records the result.

import type { ConcurrencyLimit } from '../../../../platform/concurrency-limit.ts';
import { Failure } from '../../../../platform/failure.ts';
import type { Platform } from '../../../../platform/platform.ts';
import { createReadCoalescer } from '../../../../platform/read-coalescer.ts';
import type { Cache } from './cache.ts';
import type { CommitReader } from './commit.ts';
import { FetchError } from './fetch-error.ts';
import { type RepositoryStore, type StoredRepository, toConnection } from './store.ts';
import { toFullRef } from './url.ts';

const retrySeconds = 60;
/** Each attempt downloads as much as the size limit allows. */
const tooLargeRetrySeconds = 900;

const getDelaySeconds = ({ intervalSeconds, status: { failure } }: StoredRepository): number => {
  if (failure?.kind === 'TOO_LARGE') return Math.max(intervalSeconds, tooLargeRetrySeconds);
  return failure ? Math.min(intervalSeconds, retrySeconds) : intervalSeconds;
};

export const unreadableSecrets = (): FetchError =>
  new FetchError('OTHER', 'its credentials and variables were encrypted by another server; set them again');

export const repositoryRemoved = (): Failure => new Failure('NOT_FOUND', 'the repository was removed');

/** @param limitPolls bounds the polls of all repositories. Requested fetches do not wait for it. */
export const createPoller = ({
  id,
  store,
  cache,
  limitPolls,
  onFetched,
  clock,
  log,
}: Pick<Platform, 'clock' | 'log'> & {
  id: string;
  store: RepositoryStore;
  cache: Cache;
  limitPolls: ConcurrencyLimit;
  onFetched: (reader: CommitReader) => void;
}) => {
  const coalesce = createReadCoalescer(1);
  let attempt = new AbortController();
  let isStopped = false;
  let cancelPoll = (): void => undefined;

  const toRecordedError = (error: unknown): FetchError => {
    if (error instanceof FetchError) return error;
    log.error({ err: error, repositoryId: id }, 'a fetch failed unexpectedly');
    const { code = 'see the server’s log' } = error as NodeJS.ErrnoException;
    return new FetchError('OTHER', `the server could not write its git cache (${code})`);
  };

  const fetchAndRecord = async (): Promise<CommitReader> => {
    const repository = store.get(id);
    if (!repository) throw repositoryRemoved();
    if (isStopped) throw new FetchError('OTHER', 'the server is stopping');
    attempt = new AbortController();
    const { signal } = attempt;
    const { status, branch, name } = repository;
    const startedAt = clock.now();
    const result = repository.secrets
      ? await cache
          .fetch(toConnection(repository), toFullRef(branch), signal)
          .catch((error: unknown) => (signal.aborted ? null : toRecordedError(error)))
      : unreadableSecrets();
    // The result of settings that have changed meanwhile is dropped.
    if (result === null) return fetchAndRecord();
    if (result instanceof FetchError) {
      const { kind, message } = result;
      const failure = { kind, message, since: status.failure?.since ?? startedAt };
      if (!(await store.saveStatus(repository, { ...status, failure }))) return fetchAndRecord();
      if (message !== status.failure?.message)
        log.warn({ repository: name, kind, message }, 'a fetch failed');
      throw new FetchError(kind, `cannot fetch ${name}: ${message}`);
    }
    const succeeded = { head: result.commit, fetchedAt: clock.now(), failure: null };
    if (!(await store.saveStatus(repository, succeeded))) return fetchAndRecord();
    onFetched(result);
    return result;
  };

  const fetch = (): Promise<CommitReader> => coalesce(id, () => fetchAndRecord().finally(schedulePoll));
  /** A failure is in the status, and the next poll tries again. */
  const fetchQuietly = (): Promise<unknown> =>
    fetch().catch((err: unknown) => {
      if (!(err instanceof Failure)) log.error({ err, repositoryId: id }, 'a fetch was not recorded');
    });
  const poll = (): void => void limitPolls(fetchQuietly);
  const schedulePoll = (): void => {
    const repository = store.get(id);
    cancelPoll();
    if (repository && !isStopped) cancelPoll = clock.after(getDelaySeconds(repository) * 1_000, poll);
  };

  return {
    /** @throws FetchError, or Failure NOT_FOUND after the removal. */
    fetch,
    fetchInBackground: (): void => void fetchQuietly(),
    poll,
    /** Makes a running fetch start again with the current settings. */
    restartFetch: (): void => attempt.abort(),
    stop: async (): Promise<void> => {
      isStopped = true;
      cancelPoll();
      attempt.abort();
      await fetchQuietly();
    },
  };
};
